// The consumer groups of a stream: what each has been given, and which of it none of its consumers has acknowledged yet.

import type { Uint64 } from "../../base/numbers/uint64.ts";
import { pendingEntryBytes, streamReaderBytes } from "./data-size.ts";
import { OrderedItems, type ReadonlyItems } from "./ordered-items.ts";
import { compareIds, type StreamId } from "./stream-id.ts";

export interface Named {
  readonly name: string;
}

/** By the bytes of the names, as Redis lists groups and consumers. */
export function compareNames(a: Named, b: Named): number {
  if (a.name === b.name) return 0;
  return a.name < b.name ? -1 : 1;
}

/** An entry that was delivered and not acknowledged. Stands in the lists of its group and of its consumer. */
export class PendingEntry implements StreamId {
  readonly ms: Uint64;
  readonly seq: Uint64;
  consumer: StreamConsumer;
  /** Milliseconds since 1970. */
  deliveredMs: number;
  deliveryCount: Uint64;

  constructor(id: StreamId, consumer: StreamConsumer, deliveredMs: number, deliveryCount: Uint64) {
    this.ms = id.ms;
    this.seq = id.seq;
    this.consumer = consumer;
    this.deliveredMs = deliveredMs;
    this.deliveryCount = deliveryCount;
  }
}

/** Whoever reads from a group under a name of its own. */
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
  /** How many entries were ever added up to `lastId`; null when that cannot be told. */
  entriesRead: Uint64 | null;
  readonly #pending = new OrderedItems<StreamId, PendingEntry>(compareIds);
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

  /** Adds a consumer whose name is not inside, and who has no pending entries. */
  addConsumer(consumer: StreamConsumer): void {
    this.#consumers.add(consumer);
    this.#grow(streamReaderBytes + consumer.name.length);
  }

  /** Adds an entry that is not pending to those of `consumer`. */
  addPending(entry: PendingEntry): void {
    this.#pending.add(entry);
    this.#grow(pendingEntryBytes);
    entry.consumer.pending.add(entry);
  }

  /** Takes out an entry that is pending. */
  deletePending(entry: PendingEntry): void {
    this.#pending.delete(entry);
    this.#grow(-pendingEntryBytes);
    entry.consumer.pending.delete(entry);
  }

  /** Gives a pending entry to `consumer`, who may have it already. */
  assign(entry: PendingEntry, consumer: StreamConsumer): void {
    if (entry.consumer === consumer) return;
    entry.consumer.pending.delete(entry);
    entry.consumer = consumer;
    consumer.pending.add(entry);
  }

  /** Removes a consumer that is inside, and what is pending with it. */
  deleteConsumer(consumer: StreamConsumer): void {
    for (const entry of consumer.pending.from()) this.#pending.delete(entry);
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
      const consumer = copy.consumers.find(entry.consumer)!;
      copy.addPending(new PendingEntry(entry, consumer, entry.deliveredMs, entry.deliveryCount));
    }
    return copy;
  }

  #grow(bytes: number): void {
    this.#dataBytes += bytes;
    if (this.#total !== null) this.#total.bytes += bytes;
  }
}
