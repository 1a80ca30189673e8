// What a stream remembers for XADD with IDMP or IDMPAUTO: for each producer, its latest messages and the entries that they became.
//
// A record expires when the time in its entry's ID is `seconds` old. From then on no command sees it. Its memory is freed by the following
// calls of XADD on the stream, each of which frees more records than it can add.

import { addToUint64, type Uint64 } from "../../base/numbers/uint64.ts";
import { idempotencyBytes, idempotencyRecordBytes, streamProducerBytes } from "../collections/data-size.ts";
import type { SharedPart } from "../pages/forkable.ts";
import { OrderedItems, plainItems, type ReadonlyItems } from "./ordered-items.ts";
import { compareNames, type Named } from "./stream-group.ts";
import { compareIds, type StreamId } from "./stream-id.ts";
import { defaultStreamSettings } from "./stream-settings.ts";

const freedPerCallMax = 100;

export interface StreamProducer extends Named {
  /** Of its records; never 0. */
  readonly count: number;
}

interface Message {
  readonly producer: string;
  readonly messageId: string;
}

interface Arrival {
  readonly producer: string;
  /** Counts up with each record of the stream. */
  readonly serial: number;
}

/** Has the ID of the entry. */
export type IdempotencyRecord = Arrival & Message & StreamId;

const producerKind = plainItems<Named, StreamProducer>(compareNames);
const byMessage = plainItems<Message, IdempotencyRecord>(compareMessages);
const byArrival = plainItems<Arrival, IdempotencyRecord>(
  (a, b) => compareTexts(a.producer, b.producer) || a.serial - b.serial,
);
const byExpiry = plainItems<IdempotencyRecord, IdempotencyRecord>(
  (a, b) => compareIds(a, b) || compareMessages(a, b),
);

/** See the file's header. */
export class StreamIdempotency implements SharedPart {
  /** For how long a record lasts. */
  readonly seconds: number;
  /** Of one producer. */
  readonly recordsMax: number;
  /** How many records were ever added, and how many calls of XADD found one. */
  addedCount: Uint64 = 0;
  duplicateCount: Uint64 = 0;
  #producers = new OrderedItems(producerKind);
  #byMessage = new OrderedItems(byMessage);
  #byArrival = new OrderedItems(byArrival);
  /** In the order in which they expire. */
  #records = new OrderedItems(byExpiry);
  #serial = 0;
  #dataBytes = idempotencyBytes;

  constructor(
    seconds: number = defaultStreamSettings.idempotencySeconds,
    recordsMax: number = defaultStreamSettings.idempotencyRecordsMax,
  ) {
    this.seconds = seconds;
    this.recordsMax = recordsMax;
  }

  /** With records that have expired and are not freed yet. */
  get producers(): ReadonlyItems<Named, StreamProducer> {
    return this.#producers;
  }

  /** Expired ones included. */
  get recordCount(): number {
    return this.#records.size;
  }

  /** See `Collection.dataBytes`. */
  get dataBytes(): number {
    return this.#dataBytes;
  }

  /** Whether XADD would do the same on a stream without it. */
  get isDefault(): boolean {
    const { idempotencySeconds, idempotencyRecordsMax } = defaultStreamSettings;
    return (
      this.recordCount === 0 &&
      this.seconds === idempotencySeconds &&
      this.recordsMax === idempotencyRecordsMax
    );
  }

  /** Those of one producer, oldest first; none may come or go meanwhile. */
  *recordsOf(producer: string): Generator<IdempotencyRecord, void, void> {
    for (const record of this.#byArrival.from({ producer, serial: 0 })) {
      if (record.producer !== producer) return;
      yield record;
    }
  }

  /** The entry that a message became; undefined without a record, or when that has expired. */
  find(producer: string, messageId: string, nowMs: number): StreamId | undefined {
    const record = this.#byMessage.find({ producer, messageId });
    return record === undefined || this.#isExpired(record, nowMs) ? undefined : record;
  }

  /** Adds a record, in the place of one for the same message. The producer's oldest record is removed when it has too many. */
  add(name: string, messageId: string, { ms, seq }: StreamId): void {
    const replaced = this.#byMessage.find({ producer: name, messageId });
    if (replaced !== undefined) this.#delete(replaced);
    // All records share the producer's string.
    const { count, name: producer } = this.#countRecord(name, 1);
    const record: IdempotencyRecord = { ms, seq, producer, messageId, serial: ++this.#serial };
    this.#byMessage.add(record);
    this.#byArrival.add(record);
    this.#records.add(record);
    this.#dataBytes += idempotencyRecordBytes + messageId.length;
    this.addedCount = addToUint64(this.addedCount, 1);
    if (count > this.recordsMax) this.#delete(this.#byArrival.atOrAfter({ producer, serial: 0 })!);
  }

  /** Frees a bounded number of expired records, and returns how many. */
  freeExpired(nowMs: number): number {
    let freed = 0;
    for (; freed < freedPerCallMax; freed++) {
      const oldest = this.#records.first;
      if (oldest === undefined || !this.#isExpired(oldest, nowMs)) break;
      this.#delete(oldest);
    }
    return freed;
  }

  /** How many records have not expired, and how many producers have such records. O(expired records). */
  liveCounts(nowMs: number): { readonly producers: number; readonly records: number } {
    let producers = this.#producers.size;
    let records = this.#records.size;
    const expiredCounts = new Map<string, number>();
    for (const record of this.#records.from()) {
      if (!this.#isExpired(record, nowMs)) break;
      records--;
      const { producer } = record;
      const count = (expiredCounts.get(producer) ?? 0) + 1;
      if (count < this.#producers.find({ name: producer })!.count) expiredCounts.set(producer, count);
      else {
        expiredCounts.delete(producer);
        producers--;
      }
    }
    return { producers, records };
  }

  /** The same counters without any record. */
  emptied(seconds: number, recordsMax: number): StreamIdempotency {
    const emptied = new StreamIdempotency(seconds, recordsMax);
    emptied.addedCount = this.addedCount;
    emptied.duplicateCount = this.duplicateCount;
    return emptied;
  }

  fork(): StreamIdempotency {
    const fork = this.emptied(this.seconds, this.recordsMax);
    fork.#producers = this.#producers.fork();
    fork.#byMessage = this.#byMessage.fork();
    fork.#byArrival = this.#byArrival.fork();
    fork.#records = this.#records.fork();
    fork.#serial = this.#serial;
    fork.#dataBytes = this.#dataBytes;
    return fork;
  }

  free(): void {
    for (const part of [this.#producers, this.#byMessage, this.#byArrival, this.#records]) part.free();
  }

  #isExpired({ ms }: IdempotencyRecord, nowMs: number): boolean {
    return ms <= nowMs - this.seconds * 1000;
  }

  /** Adds the producer with its first record, and removes it with its last. */
  #countRecord(name: string, sign: 1 | -1): StreamProducer {
    const old = this.#producers.find({ name });
    const producer = { name: old?.name ?? name, count: (old?.count ?? 0) + sign };
    if (old !== undefined && producer.count > 0) return this.#producers.replace(old, () => producer);
    if (old === undefined) this.#producers.add(producer);
    else this.#producers.delete(old);
    this.#dataBytes += sign * (streamProducerBytes + name.length);
    return producer;
  }

  #delete(record: IdempotencyRecord): void {
    this.#byMessage.delete(record);
    this.#byArrival.delete(record);
    this.#records.delete(record);
    this.#dataBytes -= idempotencyRecordBytes + record.messageId.length;
    this.#countRecord(record.producer, -1);
  }
}

function compareMessages(a: Message, b: Message): number {
  return compareTexts(a.producer, b.producer) || compareTexts(a.messageId, b.messageId);
}

function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
