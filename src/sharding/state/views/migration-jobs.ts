// Moves of slots to and from this shard as clients are shown them, whatever words they have for that. What somebody has asked for at once
// is one job, and several moves if there are many keys: each has the job's id with its number and their count behind it, so that
// either shard can tell when the last has come.

import type { IncomingMigration } from "../migration.ts";
import { parseProgress } from "../progress.ts";
import type { Shard } from "../shard.ts";
import type { SlotRange } from "../slots.ts";

/** How far a move has come; until it is done its two shards see different things. */
type MovePhase =
  "sending" | "fenced" | "sending-given-up" | "receiving" | "following" | "receiving-given-up" | "done";

/** `waiting`: the next of its moves has yet to begin, as far as this shard knows. */
export type JobPhase = MovePhase | "waiting";

interface MoveInView {
  readonly id: string;
  readonly source: string;
  readonly target: string;
  readonly slots: readonly SlotRange[];
  readonly begunMs: number;
  readonly changedMs: number;
  /** How long nobody was answered for the slots, at the most; 0 until that is known. */
  readonly pausedMs: number;
  readonly phase: MovePhase;
}

export interface JobInView extends Omit<MoveInView, "phase"> {
  readonly phase: JobPhase;
  /** Of all its moves. */
  readonly moveIds: readonly string[];
  readonly doneCount: number;
}

/** How long after one move of a job the next may be awaited: its source has an outage then, or has given up without a word that came here. */
const awaitedMs = 60_000;

/** The last ones first, as they are at `nowMs`. */
export function jobsOf(shard: Shard, nowMs: number): readonly JobInView[] {
  const byId = Map.groupBy(movesOf(shard), ({ id }) => placeIn(id).job);
  const jobs = [...byId].flatMap(([id, moves]) => {
    const [first] = moves;
    return first === undefined ? [] : [jobView(id, first, { moves, rest: restOf(shard, moves, nowMs) })];
  });
  return jobs.sort((one, other) => other.begunMs - one.begunMs);
}

/**
 * What becomes of a job when all its moves that are known here are done. Its source has begun them all together; its target hears of one
 * after the other, and has forgotten some that were over before a node started, or long ago: so the last one, if it is old, stands for
 * those after it as well.
 */
function restOf({ id, pastSinceMs }: Shard, moves: readonly MoveInView[], nowMs: number): JobPhase {
  const numberOf = (move: MoveInView): number => placeIn(move.id).number;
  const last = moves.reduce((one, other) => (numberOf(other) > numberOf(one) ? other : one));
  if (last.source === id || numberOf(last) === placeIn(last.id).count || last.begunMs <= pastSinceMs)
    return "done";
  return nowMs - last.changedMs > awaitedMs ? "receiving-given-up" : "waiting";
}

function jobView(
  id: string,
  first: MoveInView,
  { moves, rest }: { readonly moves: readonly MoveInView[]; readonly rest: JobPhase },
): JobInView {
  const { count } = placeIn(first.id);
  const phase = phaseOf(moves) ?? rest;
  return {
    id,
    source: first.source,
    target: first.target,
    slots: moves.length === 1 ? first.slots : slotsTogether(moves),
    begunMs: Math.min(...moves.map(({ begunMs }) => begunMs)),
    changedMs: Math.max(...moves.map(({ changedMs }) => changedMs)),
    pausedMs: Math.max(...moves.map(({ pausedMs }) => pausedMs)),
    phase,
    moveIds: moveIdsOf(id, count),
    doneCount: phase === "done" ? count : moves.filter((move) => move.phase === "done").length,
  };
}

/** By ranges, not by slots: whoever waits for a move asks often. */
function slotsTogether(moves: readonly MoveInView[]): readonly SlotRange[] {
  const together: SlotRange[] = [];
  const ranges = moves.flatMap(({ slots }) => slots).sort((one, other) => one.first - other.first);
  for (const { first, last } of ranges) {
    const before = together.at(-1);
    if (before === undefined || first > before.last + 1) together.push({ first, last });
    else together.splice(-1, 1, { first: before.first, last: Math.max(before.last, last) });
  }
  return together;
}

/** Null when all are done. */
function phaseOf(moves: readonly MoveInView[]): MovePhase | null {
  const open = moves.filter(({ phase }) => phase !== "done");
  return (open.find(({ phase }) => isGivenUp(phase)) ?? open[0])?.phase ?? null;
}

function isGivenUp(phase: JobPhase): boolean {
  return phase === "sending-given-up" || phase === "receiving-given-up";
}

/** Nothing more comes of the job. */
export function isOver({ phase }: JobInView): boolean {
  return phase === "done" || isGivenUp(phase);
}

/** The ids for the moves of a job: a single one has that of the job. */
export function moveIdsOf(job: string, count: number): readonly string[] {
  return count === 1 ? [job] : Array.from({ length: count }, (_, at) => `${job}:${at + 1}/${count}`);
}

function placeIn(moveId: string): { readonly job: string; readonly number: number; readonly count: number } {
  const [, job = moveId, number = "1", count = "1"] = /^(.+):(\d+)\/(\d+)$/.exec(moveId) ?? [];
  return { job, number: Number(number), count: Number(count) };
}

const outgoingPhases = {
  copying: "sending",
  fenced: "fenced",
  released: "done",
  cancelled: "sending-given-up",
} as const;

/** Those under way first, then those that are over, the last one before the others. */
function movesOf({ id, outgoingMigrations, incomingMigrations, past }: Shard): readonly MoveInView[] {
  const shown: MoveInView[] = [];
  for (const move of outgoingMigrations.values())
    shown.push(viewOf({ ...move, source: id }, outgoingPhases[move.stage]));
  for (const move of incomingMigrations.values())
    shown.push(viewOf({ ...move, target: id }, incomingPhase(move)));
  for (const move of past.toReversed()) {
    const givenUp = move.source === id ? "sending-given-up" : "receiving-given-up";
    shown.push(viewOf(move, move.isDone ? "done" : givenUp));
  }
  return shown;
}

function incomingPhase({ stage, progress }: IncomingMigration): MovePhase {
  if (stage === "accepted") return "done";
  if (stage === "refused") return "receiving-given-up";
  return parseProgress(progress)?.kind === "tail" ? "following" : "receiving";
}

function viewOf(
  { pausedMs = 0, ...move }: Omit<MoveInView, "phase" | "pausedMs"> & { readonly pausedMs?: number },
  phase: MovePhase,
): MoveInView {
  const { id, source, target, slots, begunMs, changedMs } = move;
  return { id, source, target, slots, begunMs, changedMs, pausedMs, phase };
}
