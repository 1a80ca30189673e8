// Streams: Redis 5 (15), 7.0 (19), 7.2 (21), 8.6 (26) and 8.8 (27) wrote each a little more.
//
//   count of nodes, each: string: id of 16 bytes; string: a listpack with its entries
//   count of entries; last id
//   from 19 on: first id; highest deleted id; count of entries ever added
//   count of groups, each:
//     string: name; id delivered last; from 19 on: count of entries read, 2^64 - 1 = not known
//     count of pending entries, each: id of 16 bytes; delivery time in 8 bytes; count of deliveries
//     count of consumers, each:
//       string: name; time last seen in 8 bytes; from 21 on: time last active in 8 bytes
//       count of its pending entries, each: id of 16 bytes
//     from 27 on: count of pending entries that XNACK took from their consumers, each: id of 16 bytes
//   from 26 on, for idempotent adding:
//     for how long and how many of them are remembered
//     count of producers, each: string: name; count of messages, each: string: its own id; id
//     count of messages added so, and of those that had been there
//
// Where no size is given, an id is two lengths, and a number one. rdb-writer.ts writes forms 19, 26 and 27.

import { rulesAt } from "../../base/level-rules.ts";
import { type Uint64, uint64FromHalves, uint64Max } from "../../base/numbers/uint64.ts";
import { StreamBuilder } from "./stream-builder.ts";
import { compareIds, minStreamId, type StreamId } from "./stream-id.ts";
import type { StreamNode } from "./stream-node.ts";
import type { StreamValue } from "./stream-value.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import { readBytes, readLength, readString, readUint64 } from "../rdb/strings.ts";
import type { ValueFormat, ValueFormats } from "../rdb/value-format.ts";

type Version = 1 | 2 | 3 | 4 | 5;

const idBytes = 16;

export const streamFormats: ValueFormats = { 15: readStream(1), 19: readStream(2), 21: readStream(3) };

/** The same in a file. Early builds of Redis 5 counted wrongly when they trimmed; Redis loads that, and so the entries are counted here. */
export const streamFileFormats: ValueFormats = {
  15: readStream(1, "counted"),
  19: readStream(2, "counted"),
  21: readStream(3, "counted"),
};

export const redisStreamFormats: ValueFormats = {
  26: readStream(4, "counted"),
  27: readStream(5, "counted"),
};

function readStream(version: Version, sizes: "stored" | "counted" = "stored"): ValueFormat {
  return function* (input: RdbInput): Steps<StreamValue> {
    const builder = new StreamBuilder((finding) => input.damage(`a sound stream (${finding})`));
    const nodes: StreamNode[] = [];
    for (let left = yield* readLength(input); left > 0; left--) {
      const id = idIn(yield* readBytes(input), input);
      nodes.push(builder.nodeOf(id, yield* readBytes(input)));
    }
    const size = yield* readLength(input);
    const lastId = yield* readId(input);
    const ordered = (rulesAt(input.level).ordersStreamEntries ? orderedNodes : legacyNodes)(nodes, lastId);
    if (ordered === null) throw input.damage("a stream whose IDs ascend up to its last ID");
    for (const node of ordered) builder.addNode(node);
    if (sizes === "stored" && size !== builder.size) throw input.damage("as many entries as the stream says");
    if (version === 1) builder.setCounters({ lastId });
    else {
      // The first ID follows from the entries.
      yield* readId(input);
      const maxDeletedId = yield* readId(input);
      builder.setCounters({ lastId, maxDeletedId, entriesAdded: yield* readUint64(input) });
    }
    for (let groups = yield* readLength(input); groups > 0; groups--)
      yield* readGroup(input, version, builder);
    if (version >= 4) yield* readIdempotency(input, builder);
    const stream = builder.finish();
    // Redis writes that part for every stream.
    if (stream.idempotency?.isDefault === true && stream.idempotency.addedCount === 0)
      stream.idempotency = null;
    return stream;
  };
}

function* readGroup(input: RdbInput, version: Version, builder: StreamBuilder): Steps<void> {
  const name = yield* readString(input);
  const lastId = yield* readId(input);
  const entriesRead: Uint64 = version === 1 ? uint64Max : yield* readUint64(input);
  builder.addGroup(name, lastId, entriesRead === uint64Max ? null : entriesRead);
  for (let pending = yield* readLength(input); pending > 0; pending--) {
    const id = idIn(yield* input.bytes(idBytes), input);
    const deliveredMs = yield* input.int64();
    builder.addPending(id, deliveredMs, yield* readUint64(input));
  }
  for (let consumers = yield* readLength(input); consumers > 0; consumers--) {
    const consumer = yield* readString(input);
    const seenMs = yield* input.int64();
    // Redis takes the one for the other as well.
    builder.addConsumer(consumer, seenMs, version >= 3 ? yield* input.int64() : seenMs);
    for (let left = yield* readLength(input); left > 0; left--)
      builder.assignPending(idIn(yield* input.bytes(idBytes), input));
  }
  if (version < 5) return;
  for (let left = yield* readLength(input); left > 0; left--)
    builder.releasePending(idIn(yield* input.bytes(idBytes), input));
}

function* readIdempotency(input: RdbInput, builder: StreamBuilder): Steps<void> {
  const seconds = yield* readLength(input);
  const state = builder.addIdempotency(seconds, yield* readLength(input));
  for (let producers = yield* readLength(input); producers > 0; producers--) {
    const producer = yield* readString(input);
    for (let messages = yield* readLength(input); messages > 0; messages--) {
      const messageId = yield* readString(input);
      state.add(producer, messageId, yield* readId(input));
    }
  }
  state.addedCount = yield* readUint64(input);
  state.duplicateCount = yield* readUint64(input);
}

function* readId(input: RdbInput): Steps<StreamId> {
  const ms = yield* readUint64(input);
  return { ms, seq: yield* readUint64(input) };
}

function idIn(bytes: Buffer, input: RdbInput): StreamId {
  if (bytes.length !== idBytes) throw input.damage("an ID of 16 bytes to end here");
  return {
    ms: uint64FromHalves(bytes.readUInt32BE(0), bytes.readUInt32BE(4)),
    seq: uint64FromHalves(bytes.readUInt32BE(8), bytes.readUInt32BE(12)),
  };
}

// The order of a stream's entries in a payload or file.
//
// XSETID may set the last ID below an entry that was deleted but is still in its node. Redis, and vlot below feature level 9, then
// append lower IDs after that entry, so the IDs in such a stream ascend only if deleted entries are left out.

/**
 * The same entries in nodes whose IDs all ascend, those of deleted entries included. Null when the entries that are not deleted do not
 * ascend, or pass `lastId`.
 */
function orderedNodes(nodes: readonly StreamNode[], lastId: StreamId): readonly StreamNode[] | null {
  let isOrdered = true;
  let lastLive: StreamId | null = null;
  let last: StreamId | null = null;
  for (const node of nodes) {
    if (!isAbove(node, last)) isOrdered = false;
    last = node;
    for (const entry of node.entries()) {
      // The first entry may have the ID of its node.
      if (compareIds(entry, last) < (last === node ? 0 : 1)) isOrdered = false;
      last = entry;
      if (entry.isDeleted) continue;
      if (!isAbove(entry, lastLive)) return null;
      lastLive = entry;
    }
  }
  if (lastLive !== null && isAbove(lastLive, lastId)) return null;
  return isOrdered ? nodes : nodes.flatMap((node) => node.withoutDeleted() ?? []);
}

/** What RESTORE makes of the nodes below feature level 9: it refuses deleted entries that are out of order, and sorts nodes without any entry. */
function legacyNodes(nodes: readonly StreamNode[], lastId: StreamId): readonly StreamNode[] | null {
  let last = minStreamId;
  for (const [at, node] of nodes.entries()) {
    if (at > 0 && !isAbove(node, last)) return null;
    let before: StreamId | null = null;
    for (const entry of node.entries()) {
      if (compareIds(entry, before ?? node) < (before === null ? 0 : 1)) return null;
      before = entry;
    }
    last = before ?? last;
  }
  return isAbove(last, lastId) ? null : nodes.toReversed().sort(compareIds);
}

function isAbove(id: StreamId, other: StreamId | null): boolean {
  return other === null || compareIds(id, other) > 0;
}
