// What a stream remembers for XADD with IDMP or IDMPAUTO: for each producer, its latest messages and the entries that they became.
//
// A record expires when the time in its entry's ID is `seconds` old. From then on no command sees it. Its memory is freed by the following
// calls of XADD on the stream, each of which frees more records than it can add.

import { addToUint64, type Uint64 } from "../../base/numbers/uint64.ts";
import { idempotencyBytes, idempotencyRecordBytes, streamProducerBytes } from "../collections/data-size.ts";
import { OrderedItems, type ReadonlyItems } from "./ordered-items.ts";
import { compareNames, type Named } from "./stream-group.ts";
import { compareIds, type StreamId } from "./stream-id.ts";
import { defaultStreamSettings } from "./stream-settings.ts";

const freedPerCallMax = 100;

export interface StreamProducer extends Named {
  /** By message ID, oldest first; never empty. */
  readonly records: Map<string, IdempotencyRecord>;
}

/** Has the ID of the entry. */
export interface IdempotencyRecord extends StreamId {
  readonly producer: StreamProducer;
  readonly messageId: string;
}

export class StreamIdempotency {
  /** For how long a record lasts. */
  readonly seconds: number;
  /** Of one producer. */
  readonly recordsMax: number;
  /** How many records were ever added, and how many calls of XADD found one. */
  addedCount: Uint64 = 0;
  duplicateCount: Uint64 = 0;
  readonly #producers = new OrderedItems<Named, StreamProducer>(compareNames);
  /** In the order in which they expire. */
  readonly #records = new OrderedItems<IdempotencyRecord, IdempotencyRecord>(compareRecords);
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

  /** The entry that a message became; undefined without a record, or when that has expired. */
  find(producerName: string, messageId: string, nowMs: number): StreamId | undefined {
    const record = this.#producers.find({ name: producerName })?.records.get(messageId);
    return record === undefined || this.#isExpired(record, nowMs) ? undefined : record;
  }

  /** Adds a record, in the place of one for the same message. The producer's oldest record is removed when it has too many. */
  add(producerName: string, messageId: string, { ms, seq }: StreamId): void {
    const replaced = this.#producers.find({ name: producerName })?.records.get(messageId);
    if (replaced !== undefined) this.#delete(replaced);
    const producer = this.#producers.find({ name: producerName }) ?? this.#addProducer(producerName);
    const record: IdempotencyRecord = { ms, seq, producer, messageId };
    producer.records.set(messageId, record);
    this.#records.add(record);
    this.#dataBytes += idempotencyRecordBytes + messageId.length;
    this.addedCount = addToUint64(this.addedCount, 1);
    if (producer.records.size > this.recordsMax) this.#delete(producer.records.values().next().value!);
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
    const expiredCounts = new Map<StreamProducer, number>();
    for (const record of this.#records.from()) {
      if (!this.#isExpired(record, nowMs)) break;
      records--;
      const { producer } = record;
      const count = (expiredCounts.get(producer) ?? 0) + 1;
      if (count < producer.records.size) expiredCounts.set(producer, count);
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

  copy(): StreamIdempotency {
    const copy = this.emptied(this.seconds, this.recordsMax);
    for (const { name, records } of this.#producers.from())
      for (const record of records.values()) copy.add(name, record.messageId, record);
    copy.addedCount = this.addedCount;
    return copy;
  }

  #isExpired({ ms }: IdempotencyRecord, nowMs: number): boolean {
    return ms <= nowMs - this.seconds * 1000;
  }

  #addProducer(name: string): StreamProducer {
    const producer: StreamProducer = { name, records: new Map() };
    this.#producers.add(producer);
    this.#dataBytes += streamProducerBytes + name.length;
    return producer;
  }

  #delete(record: IdempotencyRecord): void {
    const { producer, messageId } = record;
    this.#records.delete(record);
    producer.records.delete(messageId);
    this.#dataBytes -= idempotencyRecordBytes + messageId.length;
    if (producer.records.size > 0) return;
    this.#producers.delete(producer);
    this.#dataBytes -= streamProducerBytes + producer.name.length;
  }
}

function compareRecords(a: IdempotencyRecord, b: IdempotencyRecord): number {
  const order = compareIds(a, b) || compareNames(a.producer, b.producer);
  if (order !== 0 || a.messageId === b.messageId) return order;
  return a.messageId < b.messageId ? -1 : 1;
}
