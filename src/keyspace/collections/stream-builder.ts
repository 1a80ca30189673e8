// Puts a stream together from its parts, as an RDB file or a snapshot has them. It checks only what walks and searches need in order
// to end without an error: commands can produce counters and IDs in almost any relation to each other.
//
// Whoever writes such a file takes the parts from the same places:
//
//   stream.nodes()                                      each node's ms and seq, and its bytes: a listpack
//   stream.size, lastId, firstId, maxDeletedId, entriesAdded
//   stream.groups.from()                                each group's name, lastId, entriesRead
//     group.pending.from()                              each entry's ms and seq, deliveredMs, deliveryCount
//     group.consumers.from()                            each consumer's name, seenMs, activeMs
//       consumer.pending.from()                         each entry's ms and seq

import { bytesOf } from "../../base/byte-strings.ts";
import { type Uint64, uint64FromHalves } from "../../base/numbers/uint64.ts";
import { more, type PartReader, type PartSteps } from "./collection.ts";
import { OrderedItems } from "./ordered-items.ts";
import { PendingEntry, StreamConsumer, StreamGroup } from "./stream-group.ts";
import { compareIds, minStreamId, type StreamId } from "./stream-id.ts";
import { StreamNode } from "./stream-node.ts";
import { StreamValue } from "./stream-value.ts";

/** What stands behind the nodes. Files of Redis before 7.0 do not have the last two. */
export interface StreamCounters {
  readonly lastId: StreamId;
  readonly maxDeletedId?: StreamId;
  readonly entriesAdded?: Uint64;
}

/** Takes the parts in the order of its methods; those of a group come before the next group. */
export class StreamBuilder {
  readonly #stream = new StreamValue();
  readonly #damage: (finding: string) => Error;
  #lastNodeId = minStreamId;
  #group: StreamGroup | null = null;
  #consumer: StreamConsumer | null = null;
  /** What is pending in the group and was not given to a consumer yet. */
  #unassigned = new OrderedItems<StreamId, Delivery>(compareIds);

  /** `damage` makes the error that is thrown when a part is not sound. */
  constructor(damage: (finding: string) => Error) {
    this.#damage = damage;
  }

  /** Count of entries so far. */
  get size(): number {
    return this.#stream.size;
  }

  /** A node for {@link addNode}. `bytes` is a listpack; it is copied. */
  nodeOf(id: StreamId, bytes: Uint8Array): StreamNode {
    const node = StreamNode.checked(id, bytes);
    if (node === null) throw this.#damage("a node of a stream is none");
    return node;
  }

  addNode(node: StreamNode): void {
    if (compareIds(node, this.#lastNodeId) < 0) throw this.#damage("the nodes of a stream are not in order");
    this.#lastNodeId = node;
    this.#stream.appendNode(node);
  }

  setCounters({ lastId, maxDeletedId, entriesAdded }: StreamCounters): void {
    const stream = this.#stream;
    stream.lastId = lastId;
    stream.maxDeletedId = maxDeletedId ?? minStreamId;
    stream.entriesAdded = entriesAdded ?? stream.size;
  }

  /** `entriesRead` is null when it is not known; Redis writes -1 then. */
  addGroup(name: string, lastId: StreamId, entriesRead: Uint64 | null): void {
    this.#endGroup();
    this.#group = new StreamGroup(name, lastId, entriesRead);
    if (this.#stream.groups.find(this.#group) !== undefined)
      throw this.#damage("a group of a stream is there twice");
    this.#stream.addGroup(this.#group);
  }

  /** An entry that is pending in the last group. */
  addPending(id: StreamId, deliveredMs: number, deliveryCount: Uint64): void {
    if (this.#unassigned.find(id) !== undefined) throw this.#damage("an entry is pending twice");
    this.#checkTime(deliveredMs);
    this.#unassigned.add({ ms: id.ms, seq: id.seq, deliveredMs, deliveryCount });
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

  /** What is assigned next goes to this consumer of the last group, which is made when it is not there. */
  resumeConsumer(name: string): void {
    const found = this.#group?.consumers.find({ name });
    if (found === undefined) this.addConsumer(name, 0, -1);
    else this.#consumer = found;
  }

  /** The entry `id`, which is pending in the last group, is so with its last consumer. */
  assignPending(id: StreamId): void {
    const delivery = this.#unassigned.find(id);
    if (delivery === undefined || this.#group === null || this.#consumer === null)
      throw this.#damage("a consumer has an entry that is not pending, or another's");
    this.#unassigned.delete(id);
    const { deliveredMs, deliveryCount } = delivery;
    this.#group.addPending(new PendingEntry(id, this.#consumer, deliveredMs, deliveryCount));
  }

  finish(): StreamValue {
    this.#endGroup();
    return this.#stream;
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
}

const { MAX_SAFE_INTEGER } = Number;

/** What `StreamValue.write` has written. */
export function* readStream(from: PartReader): PartSteps<StreamValue> {
  let reader = from;
  const builder = new StreamBuilder((finding) => reader.damage(finding));
  for (let left = countFrom(reader); left > 0; left--) {
    reader = yield* more(reader);
    const id = readId(reader);
    builder.addNode(builder.nodeOf(id, bytesOf(reader.text())));
  }
  reader = yield* more(reader);
  // The count of entries follows from the nodes.
  countFrom(reader);
  builder.setCounters({
    lastId: readId(reader),
    maxDeletedId: readId(reader),
    entriesAdded: readUint64(reader),
  });
  for (let left = countFrom(reader); left > 0; left--) {
    reader = yield* more(reader);
    reader = yield* readGroup(reader, builder);
  }
  return builder.finish();
}

/** Gives the reader to go on with. */
function* readGroup(from: PartReader, builder: StreamBuilder): PartSteps<PartReader> {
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
    builder.addPending(id, deliveredMs, readUint64(reader));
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

function countFrom(reader: PartReader): number {
  return reader.integer("a count", 0, MAX_SAFE_INTEGER);
}

function timeFrom(reader: PartReader): number {
  return reader.integer("a time", -MAX_SAFE_INTEGER, MAX_SAFE_INTEGER);
}

function readId(reader: PartReader): StreamId {
  const ms = readUint64(reader);
  return { ms, seq: readUint64(reader) };
}

function readUint64(reader: PartReader): Uint64 {
  const upper = reader.integer("half of an integer", 0, 0xffff_ffff);
  return uint64FromHalves(upper, reader.integer("half of an integer", 0, 0xffff_ffff));
}
