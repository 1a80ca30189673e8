// The consumer groups of a stream: what each has been given, and which of it none of its consumers has acknowledged yet.

import { rulesAt } from "../../base/level-rules.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import { pendingEntryBytes, streamReaderBytes } from "../collections/data-size.ts";
import { type ItemKind, OrderedItems, plainItems, type ReadonlyItems } from "./ordered-items.ts";
import { compareIds, maxStreamId, type StreamId } from "./stream-id.ts";

export interface Named {
  readonly name: string;
}

/** By the bytes of the names, as Redis lists groups and consumers. */
export function compareNames(a: Named, b: Named): number {
  if (a.name === b.name) return 0;
  return a.name < b.name ? -1 : 1;
}

/** An entry that was delivered and not acknowledged. It is in the lists of its group and of its consumer, and forks share it. */
export interface PendingEntry extends StreamId, Assignment {
  /** Orders the entries that were delivered in the same millisecond, and the released ones, where their IDs do not. */
  readonly rank: number;
}

/** What can change about a pending entry. */
export interface Assignment {
  /** The name of its consumer; null after XNACK has released it. */
  readonly consumer: string | null;
  /** Milliseconds since 1970; 0 while it is released. */
  readonly deliveredMs: number;
  readonly deliveryCount: Uint64;
}

/** All pending entries are made here, so that they have one shape. */
export function pendingEntry({ ms, seq }: StreamId, assignment: Assignment, rank: number): PendingEntry {
  const { consumer, deliveredMs, deliveryCount } = assignment;
  return { ms, seq, consumer, deliveredMs, deliveryCount, rank };
}

type Delivery = Omit<PendingEntry, "deliveryCount">;

/** Released entries come first, then those that have been idle longest. */
function compareDeliveries(a: Delivery, b: Delivery): number {
  return compareTimes(a, b) || a.rank - b.rank || compareIds(a, b);
}

function compareTimes(a: Delivery, b: Omit<Assignment, "deliveryCount">): number {
  if (a.consumer === null || b.consumer === null)
    return Number(a.consumer !== null) - Number(b.consumer !== null);
  return a.deliveredMs - b.deliveredMs;
}

const byId = plainItems<StreamId, PendingEntry>(compareIds);
const byDelivery = plainItems<Delivery, PendingEntry>(compareDeliveries);

/** A named reader of a group. */
export class StreamConsumer implements Named {
  readonly name: string;
  /** When it last asked for something, milliseconds since 1970. */
  seenMs: number;
  /** When it last got something; -1 = never. */
  activeMs = -1;
  /** Only its group changes them. */
  readonly pending: OrderedItems<StreamId, PendingEntry>;

  constructor(name: string, seenMs: number, pending = new OrderedItems(byId)) {
    this.name = name;
    this.seenMs = seenMs;
    this.pending = pending;
  }
}

const consumerKind: ItemKind<Named, StreamConsumer> = {
  compare: compareNames,
  isMutable: true,
  share: (consumers) =>
    consumers.map(({ activeMs, name, pending, seenMs }) => {
      const fork = new StreamConsumer(name, seenMs, pending.fork());
      fork.activeMs = activeMs;
      return fork;
    }),
  release(consumers, from, to) {
    for (const { pending } of consumers.slice(from, to)) pending.free();
  },
};

/** The sum of `dataBytes` of a stream's groups, which each of them keeps up to date. */
export interface GroupsSize {
  bytes: number;
}

/** A group; its consumers share the entries of the stream among them. */
export class StreamGroup implements Named {
  readonly name: string;
  /** The last entry that was delivered, or what XGROUP SETID has put in its place. */
  lastId: StreamId;
  /** How many entries were ever added up to `lastId`; null when that is unknown. */
  entriesRead: Uint64 | null;
  readonly #pending: OrderedItems<StreamId, PendingEntry>;
  readonly #byDelivery: OrderedItems<Delivery, PendingEntry>;
  readonly #consumers: OrderedItems<Named, StreamConsumer>;
  #releasedCount = 0;
  #rankedCount = 0;
  #dataBytes: number;
  /** The size of all groups of its stream; null until it is in one. */
  #total: GroupsSize | null = null;

  /** `origin` is the group of which this is a fork. */
  constructor(name: string, lastId: StreamId, entriesRead: Uint64 | null, origin?: StreamGroup) {
    this.name = name;
    this.lastId = lastId;
    this.entriesRead = entriesRead;
    this.#pending = origin === undefined ? new OrderedItems(byId) : origin.#pending.fork();
    this.#byDelivery = origin === undefined ? new OrderedItems(byDelivery) : origin.#byDelivery.fork();
    this.#consumers = origin === undefined ? new OrderedItems(consumerKind) : origin.#consumers.fork();
    this.#dataBytes = streamReaderBytes + name.length;
  }

  get pending(): ReadonlyItems<StreamId, PendingEntry> {
    return this.#pending;
  }

  /** The pending entries in the order in which XREADGROUP claims them. */
  get byDelivery(): ReadonlyItems<Delivery, PendingEntry> {
    return this.#byDelivery;
  }

  /** How many pending entries have no consumer. */
  get releasedCount(): number {
    return this.#releasedCount;
  }

  /** Whether it has state that builds below feature level 10 do not know. */
  get isExtended(): boolean {
    return this.#releasedCount + this.#rankedCount > 0;
  }

  get consumers(): ReadonlyItems<Named, StreamConsumer> {
    return this.#consumers;
  }

  /** With its consumers and pending entries; see `Collection.dataBytes`. */
  get dataBytes(): number {
    return this.#dataBytes;
  }

  /** Every later change of its size is added to `total`. */
  countIn(total: GroupsSize): this {
    this.#total = total;
    return this;
  }

  /** Adds a consumer that has a new name and no pending entries. */
  addConsumer(consumer: StreamConsumer): void {
    this.#consumers.add(consumer);
    this.#grow(streamReaderBytes + consumer.name.length);
  }

  /** Adds an entry that is not pending. Its consumer exists. */
  addPending(entry: PendingEntry): void {
    this.#pending.add(entry);
    this.#grow(pendingEntryBytes);
    this.#pendingOf(entry)?.add(entry);
    this.#link(entry);
  }

  /** Removes a pending entry. */
  deletePending(entry: PendingEntry): void {
    this.#pending.delete(entry);
    this.#grow(-pendingEntryBytes);
    this.#pendingOf(entry)?.delete(entry);
    this.#unlink(entry);
  }

  /** Makes the entry `id` pending, whether it was or not. Below feature `level` 10, entries of the same time stay in the order of their IDs. */
  assign(id: StreamId, assignment: Assignment, level: number): PendingEntry {
    const found = this.#pending.find(id);
    if (found !== undefined) this.deletePending(found);
    const entry = pendingEntry(
      id,
      assignment,
      rulesAt(level).ranksPendingEntries ? this.#lastRank(id, assignment) : 0,
    );
    this.addPending(entry);
    return entry;
  }

  /** Removes a consumer of this group and its pending entries. The consumer's `pending` can only be asked for its size afterwards. */
  deleteConsumer(consumer: StreamConsumer): void {
    for (const entry of consumer.pending.from()) {
      this.#pending.delete(entry);
      this.#unlink(entry);
    }
    this.#grow(-(streamReaderBytes + consumer.name.length + consumer.pending.size * pendingEntryBytes));
    this.#consumers.delete(consumer);
  }

  /** An equal group that is in no stream. */
  fork(): StreamGroup {
    const fork = new StreamGroup(this.name, this.lastId, this.entriesRead, this);
    fork.#releasedCount = this.#releasedCount;
    fork.#rankedCount = this.#rankedCount;
    fork.#dataBytes = this.#dataBytes;
    return fork;
  }

  /** See `SharedPart.free`. */
  free(): void {
    for (const part of [this.#pending, this.#byDelivery, this.#consumers]) part.free();
  }

  /** Those of the entry's consumer; undefined if it has none. */
  #pendingOf({ consumer }: PendingEntry): OrderedItems<StreamId, PendingEntry> | undefined {
    return consumer === null ? undefined : this.#consumers.find({ name: consumer })!.pending;
  }

  /** The lowest rank that puts the entry `id`, which is not pending, after all entries of the same time. */
  #lastRank(id: StreamId, assignment: Assignment): number {
    const { consumer, deliveredMs } = assignment;
    const { ms, seq } = maxStreamId;
    const last = this.#byDelivery.before({ ms, seq, consumer, deliveredMs, rank: Infinity });
    if (last === undefined || compareTimes(last, assignment) !== 0) return 0;
    return compareIds(id, last) > 0 ? last.rank : last.rank + 1;
  }

  #link(entry: PendingEntry): void {
    this.#byDelivery.add(entry);
    if (entry.consumer === null) this.#releasedCount++;
    if (entry.rank > 0) this.#rankedCount++;
  }

  #unlink(entry: PendingEntry): void {
    this.#byDelivery.delete(entry);
    if (entry.consumer === null) this.#releasedCount--;
    if (entry.rank > 0) this.#rankedCount--;
  }

  #grow(bytes: number): void {
    this.#dataBytes += bytes;
    if (this.#total !== null) this.#total.bytes += bytes;
  }
}
