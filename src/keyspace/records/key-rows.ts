// What a database keeps about each key beside its name and value: a row of 32 bytes. Its number stays while commands run, whereas the record
// with name and value changes its place when it grows; the number of its row stays the same.
//
//   0 version: 8   8 sequence: 8   16 last access: 8   24 record: 4   28 place among the deadlines + 1, or 0 for none: 31 bits; queued: 1
//
// Rows lie in blocks, and a number is a reference into them. Row 0 and the record at reference 0 are never used.

import { Blocks, placeBits, placeMask, type Residents } from "./blocks.ts";

const bytesPerRow = 32;

/** Of what is known of a row in doubles, and in words of 32 bits. */
const versionAt = 0;
const sequenceAt = 1;
const accessedAt = 2;
const recordAt = 6;
const placeAt = 7;
const queuedFlag = 1 << 31;

export class KeyRows {
  readonly #blocks = new Blocks();

  /** What the rows take. */
  get totalBytes(): number {
    return this.#blocks.totalBytes;
  }

  /** See `Blocks.isScarce`. */
  get isScarce(): boolean {
    return this.#blocks.isScarce;
  }

  /** See `Blocks.isFull`. */
  get isFull(): boolean {
    return this.#blocks.isFull;
  }

  /** Whether `row`, which a key with `sequence` had once, is still its own. */
  isOf(row: number, sequence: number): boolean {
    if (this.#blocks.doubles[row >>> placeBits] === undefined) return false;
    return this.recordOf(row) !== 0 && this.sequenceOf(row) === sequence;
  }

  /** A row for a new key, without a record. */
  add(version: number, sequence: number, accessedMs: number): number {
    const row = this.#blocks.allocate(bytesPerRow);
    const doubles = this.#blocks.doubles[row >>> placeBits]!;
    const at = (row & placeMask) << 1;
    doubles[at + versionAt] = version;
    doubles[at + sequenceAt] = sequence;
    doubles[at + accessedAt] = accessedMs;
    this.setRecord(row, 0);
    this.#blocks.words[row >>> placeBits]![((row & placeMask) << 2) + placeAt] = 0;
    return row;
  }

  /** Its record is freed already, and it has no deadline. A later lookup of its record finds the unused record 0. */
  delete(row: number): void {
    this.setRecord(row, 0);
    this.#blocks.free(row);
  }

  versionOf(row: number): number {
    return this.#blocks.doubles[row >>> placeBits]![((row & placeMask) << 1) + versionAt]!;
  }

  setVersion(row: number, version: number): void {
    this.#blocks.doubles[row >>> placeBits]![((row & placeMask) << 1) + versionAt] = version;
  }

  sequenceOf(row: number): number {
    return this.#blocks.doubles[row >>> placeBits]![((row & placeMask) << 1) + sequenceAt]!;
  }

  accessedMsOf(row: number): number {
    return this.#blocks.doubles[row >>> placeBits]![((row & placeMask) << 1) + accessedAt]!;
  }

  setAccessedMs(row: number, accessedMs: number): void {
    this.#blocks.doubles[row >>> placeBits]![((row & placeMask) << 1) + accessedAt] = accessedMs;
  }

  /** A reference into the blocks of records. */
  recordOf(row: number): number {
    return this.#blocks.words[row >>> placeBits]![((row & placeMask) << 2) + recordAt]!;
  }

  setRecord(row: number, record: number): void {
    this.#blocks.words[row >>> placeBits]![((row & placeMask) << 2) + recordAt] = record;
  }

  /** Place among the deadlines; -1 for a key without one. */
  placeOf(row: number): number {
    return (this.#blocks.words[row >>> placeBits]![((row & placeMask) << 2) + placeAt]! & ~queuedFlag) - 1;
  }

  setPlace(row: number, place: number): void {
    const words = this.#blocks.words[row >>> placeBits]!;
    const at = ((row & placeMask) << 2) + placeAt;
    words[at] = (words[at]! & queuedFlag) | (place + 1);
  }

  /** Whether the key is in a queue of the tier (tier/replacement.ts). */
  isQueued(row: number): boolean {
    return this.#blocks.words[row >>> placeBits]![((row & placeMask) << 2) + placeAt]! < 0;
  }

  setQueued(row: number, isQueued: boolean): void {
    const words = this.#blocks.words[row >>> placeBits]!;
    const at = ((row & placeMask) << 2) + placeAt;
    words[at] = isQueued ? words[at]! | queuedFlag : words[at]! & ~queuedFlag;
  }

  /** Continues to compact the rows: see `Blocks.defragment`. `move` is called after each row has got another number. */
  defragment(countMax: number, move: (from: number, to: number) => void): boolean {
    const residents: Residents = {
      isUsed: (row) => this.recordOf(row) !== 0,
      move: (from) => {
        const to = this.add(this.versionOf(from), this.sequenceOf(from), this.accessedMsOf(from));
        this.setRecord(to, this.recordOf(from));
        this.setPlace(to, this.placeOf(from));
        this.setQueued(to, this.isQueued(from));
        move(from, to);
        this.delete(from);
      },
    };
    return this.#blocks.defragment(countMax, residents);
  }

  /** See `Blocks.discard`. */
  discard(countMax: number): boolean {
    return this.#blocks.discard(countMax);
  }
}
