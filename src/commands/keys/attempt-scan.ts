// SCAN within a script or transaction that covers several shards. It has the cursors of any SCAN over all shards (scan-positions.ts), so
// they stay valid in later calls of the script, wherever those run.

import { matchesGlob } from "../../base/glob.ts";
import { scannedByte } from "../../base/step-costs.ts";
import type { DataContext } from "../../engine/context.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import type { AllShardsView } from "../../engine/slots/all-shards-view.ts";
import { pinOfPattern } from "../../engine/slots/refusals.ts";
import type { Database } from "../../keyspace/database.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { answerTexts } from "../../shard-entries/cross-shard/parts.ts";
import type { Pins } from "../../shard-state/pins.ts";
import { globCost } from "../costs/glob.ts";
import { keySteps } from "../costs/scans.ts";
import { compare, countBelow, type PlacedName, scanInOrder } from "./ordered-names.ts";
import { typeOfKey } from "./presence.ts";
import {
  cursorBaseOf,
  endPosition,
  entriesOfStep,
  positionOfName,
  positionsPerSlot,
  type PositionStep,
  slotAt,
  stepAtPosition,
} from "./scan-positions.ts";
import { readScan, type ScanRequest } from "./shard-scan.ts";

type ScanContext = Pick<DataContext, "keyspace" | "part" | "spansShards">;

interface Step extends PositionStep {
  /** The keys of the step that are not stored here. */
  readonly others: readonly PlacedName[];
  /** The position of the next step. */
  readonly next: number;
}

interface Found {
  /** Those that match the pattern. */
  readonly names: readonly string[];
  /** The position of the next step. */
  readonly next: number;
}

/** For each slot whose keys are counted. */
const stepsPerSlot = 2;

const placedNames = new WeakMap<readonly string[], readonly PlacedName[]>();

/** Null if the call is not of this kind, or its arguments are wrong. */
export function attemptScanOf(
  context: ScanContext,
  db: Database,
  args: readonly string[],
): ScanRequest | null {
  const request = context.spansShards ? readScan(args) : null;
  if (request === null || typeof request === "string") return null;
  const isPinned = pinOfPattern(context.keyspace, db.index, request.pattern ?? "*") !== null;
  return isPinned || context.part?.allShards !== undefined ? request : null;
}

/** Replies to a request from `attemptScanOf`. */
export function runAttemptScan(context: DataContext, request: ScanRequest): void {
  const { attempts, keyspace, part, reply } = context;
  const { type } = request;
  const base = cursorBaseOf(keyspace.pins);
  if ((request.base ?? base) !== base) return reply.error(crossShardErrors.cursorOutdated);
  const view = part?.allShards;
  const { names, next } =
    view?.isOrdered === true ? orderedStep(context, view, request) : storedStep(context, request);
  const wanted = names.filter(
    (name) => type === null || (attempts.reach(name, false), typeOfKey(context, name) === type),
  );
  reply.array(2);
  reply.bulk(String(next === endPosition ? 0 : base + next));
  answerTexts(reply, wanted);
}

function orderedStep(
  context: DataContext,
  view: AllShardsView,
  { count, from, pattern }: ScanRequest,
): Found {
  const found = scanInOrder(context, view, { count, from, pattern: pattern ?? "*" });
  return {
    names: found.map(([, name]) => name),
    next: found.length < count ? endPosition : found.at(-1)![0] + 1,
  };
}

/** The step ends where the keys that are stored here suggest. */
function storedStep(context: DataContext, request: ScanRequest): Found {
  const { budget, db, keyspace, part } = context;
  const { pattern } = request;
  const step = stepOf(context, db, request);
  const stored = Array.from(entriesOfStep(db, keyspace.pins, step), ({ key }) => key).filter(
    (key) => part?.allShards?.includes(db, key) !== false,
  );
  const names = [...inOrder(keyspace.pins, stored), ...step.others]
    .map(([, name]) => name)
    .filter((name) => pattern === null || matchesGlob(pattern, name, false, budget));
  return { names, next: step.next };
}

/** The work of `runAttemptScan`, beside `orderingSteps`. */
export function attemptScanSteps({ context, db }: WorkMeter, request: ScanRequest): number {
  if (context.part?.allShards?.isOrdered === true) return 0;
  const step = stepOf(context, db, request);
  const { perName, perByte } = globCost(request.pattern ?? "*");
  const names = function* (): Generator<{ readonly key: string }, void, undefined> {
    yield* entriesOfStep(db, context.keyspace.pins, step);
    for (const [, key] of step.others) yield { key };
  };
  const slotCount = slotAt(step.to) - slotAt(step.from) + 1;
  const cost = { perName, perByte: perByte + scannedByte };
  return slotCount * stepsPerSlot + keySteps(step.listedCount + step.others.length, cost, names);
}

/** All names that match a pattern inside a pinned prefix are in its slot, so the others are skipped. */
function stepOf({ keyspace, part }: ScanContext, db: Database, { count, from, pattern }: ScanRequest): Step {
  const slot = pinOfPattern(keyspace, db.index, pattern ?? "*")?.slot;
  const start = Math.max(from, (slot ?? 0) * positionsPerSlot);
  const end = slot === undefined ? endPosition : (slot + 1) * positionsPerSlot;
  const all = placed(keyspace.pins, part?.allShards?.otherNamesIn(db) ?? []);
  const first = countBelow(all, start);
  const limit = Math.min(end, (all[first + count - 1]?.[0] ?? end) + 1);
  const step = stepAtPosition(db, (each) => each * positionsPerSlot < limit, start, count);
  const to = Math.max(start, Math.min(step.to, limit));
  return { ...step, to, others: all.slice(first, countBelow(all, to)), next: to >= end ? endPosition : to };
}

function placed(pins: Pins, names: readonly string[]): readonly PlacedName[] {
  return placedNames.getOrInsertComputed(names, () => inOrder(pins, names));
}

function inOrder(pins: Pins, names: readonly string[]): readonly PlacedName[] {
  return names.map((name): PlacedName => [positionOfName(pins, name), name]).sort(compare);
}
