// Entries of streams in replies: an ID and an array of fields, each followed by its value.

import { bytesOfArguments } from "../../engine/limits/work.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import type { StreamId } from "../../values/stream/stream-id.ts";
import type { StreamEntry, StreamValue } from "../../values/stream/stream-value.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Uint64, uint64Max } from "../../base/numbers/uint64.ts";

/** Of finding and decoding an entry. */
const garbagePerItem = 256;

/** Up to `count` of what comes; with a count of 0, all of it. */
export function take<Item>(items: Iterable<Item>, count: number | bigint): Item[] {
  const taken: Item[] = [];
  for (const item of items) {
    recordGarbage(garbagePerItem);
    taken.push(item);
    if (taken.length === count) break;
  }
  return taken;
}

/** As `take`, for entries that are decoded as they come. Throws BudgetError. */
export function takeEntries(
  { budget }: DataContext,
  entries: Iterable<StreamEntry>,
  count: number | bigint,
): StreamEntry[] {
  const taken: StreamEntry[] = [];
  for (const entry of entries) {
    budget.require(decodedBytesOf(entry));
    recordGarbage(garbagePerItem);
    taken.push(entry);
    if (taken.length === count) break;
  }
  return taken;
}

/** The memory of an entry as objects and strings. */
export function decodedBytesOf({ fields }: StreamEntry): number {
  let bytes = 256 + 72 * fields.length;
  // The allocator rounds up.
  for (const { length } of fields) bytes += length + (length >> 2);
  return bytes;
}

/** About the length of an entry in a reply. */
export function replyBytesOf({ fields }: StreamEntry): number {
  return 48 + 8 * fields.length + bytesOfArguments(fields, 0);
}

/** The same for an average entry of the stream. */
export function meanEntryBytes({ entryBytes, size }: StreamValue): number {
  return 48 + entryBytes / Math.max(1, size);
}

/** The text of the last ID that was written. Consecutive IDs mostly share their time, which is then not formatted again. */
const idDigits = Buffer.alloc(`${uint64Max}-${uint64Max}`.length);
let lastMs: Uint64 = -1;
let seqAt = 0;

/** The ID as a bulk string. Makes no string, which took 5 % of a pipelined XADD. */
export function answerId(reply: Reply, { ms, seq }: StreamId): void {
  if (ms !== lastMs) {
    lastMs = ms;
    seqAt = idDigits.latin1Write(`${ms}-`, 0);
  }
  reply.bulkSlice(idDigits, 0, writeSeq(seq));
}

/** Returns the end of the digits. */
function writeSeq(seq: Uint64): number {
  if (typeof seq === "bigint" || seq > 0x7fff_ffff) return seqAt + idDigits.latin1Write(String(seq), seqAt);
  let end = seqAt + 1;
  for (let rest = seq; rest >= 10; rest = (rest / 10) | 0) end++;
  for (let at = end - 1, rest = seq; at >= seqAt; at--, rest = (rest / 10) | 0)
    idDigits[at] = 0x30 + (rest % 10);
  return end;
}

/** The ID and the fields of one entry. */
export function answerEntry(reply: Reply, entry: StreamEntry): void {
  reply.array(2);
  answerId(reply, entry);
  reply.array(entry.fields.length);
  for (const text of entry.fields) reply.bulk(text);
}

/** An array of entries. */
export function answerEntries(reply: Reply, entries: readonly StreamEntry[]): void {
  reply.array(entries.length);
  for (const entry of entries) answerEntry(reply, entry);
}
