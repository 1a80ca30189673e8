// The values of one `KeyStore` on their way to the tier and back. Which of them go is decided in replacement.ts.
//
// A small value is stored whole. The pages of a large one move by themselves (page-cache.ts); when its key is not used either, the rest of
// it, its tables, are stored like a small value, with the numbers of the pages in them.

import { ByteRange } from "../../base/byte-range.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import type { Collection } from "../../values/collections/collection.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { attachValue, type Forkable, freeValue, pagesOf } from "../../values/pages/forkable.ts";
import { Page } from "../../values/pages/page.ts";
import { pagedBytesMin } from "../../values/pages/page-sizes.ts";
import { stringForms } from "../../values/string/record.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import { copiedBytesMax, stringOf, type StringValue } from "../../values/string/string-value.ts";
import { recordOf } from "../../values/table.ts";
import { dataBytesOf, overheadBytesOf, pagedBytesOf, type Value } from "../../values/value.ts";
import type { EncodedValue } from "../key-entry.ts";
import { type ColdValue, type ColdValues, isLost } from "../records/cold-records.ts";
import type { KeyStore } from "../table/key-store.ts";
import { dataOf } from "./page-cache.ts";
import type { Tier } from "./tier.ts";
import {
  decodeColdTables,
  decodeCollection,
  decodeTables,
  repeatItems,
  ValueEncoder,
} from "./value-codec.ts";
import { CorruptValueError, orCorrupt } from "../../base/corrupt-value.ts";

/** Of a larger value only pages leave memory: the node does nothing else while it encodes or decodes one. */
export const coldBytesMax = 8 * 1024 * 1024;

/** The tables of a value with more than this in pages leave memory only if it is scarce: each change would write all of them again. */
const keptTablesBytesMin = 256 * 1024;
/** About what the tables of a value with pages take, and the share of the pages' size that adds to that. */
const tablesBytesMin = 1000;
const tablesShare = 1 / 40;
/** Keys or pages between two pauses of a walk. */
const walkedPerStep = 64;

const encoder = new ValueEncoder();
const loadedText = new ByteRange();

/** From `Tier.keysOf`. */
export class TieredKeys implements ColdValues {
  readonly id: number;
  readonly tier: Tier;
  readonly keys: KeyStore;
  coldCount = 0;
  /** Keys with a higher sequence have not been offered to the replacement policy yet. */
  offeredSequence = 0;
  /** The value that is being loaded. */
  #loading: ColdValue | null = null;

  constructor(id: number, tier: Tier, keys: KeyStore) {
    this.id = id;
    this.tier = tier;
    this.keys = keys;
  }

  /** What moving the value would free, beside its pages; 0 if it is cold, or too small to be worth it. */
  movableBytesOf(row: number): number {
    const { records } = this.keys;
    const bytes = records.movableBytesOf(row, this.tier.coldBytesMin);
    const pagedBytes = pagedBytesOf(records.seenObjectOf(row) ?? 0);
    return pagedBytes === 0
      ? bytes
      : bytes - pagedBytes + tablesBytesMin + Math.floor(pagedBytes * tablesShare);
  }

  /** For a value with movable bytes: whether it has to stay in memory as it is now, apart from its pages. */
  mustStay(row: number): boolean {
    const { hashExpiries, records } = this.keys;
    const object = records.seenObjectOf(row);
    if (object === null) return false;
    if (object.pagedBytes > keptTablesBytesMin && !this.tier.isCrowded) return true;
    return (
      dataBytesOf(object) + overheadBytesOf(object) > coldBytesMax ||
      (hashExpiries.fieldsOf(row)?.size ?? 0) > 0
    );
  }

  /** Gives pages to a string that is too long to move whole, or that has been changed in place. True if it has. */
  splitText(row: number): boolean {
    const { records } = this.keys;
    if (!records.isText(row) || records.seenObjectOf(row) !== null) return false;
    const length = records.stringLengthOf(row);
    if (length < pagedBytesMin || (length <= coldBytesMax && !records.isRaw(row))) return false;
    records.setLoaded(row, new StringBuffer(records.seenValueOf(row) as string));
    records.measure();
    recordGarbage(length);
    return true;
  }

  /** Makes the value cold. `loadedFrom` is the page where it was if the key has not changed since, or else 0. False if the disk takes no more. */
  spill(row: number, loadedFrom: number): boolean {
    const cold = this.store(row, loadedFrom);
    if (cold !== null) this.keys.records.setCold(row, cold);
    return cold !== null;
  }

  /** As `spill`, but the key keeps its value, and the caller is the user of the result. */
  store(row: number, loadedFrom: number): ColdValue | null {
    const { records } = this.keys;
    const { store } = this.tier;
    if (loadedFrom === 0 && !store.canAppend) return null;
    const value = records.isText(row) ? records.seenObjectOf(row) : (records.seenValueOf(row) as Collection);
    const hasPages = value !== null && value.pagedBytes >= pagedBytesMin;
    if (hasPages && !store.canAppend) return null;
    const bytes = hasPages ? this.#encodeTables(value) : this.#encode(row, value);
    // A collection can change its encoding without a new version.
    const isStored = !hasPages && loadedFrom !== 0 && store.has(loadedFrom, bytes);
    if (!hasPages && !isStored && !store.canAppend) return null;
    if (isStored) store.retain(loadedFrom);
    const stored = isStored ? loadedFrom : store.add(bytes);
    if (hasPages) this.tier.tables.add(stored, bytes);
    const dataBytes = value === null ? bytes.length : dataBytesOf(value);
    const overheadBytes = value === null ? 0 : overheadBytesOf(value);
    const form = value === null ? stringForms.text : recordOf(value).snapshot.formOf(value);
    const freedBytes = hasPages ? bytes.length : dataBytes + overheadBytes;
    this.coldCount++;
    if (value !== null) recordGarbage(freedBytes);
    return { stored, dataBytes, overheadBytes, stamp: this.tier.stampAfter(freedBytes), form, hasPages };
  }

  /** One more key is about to have this value. */
  addUser(cold: ColdValue): void {
    this.coldCount++;
    this.tier.store.retain(cold.stored);
  }

  load(row: number): void {
    const cold = this.keys.records.cold.of(row)!;
    this.tier.countMiss();
    this.#put(row, cold, this.#read(row, cold.stored, false));
  }

  /** It has all its pages in memory, and shares none. */
  copyOf(row: number): Value {
    const cold = this.keys.records.cold.of(row)!;
    const bytes = this.#read(row, cold.stored, true);
    recordGarbage(cold.dataBytes + cold.overheadBytes);
    if (!cold.hasPages)
      return cold.form === stringForms.text ? bytes.latin1Slice() : decodeCollection(cold.form, bytes);
    return decodeTables(cold.form, Buffer.from(bytes), (page) => {
      return new Page(dataOf(page, this.#read(row, page.stored, true)), page.form, page.length, page.count);
    });
  }

  /** Null unless the value is a cold collection without pages. */
  encodedOf(row: number): EncodedValue | null {
    const cold = this.keys.records.cold.of(row);
    if (cold === null || cold.form === stringForms.text || cold.hasPages) return null;
    const bytes = Buffer.from(this.#read(row, cold.stored, true));
    return { form: cold.form, write: (writer) => repeatItems(bytes, writer) };
  }

  /** A string that is read once stays cold. */
  writeString(row: number, output: TextOutput, isSeenOnly: boolean): void {
    const { keys, tier } = this;
    const cold = keys.records.cold.of(row)!;
    if (cold.hasPages)
      return output.bulk(
        stringOf((isSeenOnly ? this.copyOf(row) : keys.records.valueOf(row)) as StringValue),
      );
    const bytes = this.#read(row, cold.stored, isSeenOnly);
    output.bulkSlice(bytes, 0, bytes.length);
    if (isSeenOnly) return;
    tier.countMiss();
    if (tier.hasRoomFor(bytes.length) || tier.isRecent(cold.stamp)) this.#put(row, cold, bytes);
    else keys.records.cold.setStamp(row, tier.stampAfter(bytes.length));
  }

  dropped(cold: ColdValue): void {
    this.coldCount--;
    // `#put` releases it in the end.
    if (this.#loading !== null) return;
    if (cold.hasPages) this.tier.tables.releaseLater(cold.stored);
    else this.tier.store.release(cold.stored);
  }

  rewritten(row: number): void {
    if (this.keys.rows.sequenceOf(row) <= this.offeredSequence) this.tier.offer(this, row, this.#loading);
  }

  attach(value: Forkable): void {
    attachValue(value, this.tier.pages);
  }

  /** Brings all intact values back into memory, with pauses in which the keys may change. */
  *loadAll(): Generator<void, void, void> {
    const { order, records, rows } = this.keys;
    for (let sequence = 0; this.tier.has(this); yield) {
      const next = order.ascendingAfter(sequence).take(walkedPerStep).toArray();
      if (next.length === 0) return;
      for (const row of next) {
        sequence = rows.sequenceOf(row);
        const cold = records.cold.of(row);
        if (cold !== null && !isLost(cold))
          orCorrupt(() => this.#put(row, cold, this.#read(row, cold.stored, true)));
        const object = records.seenObjectOf(row);
        if (object === null || !pagesOf(object).some(({ stored }) => stored !== 0)) continue;
        yield* this.#loadPages(object.fork());
        break;
      }
    }
  }

  *#loadPages(fork: Forkable): Generator<void, void, void> {
    try {
      let count = 0;
      for (const page of pagesOf(fork)) {
        if (orCorrupt(() => page.read()) instanceof CorruptValueError) continue;
        if (page.stored !== 0) this.tier.pages.forgetStored(page);
        if (++count % walkedPerStep === 0) yield;
      }
    } finally {
      freeValue(fork);
    }
  }

  #encode(row: number, value: Collection | StringBuffer | null): Buffer {
    if (value !== null && !(value instanceof StringBuffer)) return encoder.encodeCollection(value);
    return encoder.encodeString((output) => this.keys.records.writeString(row, output, true));
  }

  /** Stores the pages of `value`. */
  #encodeTables(value: Forkable): Buffer {
    this.attach(value);
    return encoder.encodeTables(value, (page) => this.tier.pages.store(page));
  }

  /** As `TierStore.read`, for a page of the key in `row`, which the error names. */
  #read(row: number, stored: number, isScan: boolean): Buffer {
    try {
      return this.tier.store.read(stored, isScan);
    } catch (error) {
      throw error instanceof CorruptValueError ? error.of(this.keys.records.nameOf(row)) : error;
    }
  }

  #put(row: number, cold: ColdValue, bytes: Buffer): void {
    const { records } = this.keys;
    this.#loading = cold;
    if (cold.hasPages) this.#putTables(row, cold, Buffer.from(bytes));
    else if (cold.form !== stringForms.text) records.setLoaded(row, decodeCollection(cold.form, bytes));
    else if (bytes.length > copiedBytesMax) records.setLoaded(row, bytes.latin1Slice());
    else records.setLoaded(row, loadedText.set(bytes, 0, bytes.length));
    loadedText.clear();
    this.#loading = null;
    if (!cold.hasPages) this.tier.store.release(cold.stored);
  }

  #putTables(row: number, cold: ColdValue, bytes: Buffer): void {
    this.keys.records.setLoaded(row, decodeColdTables(cold.form, bytes, this.tier.pages));
    this.tier.tables.release(cold.stored, bytes);
  }
}
