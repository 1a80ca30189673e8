// How a stream writes its IDs, groups and idempotency records into a snapshot. stream-builder.ts reads them.

import { lowerHalfOf, type Uint64, uint64FromHalves, upperHalfOf } from "../../base/numbers/uint64.ts";
import type { PartReader, PartWriter } from "../collections/collection.ts";
import type { StreamGroup } from "./stream-group.ts";
import type { StreamId } from "./stream-id.ts";
import type { StreamIdempotency } from "./stream-idempotency.ts";

/** `isExtended` as the stream is. */
export function* writeGroup(
  writer: PartWriter,
  group: StreamGroup,
  isExtended: boolean,
): Generator<void, void, void> {
  writer.text(group.name);
  writeId(writer, group.lastId);
  writer.number(group.entriesRead === null ? 0 : 1);
  writeUint64(writer, group.entriesRead ?? 0);
  writer.number(group.pending.size);
  for (const entry of group.pending.from()) {
    yield;
    writeId(writer, entry);
    writer.number(entry.deliveredMs);
    writeUint64(writer, entry.deliveryCount);
    if (!isExtended) continue;
    writer.number(entry.rank);
    writer.number(entry.consumer === null ? 1 : 0);
  }
  yield;
  writer.number(group.consumers.size);
  for (const consumer of group.consumers.from()) {
    yield;
    writer.text(consumer.name);
    writer.number(consumer.seenMs);
    writer.number(consumer.activeMs);
    writer.number(consumer.pending.size);
    for (const entry of consumer.pending.from()) {
      yield;
      writeId(writer, entry);
    }
  }
}

/** Only an extended stream has this part. */
export function* writeIdempotency(
  writer: PartWriter,
  state: StreamIdempotency | null,
): Generator<void, void, void> {
  yield;
  writer.number(state?.seconds ?? 0);
  if (state === null) return;
  writer.number(state.recordsMax);
  writeUint64(writer, state.addedCount);
  writeUint64(writer, state.duplicateCount);
  writer.number(state.producers.size);
  for (const { name, count } of state.producers.from()) {
    yield;
    writer.text(name);
    writer.number(count);
    for (const record of state.recordsOf(name)) {
      yield;
      writer.text(record.messageId);
      writeId(writer, record);
    }
  }
}

/** As four numbers. */
export function writeId(writer: PartWriter, { ms, seq }: StreamId): void {
  writeUint64(writer, ms);
  writeUint64(writer, seq);
}

/** As two numbers. */
export function writeUint64(writer: PartWriter, value: Uint64): void {
  writer.number(upperHalfOf(value));
  writer.number(lowerHalfOf(value));
}

/** Reads what `writeId` wrote. */
export function readId(reader: PartReader): StreamId {
  const ms = readUint64(reader);
  return { ms, seq: readUint64(reader) };
}

/** Reads what `writeUint64` wrote. */
export function readUint64(reader: PartReader): Uint64 {
  const upper = reader.integer("half of an integer", 0, 0xffff_ffff);
  return uint64FromHalves(upper, reader.integer("half of an integer", 0, 0xffff_ffff));
}
