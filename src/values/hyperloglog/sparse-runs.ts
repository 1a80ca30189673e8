// The registers of a sparse HyperLogLog. A run is split where a register gets another rank, and neighbours that became equal are
// joined, both as Redis does it: the same commands then leave the same bytes.

import type { StringBuffer } from "../string/string-buffer.ts";
import { headerLength, registerCount } from "./layout.ts";

/** A sparse HyperLogLog that would get longer becomes dense: Redis' default of hll-sparse-max-bytes. */
const sparseLengthMax = 3000;

/** The highest rank that a run can have. */
const runRankMax = 32;
const rankedRunMax = 4;
const shortZerosMax = 64;

/** Runs that are looked at after a change, from the one before it on. */
const joinedRunsMax = 5;

const longZeros = 0x40;
const ranked = 0x80;

/** `too-long`: nothing was changed, it has to become dense first. */
export type SparseChange = "raised" | "unchanged" | "corrupt" | "too-long";

/** A run: where its bytes begin, and its first register. */
export interface RunPlace {
  offset: number;
  register: number;
}

/** Where a search begins. */
export function firstRun(): RunPlace {
  return { offset: headerLength, register: 0 };
}

/**
 * Gives register `index` at least `rank`. The search begins at `from`, which moves on: whoever raises registers in ascending
 * order passes the same one on and pays O(length) for all of them, else it is the first run and each costs that much.
 */
export function raiseInRuns(
  hyperLogLog: StringBuffer,
  index: number,
  rank: number,
  from: RunPlace,
): SparseChange {
  if (rank > runRankMax) return "too-long";
  const bytes = hyperLogLog.bytesIn(0, hyperLogLog.length);
  let { offset: at, register: first } = from;
  let before = at;
  let beforeFirst = first;
  while (at < bytes.length) {
    const next = first + runLength(bytes, at);
    if (index < next) break;
    // The run before `before` stays what it is, whatever is split and joined from there on.
    from.offset = before;
    from.register = beforeFirst;
    before = at;
    beforeFirst = first;
    at += codeLength(bytes, at);
    first = next;
  }
  // Also when the last run is cut off in the middle.
  if (at + codeLength(bytes, at) > bytes.length) return "corrupt";
  const oldRank = runRank(bytes, at);
  if (oldRank >= rank) return "unchanged";
  const behind = first + runLength(bytes, at) - index - 1;
  const oldLength = codeLength(bytes, at);
  const runs = [...codeOf(oldRank, index - first), ...codeOf(rank, 1), ...codeOf(oldRank, behind)];
  const growth = runs.length - oldLength;
  if (growth > 0 && bytes.length + growth > sparseLengthMax) return "too-long";
  hyperLogLog.replace(at, at + oldLength, runs);
  joinRuns(hyperLogLog, before);
  return "raised";
}

/** Raises each of `registers` to its rank here, if that is higher; false if the runs do not add up. */
export function mergeRuns(registers: Uint8Array, bytes: Uint8Array): boolean {
  let first = 0;
  for (let at = headerLength; at < bytes.length; at += codeLength(bytes, at)) {
    const end = first + runLength(bytes, at);
    if (end > registerCount) return false;
    const rank = runRank(bytes, at);
    if (rank > 0)
      for (let index = first; index < end; index++) if (rank > registers[index]!) registers[index] = rank;
    first = end;
  }
  return first === registerCount;
}

/** The runs in Redis' notation: `Z:16383 v:2,1` is a long run of zeros and one register of rank 2. */
export function describeRuns(bytes: Uint8Array): string {
  const runs: string[] = [];
  for (let at = headerLength; at < bytes.length; at += codeLength(bytes, at)) {
    const rank = runRank(bytes, at);
    const length = runLength(bytes, at);
    runs.push(rank > 0 ? `v:${rank},${length}` : `${codeLength(bytes, at) === 2 ? "Z" : "z"}:${length}`);
  }
  return runs.join(" ");
}

function joinRuns(hyperLogLog: StringBuffer, from: number): void {
  let at = from;
  for (let left = joinedRunsMax; left > 0 && at < hyperLogLog.length; left--) {
    const bytes = hyperLogLog.bytesIn(0, hyperLogLog.length);
    const rank = runRank(bytes, at);
    const next = at + codeLength(bytes, at);
    const length = runLength(bytes, at) + (next < bytes.length ? runLength(bytes, next) : rankedRunMax);
    if (rank > 0 && length <= rankedRunMax && runRank(bytes, next) === rank)
      hyperLogLog.replace(at, next + 1, codeOf(rank, length));
    else at = next;
  }
}

/** Bytes that the run at `at` takes. */
function codeLength(bytes: Uint8Array, at: number): number {
  return (bytes[at]! & 0xc0) === longZeros ? 2 : 1;
}

/** Registers in the run. */
function runLength(bytes: Uint8Array, at: number): number {
  const code = bytes[at]!;
  if (code >= ranked) return (code & 0x03) + 1;
  return code >= longZeros ? (((code & 0x3f) << 8) | (bytes[at + 1] ?? 0)) + 1 : code + 1;
}

function runRank(bytes: Uint8Array, at: number): number {
  const code = bytes[at]!;
  return code >= ranked ? ((code >>> 2) & 0x1f) + 1 : 0;
}

/** The bytes of a run; none if it has no registers. */
function codeOf(rank: number, length: number): number[] {
  if (length === 0) return [];
  if (rank > 0) return [ranked | ((rank - 1) << 2) | (length - 1)];
  return length > shortZerosMax ? [longZeros | ((length - 1) >>> 8), (length - 1) & 0xff] : [length - 1];
}
