// Rows by a hash of their keys. A command on one of many keys waits for memory most of its time, so a look-up touches as few places as it can:
//
//   directory   [ A, A, B, C ]                        by the highest bits of the hash; a segment may stand in several places
//   segment     [ 0 _ | 7f3a… 12 | 0 _ | 03bc… 7 ]    hash and row, side by side; hash 0 = free; open addressing by the lowest bits, step 1
//
// A Map would stop the node for up to 60 ms when it grows past half a million keys, as it moves all at once; here a full segment
// splits in two (extendible hashing, Fagin et al. 1979), and two that have become sparse join.

import type { ByteString } from "../../base/byte-range.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import type { KeyRecords } from "../records/key-records.ts";

const firstSlots = 8;
/** A segment of this size splits, which takes some 50 us. */
const segmentSlotsMax = 8192;
/** What was in a segment that splits, kept here so that nothing is left behind but one more segment. */
const splitSlots = new Int32Array(segmentSlotsMax * 2);
/** A segment shrinks when it holds less than one row in so many slots. */
const sparseness = 4;

/** One hash table among those of the directory. At most two thirds of the slots are in use. */
class Segment {
  /** Two words a slot. */
  readonly slots: Int32Array;
  used = 0;
  /** How many of the highest bits of the hash all rows in it share. */
  depth: number;

  constructor(slotCount: number, depth: number) {
    this.slots = new Int32Array(slotCount * 2);
    this.depth = depth;
  }

  /** Puts `row` into the first free slot for `hash`; there is one. */
  add(hash: number, row: number): void {
    const { slots } = this;
    const mask = slots.length - 1;
    let at = (hash << 1) & mask;
    while (slots[at] !== 0) at = (at + 2) & mask;
    slots[at] = hash;
    slots[at + 1] = row;
    this.used++;
  }

  /** Takes all rows of `other`, which is of no use afterwards. */
  takeOver({ slots }: Segment): void {
    for (let at = 0; at < slots.length; at += 2) if (slots[at] !== 0) this.add(slots[at]!, slots[at + 1]!);
    freeBytes(slots);
  }
}

/** A hash is any 32 bits but 0. */
export class RowTable {
  readonly #records: KeyRecords;
  /** The directory has at most 2^this places. */
  readonly #depthMax: number;
  #directory: Segment[] = [new Segment(firstSlots, 0)];
  /** The directory has 2^this places. */
  #depth = 0;
  #size = 0;

  /** `records` know the names of the rows. */
  constructor(records: KeyRecords, depthMax: number) {
    this.#records = records;
    this.#depthMax = depthMax;
  }

  get size(): number {
    return this.#size;
  }

  /** The row of `key`; 0 when there is none. */
  find(key: ByteString, hash: number): number {
    const { slots } = this.#segmentOf(hash);
    const mask = slots.length - 1;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      const found = slots[at]!;
      if (found === 0) return 0;
      if (found === hash && this.#records.isNamed(slots[at + 1]!, key)) return slots[at + 1]!;
    }
  }

  /** Reads the slot at which a search for `hash` begins. No branch depends on it, so the processor can wait for many at once. */
  touch(hash: number): number {
    const { slots } = this.#segmentOf(hash);
    return slots[(hash << 1) & (slots.length - 1)]!;
  }

  /** The first row with this hash; 0 when there is none. */
  firstOf(hash: number): number {
    const { slots } = this.#segmentOf(hash);
    const mask = slots.length - 1;
    let at = (hash << 1) & mask;
    while (slots[at] !== 0 && slots[at] !== hash) at = (at + 2) & mask;
    return slots[at] === 0 ? 0 : slots[at + 1]!;
  }

  /** Adds a row. False when its segment would have to split, and the directory must not grow any more: it grows itself then. */
  add(hash: number, row: number): boolean {
    const segment = this.#segmentOf(hash);
    segment.add(hash, row);
    this.#size++;
    if (segment.used * 3 <= segment.slots.length) return true;
    const slotCount = segment.slots.length / 2;
    const mustGrow = slotCount >= segmentSlotsMax && segment.depth === this.#depthMax;
    if (slotCount < segmentSlotsMax || mustGrow) this.#resize(segment, hash, slotCount * 2);
    else this.#split(segment, hash);
    return !mustGrow;
  }

  /** Takes out a row that is inside. */
  delete(hash: number, row: number): void {
    const segment = this.#segmentOf(hash);
    const { slots } = segment;
    const mask = slots.length - 1;
    let hole = placeOf(slots, hash, row);
    // Those behind it move up, so that no search ends too early.
    for (let at = (hole + 2) & mask; slots[at] !== 0; at = (at + 2) & mask) {
      const home = (slots[at]! << 1) & mask;
      if (((at - home) & mask) < ((at - hole) & mask)) continue;
      slots[hole] = slots[at]!;
      slots[hole + 1] = slots[at + 1]!;
      hole = at;
    }
    slots[hole] = 0;
    segment.used--;
    this.#size--;
    if (segment.used * sparseness * 2 < slots.length) this.#shrink(segment, hash);
  }

  /** Row `from`, which is inside, has another number. */
  renumber(hash: number, from: number, to: number): void {
    const { slots } = this.#segmentOf(hash);
    slots[placeOf(slots, hash, from) + 1] = to;
  }

  /** The rows whose hash has `first` to `last`, both included, for its highest `bits`. */
  between(first: number, last: number, bits: number): number[] {
    const rows: number[] = [];
    const shift = 32 - bits;
    const end = this.#placeOf(((last + 1) << shift) - 1);
    let segment: Segment | null = null;
    for (let place = this.#placeOf(first << shift); place <= end; place++) {
      if (this.#directory[place] === segment) continue;
      segment = this.#directory[place]!;
      const { slots } = segment;
      for (let at = 0; at < slots.length; at += 2) {
        if (slots[at] === 0) continue;
        const prefix = slots[at]! >>> shift;
        if (prefix >= first && prefix <= last) rows.push(slots[at + 1]!);
      }
    }
    return rows;
  }

  /** Adds to `counts`, by the `bits` highest bits of their hashes, the rows that `between` would return. */
  countBetween(first: number, last: number, bits: number, counts: Float64Array): void {
    const shift = 32 - bits;
    const places = this.#directory.slice(
      this.#placeOf(first << shift),
      this.#placeOf(((last + 1) << shift) - 1) + 1,
    );
    for (const { slots } of new Set(places)) {
      for (let at = 0; at < slots.length; at += 2) {
        const prefix = slots[at]! >>> shift;
        if (slots[at] !== 0 && prefix >= first && prefix <= last) counts[prefix]!++;
      }
    }
  }

  /** All rows, as long as the table does not change. */
  *rows(): Generator<number, void, undefined> {
    for (const { slots } of new Set(this.#directory))
      for (let at = 0; at < slots.length; at += 2) if (slots[at] !== 0) yield slots[at + 1]!;
  }

  /** Frees up to `countMax` places of the directory; false when there are no more. The table cannot be used afterwards. */
  discard(countMax: number): boolean {
    const directory = this.#directory;
    for (let left = countMax; left > 0; left--) {
      const segment = directory.pop();
      if (segment === undefined) return false;
      if (segment !== directory[directory.length - 1]) freeBytes(segment.slots);
    }
    return true;
  }

  #segmentOf(hash: number): Segment {
    return this.#directory[this.#placeOf(hash)]!;
  }

  /** In the directory. */
  #placeOf(hash: number): number {
    // Shifting by 32 is shifting by 0, hence the two steps.
    return (hash >>> 1) >>> (31 - this.#depth);
  }

  #resize(segment: Segment, hash: number, slotCount: number): void {
    const other = new Segment(slotCount, segment.depth);
    other.takeOver(segment);
    this.#enter(other, hash);
  }

  /** Moves the rows whose next bit is set into a segment of their own. */
  #split(segment: Segment, hash: number): void {
    if (segment.depth === this.#depth) {
      this.#directory = this.#directory.flatMap((each) => [each, each]);
      this.#depth++;
    }
    const bit = 31 - segment.depth;
    splitSlots.set(segment.slots);
    segment.slots.fill(0);
    segment.used = 0;
    segment.depth++;
    const upper = new Segment(segmentSlotsMax, segment.depth);
    for (let at = 0; at < splitSlots.length; at += 2) {
      const each = splitSlots[at]!;
      if (each !== 0) (((each >>> bit) & 1) === 0 ? segment : upper).add(each, splitSlots[at + 1]!);
    }
    this.#enter(upper, hash | (1 << bit));
  }

  /** Joins a segment with its other half, or makes it smaller if that is not to be had. */
  #shrink(segment: Segment, hash: number): void {
    const { depth, used } = segment;
    const other = depth === 0 ? segment : this.#segmentOf(hash ^ (1 << (32 - depth)));
    if (other !== segment && other.depth === depth) {
      const slotCount = slotsFor(used + other.used);
      if (slotCount <= segmentSlotsMax) {
        const both = new Segment(slotCount, depth - 1);
        both.takeOver(segment);
        both.takeOver(other);
        return this.#enter(both, hash);
      }
    }
    if (slotsFor(used) < segment.slots.length / 2) this.#resize(segment, hash, slotsFor(used));
  }

  /** Puts a segment into all places of the directory for hashes that begin like `hash`. */
  #enter(segment: Segment, hash: number): void {
    const places = 1 << (this.#depth - segment.depth);
    const from = this.#placeOf(hash) & -places;
    this.#directory.fill(segment, from, from + places);
  }
}

/** Where `row` stands, which is inside. */
function placeOf(slots: Int32Array, hash: number, row: number): number {
  const mask = slots.length - 1;
  let at = (hash << 1) & mask;
  while (slots[at + 1] !== row || slots[at] !== hash) at = (at + 2) & mask;
  return at;
}

/** So many that half of them would be in use at most. */
function slotsFor(rowCount: number): number {
  let slotCount = firstSlots;
  while (slotCount < rowCount * 2) slotCount *= 2;
  return slotCount;
}
