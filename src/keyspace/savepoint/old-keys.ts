// The keys that a savepoint keeps, as they were before their first change. Nothing looks them up, so they are only a list:
//
//   0 version: 8   8 sequence: 8   16 expiry time: 8   24 store: 4   28 record: 4   32 a copy of the record, unless the record itself is kept
//
// A key that is removed leaves its record where it is, so deleting keys takes little memory. A value outside its record is held beside the
// list: a string as it is, a collection by a fork. With a tier whose memory is used up, values go to disk instead.
// So that a kept record can be moved, it has twice the position of its item, plus 1, where other records have their row, which is even.

import { ByteRange } from "../../base/byte-range.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { collectSpares } from "../../values/pages/spare-data.ts";
import { forkOf, pagedBytesOf, type Value } from "../../values/value.ts";
import { KeyEntry } from "../key-entry.ts";
import { withoutLeaving } from "../left-behind.ts";
import { placeBits, placeMask, type Residents } from "../records/blocks.ts";
import { type ColdValue, isLost } from "../records/cold-records.ts";
import type { OpenCollections } from "../records/open-collections.ts";
import { isApart, kindMask, nameMask, nameShift, rawFlag } from "../records/record-layout.ts";
import { hasOwnValue, headIn, lengthOfRecord, nameIn, valueIn } from "../records/saved-record.ts";
import type { KeyStore } from "../table/key-store.ts";

const chunkBytes = 32 * 1024;
const itemBytes = 32;
/** The position of an item counts units of 8 bytes. */
const chunkUnits = chunkBytes / 8;
/** Places for records that one step of `defragment` looks at. */
const placesAtOnce = 1000;
/** Set in the number of the store if the key has an entry in `#held`. */
const heldFlag = 1 << 30;
/** So many bytes of values stay in memory whatever the budget of a tier is. */
const hotBytesMin = 1024 * 1024;
/**
 * A longer list has its copies among the records. A record that changes its size leaves a free place there, which the next copy takes.
 * Otherwise such a key would take its memory three times.
 */
const copyingChunksMax = 32;
/** The objects that restoring a key makes, beside its name and value. */
const restoreGarbageBytes = 256;
/** A loop copies so many words sooner than `Buffer.copy` does. */
const loopWordsMax = 24;

/** A value that is not in the record, and a name that is not. */
type Held = Value | ByteRange | ColdValue;

class Chunk {
  readonly bytes = Buffer.allocUnsafeSlow(chunkBytes);
  readonly words = new Int32Array(this.bytes.buffer);
  readonly doubles = new Float64Array(this.bytes.buffer);
  length = 0;
}

/** One item of the list. The object is reused. */
interface Item {
  keys: KeyStore;
  chunk: Chunk;
  at: number;
  /** 0 if the list has a copy. */
  record: number;
  /** Where the record or its copy is. */
  bytes: Buffer;
  from: number;
  held: Held | null;
}

/** One for each keyspace, and empty between two savepoints. */
export class OldKeys {
  readonly #open: OpenCollections;
  readonly #stores: (KeyStore | null)[] = [null];
  #storeCount = 0;
  readonly #chunks: Chunk[] = [new Chunk()];
  /** In the order of the list. */
  #held: Held[] = [];
  #longNames: string[] = [];
  #hotBytes = 0;
  /** The list is more than copies of records. */
  #needsFreeing = false;

  constructor(open: OpenCollections) {
    this.#open = open;
  }

  /** `isStale`: the record may lack changes of an open collection. `isRemoved`: the key is deleted next, without a change of its value. */
  add(keys: KeyStore, entry: KeyEntry, isStale: boolean, isRemoved: boolean): void {
    const { records, rows } = keys;
    const { row } = entry;
    const head = records.blocks.wordOf(rows.recordOf(row), 1);
    const stored = keys.tiered === null ? null : this.#coldCopyOf(keys, entry);
    const held = stored ?? (hasOwnValue(head) && !isStale ? null : heldValueOf(keys, entry, isRemoved));
    // Opening a packed collection may have changed the record.
    const record = rows.recordOf(row);
    const keepsRecord = isRemoved && stored === null;
    const isLong = this.#chunks.length > copyingChunksMax;
    const kept = keepsRecord ? record : isLong ? records.blocks.duplicate(record) : 0;
    const wordCount = kept !== 0 ? 0 : (lengthOfRecord(head) + 3) >>> 2;
    const chunk = this.#chunkFor(itemBytes + 4 * wordCount);
    const at = chunk.length;
    chunk.doubles[at >>> 3] = rows.versionOf(row);
    chunk.doubles[(at >>> 3) + 1] = rows.sequenceOf(row);
    chunk.doubles[(at >>> 3) + 2] = keys.hasExpiry(row) ? keys.deadlines.deadlineOf(row) : 0;
    chunk.words[(at >>> 2) + 6] = this.#numberOf(keys) | (held === null ? 0 : heldFlag);
    chunk.words[(at >>> 2) + 7] = kept;
    if (keepsRecord) records.keptRow = row;
    if (kept === 0) copyRecord(keys, record, chunk, wordCount);
    else
      records.blocks.words[kept >>> placeBits]![(kept & placeMask) << 2] =
        2 * ((this.#chunks.length - 1) * chunkUnits + (at >>> 3)) + 1;
    chunk.length = (at + itemBytes + 4 * wordCount + 7) & ~7;
    if (held !== null) this.#held.push(held);
    if (hasLongName(head)) this.#longNames.push(entry.key);
    this.#needsFreeing ||= kept !== 0 || held !== null;
  }

  /** As `KeyRecords.defragment`, for a store with kept records. To be called between commands. */
  defragment({ records: { blocks }, rows }: KeyStore, placeCount: number): void {
    const residents: Residents = {
      isUsed: (record) => (blocks.wordOf(record, 1) & kindMask) !== 0,
      move: (record) => {
        const owner = blocks.wordOf(record, 0);
        const moved = blocks.move(record);
        if ((owner & 1) === 0) return rows.setRecord(owner, moved);
        const position = owner >>> 1;
        this.#chunks[Math.floor(position / chunkUnits)]!.words[2 * (position % chunkUnits) + 7] = moved;
      },
    };
    for (let left = placeCount; left > 0 && blocks.defragment(placesAtOnce, residents);) left -= placesAtOnce;
  }

  /** Puts each key in the place of what has its name now. A key that was removed gets `accessedMs`. `clear` has to follow. */
  restore(accessedMs: number): void {
    let nameCount = 0;
    this.#forEach((item) => {
      const { at, bytes, chunk, from, held, keys } = item;
      const head = headIn(bytes, from);
      const key = hasLongName(head) ? this.#longNames[nameCount++]! : nameIn(bytes, from);
      const changedRow = keys.table.rowOf(key);
      const usedMs = changedRow === 0 ? accessedMs : keys.rows.accessedMsOf(changedRow);
      if (changedRow !== 0 && isPaged(held)) withoutLeaving(() => keys.remove(changedRow));
      else if (changedRow !== 0) keys.remove(changedRow);
      const version = chunk.doubles[at >>> 3]!;
      const row = keys.rows.add(version, chunk.doubles[(at >>> 3) + 1]!, usedMs);
      place(keys, row, key, held ?? valueIn(bytes, from));
      keys.records.setRaw(row, (head & rawFlag) !== 0);
      const expireAtMs = chunk.doubles[(at >>> 3) + 2]!;
      if (expireAtMs !== 0) keys.deadlines.push(row, expireAtMs);
      recordGarbage(restoreGarbageBytes + lengthOfRecord(head));
      // At once, or the keys would take their memory twice.
      this.#free(item);
    });
    this.#needsFreeing = false;
  }

  /** Frees all that it keeps. To be called between commands. */
  clear(): void {
    if (this.#needsFreeing) this.#forEach(this.#free);
    if (this.#held.length > 0) {
      collectSpares(this.#freeDropped);
      this.#held = [];
    }
    if (this.#longNames.length > 0) this.#longNames = [];
    while (this.#chunks.length > 1) freeBytes(this.#chunks.pop()!.bytes);
    while (this.#storeCount > 0) this.#stores[--this.#storeCount] = null;
    this.#chunks[0]!.length = this.#hotBytes = 0;
    this.#needsFreeing = false;
  }

  readonly #free = ({ held, keys, record }: Item): void => {
    if (record !== 0) keys.records.blocks.free(record);
    if (held === null || typeof held !== "object") return;
    if (held instanceof ByteRange) keys.records.packedTexts.giveBack(held);
    else if (!isCold(held)) this.#open.drop(held);
    else if (!isLost(held)) keys.tiered!.dropped(held);
  };

  readonly #freeDropped = (): void => this.#open.freeDropped();

  /** Null unless the value has to leave the memory. */
  #coldCopyOf({ records, tiered }: KeyStore, { row }: KeyEntry): ColdValue | null {
    if (pagedBytesOf(records.seenObjectOf(row) ?? 0) > 0) return null;
    const bytes = tiered!.movableBytesOf(row);
    const fits = this.#hotBytes + bytes < hotBytesMin || tiered!.tier.hasRoomFor(this.#hotBytes + bytes);
    const cold = bytes === 0 || fits || tiered!.mustStay(row) ? null : tiered!.store(row, 0);
    if (cold === null) this.#hotBytes += bytes;
    return cold;
  }

  #chunkFor(bytes: number): Chunk {
    const chunks = this.#chunks;
    if (chunks[chunks.length - 1]!.length + bytes > chunkBytes) chunks.push(new Chunk());
    return chunks[chunks.length - 1]!;
  }

  #numberOf(keys: KeyStore): number {
    const stores = this.#stores;
    for (let at = 0; at < this.#storeCount; at++) if (stores[at] === keys) return at;
    stores[this.#storeCount] = keys;
    return this.#storeCount++;
  }

  #forEach(visit: (item: Item) => void): void {
    const item = {} as Item;
    let heldCount = 0;
    for (const chunk of this.#chunks)
      for (let at = 0; at < chunk.length;) {
        const number = chunk.words[(at >>> 2) + 6]!;
        const record = chunk.words[(at >>> 2) + 7]!;
        item.keys = this.#stores[number & ~heldFlag]!;
        item.chunk = chunk;
        item.at = at;
        item.record = record;
        item.bytes = record === 0 ? chunk.bytes : item.keys.records.blocks.bytes[record >>> placeBits]!;
        item.from = record === 0 ? at + itemBytes : (record & placeMask) << 4;
        item.held = (number & heldFlag) === 0 ? null : this.#held[heldCount++]!;
        at += itemBytes + (record === 0 ? (lengthOfRecord(headIn(item.bytes, item.from)) + 7) & ~7 : 0);
        visit(item);
      }
  }
}

/** The caller becomes a holder of the result. */
function heldValueOf({ records, tiered }: KeyStore, entry: KeyEntry, isRemoved: boolean): Held {
  const { cold, row } = entry;
  if (cold !== null) return (isLost(cold) || tiered!.addUser(cold), cold);
  const own = records.longTextOf(row, true) ?? (isRemoved ? records.seenObjectOf(row) : null);
  const held = own ?? forkOf(records.valueOf(row));
  if (typeof held === "object" && !(held instanceof ByteRange)) held.holders++;
  return held;
}

function copyRecord(
  { records: { blocks } }: KeyStore,
  record: number,
  chunk: Chunk,
  wordCount: number,
): void {
  const from = (record & placeMask) << 2;
  const to = (chunk.length + itemBytes) >>> 2;
  if (wordCount > loopWordsMax)
    return void blocks.bytes[record >>> placeBits]!.copy(
      chunk.bytes,
      4 * to,
      4 * from,
      4 * (from + wordCount),
    );
  const words = blocks.words[record >>> placeBits]!;
  for (let at = 0; at < wordCount; at++) chunk.words[to + at] = words[from + at]!;
}

/** Gives a row with an old sequence its name and value. */
function place(keys: KeyStore, row: number, key: string, value: Held): void {
  const { records } = keys;
  if (!isCold(value)) records.create(row, key, value, true);
  else {
    if (!isLost(value)) keys.tiered!.addUser(value);
    records.createCold(row, key, value);
  }
  keys.table.add(key, row);
  keys.order.insert(row);
  keys.hashExpiries.update(new KeyEntry(keys, row, key));
  keys.labels.add(row);
  if (!isCold(value)) records.cold.values?.rewritten(row);
}

function isCold(held: Held): held is ColdValue {
  return typeof held === "object" && !(held instanceof ByteRange) && !("holders" in held);
}

function isPaged(held: Held | null): boolean {
  return held !== null && !(held instanceof ByteRange) && !isCold(held) && pagedBytesOf(held) > 0;
}

function hasLongName(head: number): boolean {
  return ((head >>> nameShift) & nameMask) === isApart;
}
