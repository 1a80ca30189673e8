// Writes a stream as Redis 7.0 does (form 19), or as 8.6 (26) or 8.8 (27) if it needs that. rdb-reader.ts describes the format.

import { byteStringOf } from "../../base/byte-strings.ts";
import { lowerHalfOf, uint64Max, upperHalfOf } from "../../base/numbers/uint64.ts";
import type { StreamGroup } from "./stream-group.ts";
import type { StreamId } from "./stream-id.ts";
import { StreamIdempotency } from "./stream-idempotency.ts";
import type { StreamValue } from "./stream-value.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";

export type StreamForm = 19 | 26 | 27;

/** The first version of the format that has each form. */
export const versionOfStreamForm: Readonly<Record<StreamForm, number>> = { 19: 10, 26: 13, 27: 14 };

/** The oldest form that has its released entries, idempotency records and settings. O(groups). */
export function streamFormOf(stream: StreamValue): StreamForm {
  if (stream.hasReleasedEntries) return 27;
  return stream.idempotency?.isDefault === false ? 26 : 19;
}

/** Writes all of `stream`. Form 19 lacks when its consumers were active, and the counters of idempotent adding. */
export function* writeStream(output: RdbOutput, stream: StreamValue): Chunks {
  const form = streamFormOf(stream);
  yield* output.length(stream.nodeCount);
  for (const node of stream.nodes()) {
    yield* output.string(rawId(node));
    yield* output.string(byteStringOf(node.bytes));
  }
  yield* output.uint64(stream.size);
  yield* writeId(output, stream.lastId);
  yield* writeId(output, stream.firstId);
  yield* writeId(output, stream.maxDeletedId);
  yield* output.uint64(stream.entriesAdded);
  yield* output.length(stream.groups.size);
  for (const group of stream.groups.from()) yield* writeGroup(output, group, form);
  if (form >= 26) yield* writeIdempotency(output, stream.idempotency ?? new StreamIdempotency());
}

function* writeGroup(output: RdbOutput, group: StreamGroup, form: StreamForm): Chunks {
  yield* output.string(group.name);
  yield* writeId(output, group.lastId);
  yield* output.uint64(group.entriesRead ?? uint64Max);
  yield* output.length(group.pending.size);
  for (const entry of group.pending.from()) {
    yield* output.text(rawId(entry));
    yield* output.int64(entry.deliveredMs);
    yield* output.uint64(entry.deliveryCount);
  }
  yield* output.length(group.consumers.size);
  for (const consumer of group.consumers.from()) {
    yield* output.string(consumer.name);
    yield* output.int64(consumer.seenMs);
    if (form >= 26) yield* output.int64(consumer.activeMs);
    yield* output.length(consumer.pending.size);
    for (const entry of consumer.pending.from()) yield* output.text(rawId(entry));
  }
  if (form < 27) return;
  yield* output.length(group.releasedCount);
  for (const entry of group.byDelivery.from().take(group.releasedCount)) yield* output.text(rawId(entry));
}

function* writeIdempotency(output: RdbOutput, state: StreamIdempotency): Chunks {
  yield* output.length(state.seconds);
  yield* output.length(state.recordsMax);
  yield* output.length(state.producers.size);
  for (const { name, count } of state.producers.from()) {
    yield* output.string(name);
    yield* output.length(count);
    for (const record of state.recordsOf(name)) {
      yield* output.string(record.messageId);
      yield* writeId(output, record);
    }
  }
  yield* output.uint64(state.addedCount);
  yield* output.uint64(state.duplicateCount);
}

function* writeId(output: RdbOutput, { ms, seq }: StreamId): Chunks {
  yield* output.uint64(ms);
  yield* output.uint64(seq);
}

/** The 16 bytes of an ID, highest first. */
function rawId({ ms, seq }: StreamId): string {
  const bytes = Buffer.allocUnsafe(16);
  bytes.writeUInt32BE(upperHalfOf(ms), 0);
  bytes.writeUInt32BE(lowerHalfOf(ms), 4);
  bytes.writeUInt32BE(upperHalfOf(seq), 8);
  bytes.writeUInt32BE(lowerHalfOf(seq), 12);
  return bytes.latin1Slice();
}
