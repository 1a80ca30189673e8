// Puts a stream together from its parts, as an RDB file or a snapshot has them. It checks only what walks and searches need in order
// to end without an error: commands can produce counters and IDs in almost any relation to each other.
//
// The writer of such a file takes the parts from the same places:
//
//   stream.nodes()                                      each node's ms and seq, and its bytes: a listpack
//   stream.size, lastId, firstId, maxDeletedId, entriesAdded
//   stream.groups.from()                                each group's name, lastId, entriesRead
//     group.pending.from()                              each entry's ms and seq, deliveredMs, deliveryCount
//     group.consumers.from()                            each consumer's name, seenMs, activeMs
//       consumer.pending.from()                         each entry's ms and seq
//     group.byDelivery.from()                           begins with the group.releasedCount entries that have no consumer
//   stream.idempotency                                  seconds, recordsMax, counters, and the records of each producer

import { bytesOf } from "../../base/byte-strings.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import { redis8Level } from "../../base/version.ts";
import { more, type PartReader, type PartSteps } from "../collections/collection.ts";
import { OrderedItems, plainItems } from "./ordered-items.ts";
import { pendingEntry, StreamConsumer, StreamGroup } from "./stream-group.ts";
import { compareIds, minStreamId, type StreamId } from "./stream-id.ts";
import { StreamIdempotency } from "./stream-idempotency.ts";
import { StreamNode } from "./stream-node.ts";
import { readId, readUint64 } from "./stream-parts.ts";
import { isIdempotencyWindow } from "./stream-settings.ts";
import { StreamValue } from "./stream-value.ts";
import type { RawValue } from "../collections/raw-value.ts";

/** What stands behind the nodes. Files of Redis before 7.0 do not have the last two. */
export interface StreamCounters {
  readonly lastId: StreamId;
  readonly maxDeletedId?: StreamId;
  readonly entriesAdded?: Uint64;
}

/** Takes the parts in the order of its methods; those of a group come before the next group. */
export class StreamBuilder {
  /** Not complete before `finish`. */
  readonly stream: StreamValue;
  readonly #damage: (finding: string) => Error;
  #lastNodeId = minStreamId;
  #group: StreamGroup | null = null;
  #consumer: StreamConsumer | null = null;
  /** What is pending in the group and was not given to a consumer yet. */
  readonly #unassigned = new OrderedItems(plainItems<StreamId, Delivery>(compareIds));

  /** `damage` makes the error that is thrown when a part is not sound. */
  constructor(damage: (finding: string) => Error, stream: StreamValue = new StreamValue()) {
    this.stream = stream;
    this.#damage = damage;
  }

  /** Count of entries so far. */
  get size(): number {
    return this.stream.size;
  }

  /** A node for {@link addNode}. `bytes` is a listpack; it is copied. */
  nodeOf(id: StreamId, bytes: Uint8Array, isFromSnapshot = false): StreamNode {
    const node = StreamNode.checked(id, bytes, isFromSnapshot);
    if (node === null) throw this.#damage("a node of a stream is none");
    return node;
  }

  addNode(node: StreamNode): void {
    if (compareIds(node, this.#lastNodeId) < 0) throw this.#damage("the nodes of a stream are not in order");
    this.#lastNodeId = node;
    this.stream.appendNode(node);
  }

  setCounters({ lastId, maxDeletedId, entriesAdded }: StreamCounters): void {
    const stream = this.stream;
    stream.lastId = lastId;
    stream.maxDeletedId = maxDeletedId ?? minStreamId;
    stream.entriesAdded = entriesAdded ?? stream.size;
  }

  /** `entriesRead` is null when it is not known; Redis writes -1 then. */
  addGroup(name: string, lastId: StreamId, entriesRead: Uint64 | null): void {
    this.#endGroup();
    this.#group = new StreamGroup(name, lastId, entriesRead);
    if (this.stream.groups.find(this.#group) !== undefined)
      throw this.#damage("a group of a stream is there twice");
    this.stream.groups.add(this.#group);
  }

  /** An entry that is pending in the last group. */
  addPending(id: StreamId, deliveredMs: number, deliveryCount: Uint64, rank = 0): void {
    if (this.#unassigned.find(id) !== undefined) throw this.#damage("an entry is pending twice");
    this.#checkTime(deliveredMs);
    this.#unassigned.add({ ms: id.ms, seq: id.seq, deliveredMs, deliveryCount, rank });
  }

  /** A consumer of the last group. `activeMs` is -1 when it never got anything; before 7.2 Redis wrote only `seenMs`. */
  addConsumer(name: string, seenMs: number, activeMs: number): void {
    this.#checkTime(seenMs);
    this.#checkTime(activeMs);
    const consumer = new StreamConsumer(name, seenMs);
    consumer.activeMs = activeMs;
    if (this.#group === null || this.#group.consumers.find(consumer) !== undefined)
      throw this.#damage("a consumer is there twice, or without a group");
    this.#group.addConsumer(consumer);
    this.#consumer = consumer;
  }

  /** The entry `id`, which is pending in the last group, is so with its last consumer. */
  assignPending(id: StreamId): void {
    if (this.#consumer === null) throw this.#damage("a pending entry is assigned without a consumer");
    const { group, delivery } = this.#takeUnassigned(id);
    const { deliveredMs, deliveryCount, rank } = delivery;
    group.addPending(pendingEntry(id, { consumer: this.#consumer.name, deliveredMs, deliveryCount }, rank));
  }

  /** The entry `id`, which is pending in the last group, has no consumer. Without a `rank` it is the one released last. */
  releasePending(id: StreamId, rank?: number): void {
    const { group, delivery } = this.#takeUnassigned(id);
    const released = { consumer: null, deliveredMs: 0, deliveryCount: delivery.deliveryCount };
    if (rank === undefined) group.assign(id, released, redis8Level);
    else group.addPending(pendingEntry(id, released, rank));
  }

  /** Gives the stream idempotency state, to which the caller adds records and counters. */
  addIdempotency(seconds: number, recordsMax: number): StreamIdempotency {
    if (!isIdempotencyWindow(seconds, recordsMax))
      throw this.#damage("the duration or size for idempotency records is out of range");
    this.stream.idempotency = new StreamIdempotency(seconds, recordsMax);
    return this.stream.idempotency;
  }

  finish(): StreamValue {
    this.#endGroup();
    return this.stream;
  }

  #takeUnassigned(id: StreamId): { readonly group: StreamGroup; readonly delivery: Delivery } {
    const delivery = this.#unassigned.find(id);
    if (delivery === undefined || this.#group === null)
      throw this.#damage("a consumer has an entry that is not pending, or another's");
    this.#unassigned.delete(id);
    return { group: this.#group, delivery };
  }

  /** A file of Redis may say anything; no command makes other times than these, and no snapshot could hold them. */
  #checkTime(ms: number): void {
    if (!Number.isSafeInteger(ms)) throw this.#damage("a time is out of range");
  }

  #endGroup(): void {
    if (this.#unassigned.size > 0) throw this.#damage("an entry is pending with nobody");
    this.#consumer = null;
  }
}

interface Delivery extends StreamId {
  readonly deliveredMs: number;
  readonly deliveryCount: Uint64;
  readonly rank: number;
}

const { MAX_SAFE_INTEGER } = Number;

/** What `StreamValue.write` has written; `isExtended` as the stream was. */
export function* readStream(from: PartReader, isExtended = false): PartSteps<StreamValue> {
  let reader = from;
  const builder = new StreamBuilder((finding) => reader.damage(finding));
  for (let left = countFrom(reader); left > 0; left--) {
    reader = yield* more(reader, builder.stream);
    const id = readId(reader);
    builder.addNode(builder.nodeOf(id, bytesOf(reader.text()), true));
  }
  reader = yield* more(reader);
  // The count of entries follows from the nodes.
  countFrom(reader);
  return yield* readRest(reader, builder, isExtended);
}

/** What `StreamValue.writeUnpaged` has written. */
export function readStreamUnpaged(reader: PartReader, stream: StreamValue): PartSteps<StreamValue> {
  return readRest(reader, new StreamBuilder((finding) => reader.damage(finding), stream), true);
}

/** What follows the entries. */
function* readRest(from: PartReader, builder: StreamBuilder, isExtended: boolean): PartSteps<StreamValue> {
  let reader = from;
  builder.setCounters({
    lastId: readId(reader),
    maxDeletedId: readId(reader),
    entriesAdded: readUint64(reader),
  });
  for (let left = countFrom(reader); left > 0; left--) {
    reader = yield* more(reader);
    reader = yield* readGroup(reader, builder, isExtended);
  }
  if (isExtended) yield* readIdempotency(reader, builder);
  return builder.finish();
}

/** Gives the reader to go on with. */
function* readGroup(from: PartReader, builder: StreamBuilder, isExtended: boolean): PartSteps<PartReader> {
  let reader = from;
  const name = reader.text();
  const lastId = readId(reader);
  const isKnown = reader.integer("whether a count is known", 0, 1) === 1;
  const entriesRead = readUint64(reader);
  builder.addGroup(name, lastId, isKnown ? entriesRead : null);
  for (let left = countFrom(reader); left > 0; left--) {
    reader = yield* more(reader);
    const id = readId(reader);
    const deliveredMs = timeFrom(reader);
    const deliveryCount = readUint64(reader);
    const rank = isExtended ? countFrom(reader) : 0;
    builder.addPending(id, deliveredMs, deliveryCount, rank);
    if (isExtended && reader.integer("whether an entry is released", 0, 1) === 1)
      builder.releasePending(id, rank);
  }
  reader = yield* more(reader);
  for (let consumers = countFrom(reader); consumers > 0; consumers--) {
    reader = yield* more(reader);
    const consumerName = reader.text();
    const seenMs = timeFrom(reader);
    builder.addConsumer(consumerName, seenMs, timeFrom(reader));
    for (let left = countFrom(reader); left > 0; left--) {
      reader = yield* more(reader);
      builder.assignPending(readId(reader));
    }
  }
  return reader;
}

function* readIdempotency(from: PartReader, builder: StreamBuilder): PartSteps<void> {
  let reader = yield* more(from);
  const seconds = countFrom(reader);
  if (seconds === 0) return;
  const state = builder.addIdempotency(seconds, countFrom(reader));
  const addedCount = readUint64(reader);
  state.duplicateCount = readUint64(reader);
  for (let producers = countFrom(reader); producers > 0; producers--) {
    reader = yield* more(reader);
    const name = reader.text();
    for (let left = countFrom(reader); left > 0; left--) {
      reader = yield* more(reader);
      state.add(name, reader.text(), readId(reader));
    }
  }
  state.addedCount = addedCount;
}

/** The layout of what `readStream` reads. An ID is four numbers, and a 64-bit integer two. */
export function* collectStream(value: RawValue, isExtended: boolean): PartSteps<void> {
  const id = "nnnn";
  yield* value.repeated(`${id}t`);
  yield* value.take(`n${id}${id}nn`);
  for (let groups = yield* value.count(); groups > 0; groups--) {
    yield* value.take(`t${id}nnn`);
    yield* value.repeated(`${id}nnn${isExtended ? "nn" : ""}`);
    for (let consumers = yield* value.count(); consumers > 0; consumers--) {
      yield* value.take("tnn");
      yield* value.repeated(id);
    }
  }
  if (!isExtended || (yield* value.count()) === 0) return;
  yield* value.take("nnnnn");
  for (let producers = yield* value.count(); producers > 0; producers--) {
    yield* value.take("t");
    yield* value.repeated(`t${id}`);
  }
}

function countFrom(reader: PartReader): number {
  return reader.integer("a count", 0, MAX_SAFE_INTEGER);
}

function timeFrom(reader: PartReader): number {
  return reader.integer("a time", -MAX_SAFE_INTEGER, MAX_SAFE_INTEGER);
}
