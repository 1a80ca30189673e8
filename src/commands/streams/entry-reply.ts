// Entries of streams in replies: an ID and an array of fields, each followed by its value.

import { idText, type StreamId } from "../../values/stream/stream-id.ts";
import type { StreamEntry } from "../../values/stream/stream-value.ts";
import type { Reply } from "../../resp/reply.ts";

/** Up to `count` of what comes; with a count of 0, all of it. */
export function take<Item>(items: Iterable<Item>, count: number | bigint): Item[] {
  const taken: Item[] = [];
  for (const item of items) {
    taken.push(item);
    if (taken.length === count) break;
  }
  return taken;
}

/** The ID as a bulk string. */
export function answerId(reply: Reply, id: StreamId): void {
  reply.bulk(idText(id));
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
