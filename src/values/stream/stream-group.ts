// The consumer groups of a stream: what each has been given, and which of it none of its consumers has acknowledged yet.

import { rulesAt } from "../../base/level-rules.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import { pendingEntryBytes, streamReaderBytes } from "../collections/data-size.ts";
import { OrderedItems, type ReadonlyItems } from "./ordered-items.ts";
import { compareIds, maxStreamId, type StreamId } from "./stream-id.ts";

export interface Named {
  readonly name: string;
}

/** By the bytes of the names, as Redis lists groups and consumers. */
export function compareNames(a: Named, b: Named): number {
  if (a.name === b.name) return 0;
  return a.name < b.name ? -1 : 1;
}

/** An entry that was delivered and not acknowledged. It is in the lists of its group and of its consumer. */
export class PendingEntry implements StreamId {
  readonly ms: Uint64;
  readonly seq: Uint64;
  /** Null after XNACK has released it. Only its group changes this, `deliveredMs` and `rank`. */
  consumer: StreamConsumer | null;
  /** Milliseconds since 1970; 0 while it is released. */
  deliveredMs: number;
  deliveryCount: Uint64;
  /** Orders the entries that were delivered in the same millisecond, and the released ones, where their IDs do not. */
  rank = 0;

  constructor(id: StreamId, consumer: StreamConsumer | null, deliveredMs: number, deliveryCount: Uint64) {
    this.ms = id.ms;
    this.seq = id.seq;
    this.consumer = consumer;
    this.deliveredMs = deliveredMs;
    this.deliveryCount = deliveryCount;
  }
}

type Delivery = Pick<PendingEntry, "ms" | "seq" | "consumer" | "deliveredMs" | "rank">;

/** Released entries come first, then those that have been idle longest. */
function compareDeliveries(a: Delivery, b: Delivery): number {
  return compareTimes(a, b) || a.rank - b.rank || compareIds(a, b);
}

function compareTimes(a: Delivery, b: Delivery): number {
  if (a.consumer === null || b.consumer === null)
    return Number(a.consumer !== null) - Number(b.consumer !== null);
  return a.deliveredMs - b.deliveredMs;
}

/** A named reader of a group. */
export class StreamConsumer implements Named {
  readonly name: string;
  /** When it last asked for something, milliseconds since 1970. */
  seenMs: number;
  /** When it last got something; -1 = never. */
  activeMs = -1;
  readonly pending = new OrderedItems<StreamId, PendingEntry>(compareIds);

  constructor(name: string, seenMs: number) {
    this.name = name;
    this.seenMs = seenMs;
  }
}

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
  readonly #pending = new OrderedItems<StreamId, PendingEntry>(compareIds);
  readonly #byDelivery = new OrderedItems<Delivery, PendingEntry>(compareDeliveries);
  #releasedCount = 0;
  #rankedCount = 0;
  readonly #consumers = new OrderedItems<Named, StreamConsumer>(compareNames);
  #dataBytes: number;
  /** The size of all groups of its stream; null until it is in one. */
  #total: GroupsSize | null = null;

  constructor(name: string, lastId: StreamId, entriesRead: Uint64 | null) {
    this.name = name;
    this.lastId = lastId;
    this.entriesRead = entriesRead;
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

  /** Adds its size to `total`, and every later change of it. */
  countIn(total: GroupsSize): void {
    this.#total = total;
    total.bytes += this.#dataBytes;
  }

  /** Adds a consumer that has a new name and no pending entries. */
  addConsumer(consumer: StreamConsumer): void {
    this.#consumers.add(consumer);
    this.#grow(streamReaderBytes + consumer.name.length);
  }

  /** Adds an entry that is not pending to those of `consumer`. */
  addPending(entry: PendingEntry): void {
    this.#pending.add(entry);
    this.#grow(pendingEntryBytes);
    entry.consumer?.pending.add(entry);
    this.#link(entry);
  }

  /** Removes a pending entry. */
  deletePending(entry: PendingEntry): void {
    this.#pending.delete(entry);
    this.#grow(-pendingEntryBytes);
    entry.consumer?.pending.delete(entry);
    this.#unlink(entry);
  }

  /**
   * Makes the entry `id` pending with `consumer`, or with nobody, whether it was pending or not. One that was not has a delivery count
   * of 0. Below feature `level` 10, entries of the same time stay in the order of their IDs.
   */
  assign(id: StreamId, consumer: StreamConsumer | null, deliveredMs: number, level: number): PendingEntry {
    const found = this.#pending.find(id);
    const entry = found ?? new PendingEntry(id, null, 0, 0);
    if (found !== undefined) this.#unlink(found);
    else {
      this.#pending.add(entry);
      this.#grow(pendingEntryBytes);
    }
    if (entry.consumer !== consumer) {
      entry.consumer?.pending.delete(entry);
      consumer?.pending.add(entry);
      entry.consumer = consumer;
    }
    entry.deliveredMs = deliveredMs;
    entry.rank = rulesAt(level).ranksPendingEntries ? this.#lastRank(entry) : 0;
    this.#link(entry);
    return entry;
  }

  /** Removes a consumer of this group and its pending entries. */
  deleteConsumer(consumer: StreamConsumer): void {
    for (const entry of consumer.pending.from()) {
      this.#pending.delete(entry);
      this.#unlink(entry);
    }
    this.#consumers.delete(consumer);
    this.#grow(-(streamReaderBytes + consumer.name.length + consumer.pending.size * pendingEntryBytes));
  }

  copy(): StreamGroup {
    const copy = new StreamGroup(this.name, this.lastId, this.entriesRead);
    for (const { name, seenMs, activeMs } of this.consumers.from()) {
      const consumer = new StreamConsumer(name, seenMs);
      consumer.activeMs = activeMs;
      copy.addConsumer(consumer);
    }
    for (const entry of this.pending.from()) {
      const consumer = entry.consumer && copy.consumers.find(entry.consumer)!;
      const copied = new PendingEntry(entry, consumer, entry.deliveredMs, entry.deliveryCount);
      copied.rank = entry.rank;
      copy.addPending(copied);
    }
    return copy;
  }

  /** The lowest rank that puts `entry`, which is not linked, after all entries of the same time. */
  #lastRank(entry: PendingEntry): number {
    const { consumer, deliveredMs } = entry;
    const { ms, seq } = maxStreamId;
    const last = this.#byDelivery.before({ ms, seq, consumer, deliveredMs, rank: Infinity });
    if (last === undefined || compareTimes(last, entry) !== 0) return 0;
    return compareIds(entry, last) > 0 ? last.rank : last.rank + 1;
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
