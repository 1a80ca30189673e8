// One shard's step of a SCAN over all shards.

import { matchesGlob } from "../../base/glob.ts";
import { crossShardLevel } from "../../base/version.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errors } from "../../resp/errors.ts";
import { dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { keyInSlot } from "../../shard-state/slots.ts";
import { globCost } from "../costs/glob.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { keySteps } from "../costs/scans.ts";
import { plainWith } from "../../engine/limits/work.ts";
import { parseCursor, readScanOptions, type ScanOptions } from "../scan-arguments.ts";
import { arrayReply, bulkReply, isErrorReply, textsIn } from "../../engine/slots/encoded-replies.ts";
import { answerTexts, denialOf, readFacts } from "../../shard-entries/cross-shard/parts.ts";
import {
  cursorBaseOf,
  endPosition,
  entriesOfStep,
  positionIn,
  type PositionStep,
  slotAt,
  stepAtPosition,
} from "./scan-positions.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { scannedByte } from "../../base/step-costs.ts";

export interface ScanRequest extends ScanOptions {
  readonly from: number;
  /** As `cursorBaseOf`; null where any version will do, at the beginning and the end of a scan. */
  readonly base: number | null;
}

export interface ScanResult {
  /** A cursor. */
  readonly to: number;
  readonly passedCount: number;
  readonly names: readonly string[];
}

/** Where the client's SCAN begins among the arguments. */
const callAt = 3;

/** What the arguments of SCAN ask for, or the text of the error to answer. */
export function readScan(args: readonly string[]): ScanRequest | string {
  const cursor = parseCursor(args[1] ?? "");
  if (cursor === null) return errors.invalidCursor;
  const options = readScanOptions(args, 2, "keys", crossShardLevel);
  const from = positionIn(cursor);
  const base = cursor === 0 || from === endPosition ? null : cursor - from;
  return typeof options === "string" ? options : { ...options, from, base };
}

/** A key by which a step is routed to the owner of its first slot. */
export function keyAtPosition(dbIndex: number, position: number): NamedKey {
  return { dbIndex, key: keyInSlot(slotAt(position)) };
}

/** The request for a shard that stands for a client's SCAN. */
export function scanArgs({ args, dbIndex }: InnerCall): readonly string[] {
  return [scanStepCommand.name, "0", String(dbIndex), ...args];
}

/** Decodes a shard's reply, which is no error. */
export function scanResultOf(reply: string): ScanResult {
  const texts = textsIn(reply);
  return { to: Number(texts[0]), passedCount: Number(texts[1]), names: texts.slice(2) };
}

/** The encoded reply of a SCAN that has come to the cursor `to`. */
export function scanReply(to: number, names: readonly string[]): string {
  return arrayReply([
    bulkReply(String(positionIn(to) === endPosition ? 0 : to)),
    arrayReply(names.map(bulkReply)),
  ]);
}

/** The reply of SCAN when all shards have run the same step. Only the owner of the cursor's slot has advanced. */
export function mergeScans(replies: readonly string[]): string {
  const error = replies.find(isErrorReply);
  if (error !== undefined) return error;
  const { to, names } = replies.map(scanResultOf).reduce((best, each) => (each.to > best.to ? each : best));
  return scanReply(to, names);
}

export const scanStepCommand = dataCommand({
  ...readFacts,
  name: "raft.scan",
  summary: "Internal: runs one shard's step of a SCAN over all shards.",
  complexity: "O(COUNT) plus the number of keys in the first and the last slot of the step.",
  followsEviction: true,
  runsOthers: true,
  usesAllKeys: "shard",
  work: plainWith({ perCall: 5000, before: scanSteps, multiplies: true }),
  permitsGateway: (args, rights, dbIndex) =>
    args[callAt]?.toLowerCase() === "scan" && rights.mayRun({ args: args.slice(callAt), dbIndex }),
  usedKeys(args) {
    const from = Math.min(positionIn(parseCursor(args[callAt + 1] ?? "") ?? 0), endPosition - 1);
    return { keys: [keyAtPosition(Number(args[2]), from)], isWhole: true };
  },
  run(context, args) {
    const { db, dbIndex, keyspace, reply } = context;
    const call = { args: args.slice(callAt), dbIndex };
    const request = denialOf(context, [call]) ?? readScan(call.args);
    if (typeof request === "string") return reply.error(request);
    const { pattern, type } = request;
    const base = cursorBaseOf(keyspace.pins);
    if ((request.base ?? base) !== base) return reply.error(crossShardErrors.cursorOutdated);
    const step = stepOf(context, request);
    const texts = [String(base + step.to), String(step.passedCount)];
    for (const entry of entriesOfStep(db, keyspace.pins, step))
      if (
        (pattern === null || matchesGlob(pattern, entry.key, false, context.budget)) &&
        (type === null || entry.type === type)
      )
        texts.push(entry.key);
    answerTexts(reply, texts);
  },
});

function stepOf(
  { db, keyspace }: Pick<DataContext, "db" | "keyspace">,
  { from, count }: ScanRequest,
): PositionStep {
  const { shard } = keyspace;
  const { pinnedSlot } = db.bySlot();
  return stepAtPosition(
    db,
    (slot) => shard === null || shard.standingOf(pinnedSlot ?? slot) === "served",
    from,
    count,
  );
}

function scanSteps({ args, context, db }: WorkMeter): number {
  const request = readScan(args.slice(callAt));
  if (typeof request === "string") return 0;
  const step = stepOf({ db, keyspace: context.keyspace }, request);
  const { perName, perByte } = globCost(request.pattern ?? "*");
  return keySteps(step.listedCount, { perName, perByte: perByte + scannedByte }, () =>
    entriesOfStep(db, context.keyspace.pins, step),
  );
}
