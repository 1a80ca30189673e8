// IDs of stream entries: a time in milliseconds and a sequence within it, 64 bits each.

import { addToUint64, type Uint64, uint64Max } from "../../base/numbers/uint64.ts";

/** Whatever is kept by ID has these fields itself, so that it costs no object of its own. */
export interface StreamId {
  readonly ms: Uint64;
  readonly seq: Uint64;
}

export const minStreamId: StreamId = { ms: 0, seq: 0 };
export const maxStreamId: StreamId = { ms: uint64Max, seq: uint64Max };

/** Below, at or above 0 as `a` is before, at or behind `b`. */
export function compareIds(a: StreamId, b: StreamId): number {
  if (a.ms !== b.ms) return a.ms < b.ms ? -1 : 1;
  if (a.seq === b.seq) return 0;
  return a.seq < b.seq ? -1 : 1;
}

/** As Redis writes it: `1526919030474-55`. */
export function idText({ ms, seq }: StreamId): string {
  if (ms !== lastMs) {
    lastMs = ms;
    lastPrefix = `${ms}-`;
  }
  return lastPrefix + seq;
}

/** Consecutive IDs mostly share their time, whose 13 digits take 3 % of a pipelined XADD. */
let lastMs: Uint64 = 0;
let lastPrefix = "0-";

/** The next ID; null behind the last one. */
export function idAfter({ ms, seq }: StreamId): StreamId | null {
  if (seq !== uint64Max) return { ms, seq: addToUint64(seq, 1) };
  return ms === uint64Max ? null : { ms: addToUint64(ms, 1), seq: 0 };
}

/** The ID before; null before 0-0. */
export function idBefore({ ms, seq }: StreamId): StreamId | null {
  if (seq !== 0) return { ms, seq: addToUint64(seq, -1) };
  return ms === 0 ? null : { ms: addToUint64(ms, -1), seq: uint64Max };
}
