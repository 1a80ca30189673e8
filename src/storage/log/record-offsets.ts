// Where the records of one segment begin, in a little over one byte each. A witness keeps millions of small records for a data node that
// is away, and four bytes for each would be most of its memory.
//
// Records are grouped in runs. A run has the position and the offset of its first record, and each record has its size in units of 8 bytes.
// A record too large for one byte ends its run, so its size is never needed.

import { freeBytes } from "../../base/free-bytes.ts";

const unitBytes = 8;
const sizeUnitsMax = 255;
/** A lookup adds up so many sizes at most. */
const runLengthMax = 32;
const growthFactor = 1.25;

/** Positions count from 0. */
export class RecordOffsets {
  count = 0;

  #sizes = new Uint8Array(256);
  /** Position and offset of each run, in turn. */
  #runs = new Uint32Array(32);
  #runCount = 0;
  /** The run that was used last: most lookups are near the one before. */
  #run = 0;

  /** Adds the record at `offset`, which follows the last one. Its size is a multiple of 8. */
  push(offset: number, sizeBytes: number): void {
    const { count } = this;
    if (
      count === 0 ||
      this.#sizes[count - 1] === 0 ||
      count >= this.#runs[2 * this.#runCount - 2]! + runLengthMax
    )
      this.#beginRun(offset);
    if (count === this.#sizes.length) {
      const grown = new Uint8Array(Math.ceil(count * growthFactor));
      grown.set(this.#sizes);
      freeBytes(this.#sizes);
      this.#sizes = grown;
    }
    const units = sizeBytes / unitBytes;
    this.#sizes[this.count++] = units > sizeUnitsMax ? 0 : units;
  }

  /** The offset of the record at `position`, which is below `count`. O(log count), and O(1) near the last lookup. */
  at(position: number): number {
    const runs = this.#runs;
    if (!this.#isInRun(position, this.#run)) this.#run = this.#runOf(position);
    let units = 0;
    for (let at = runs[2 * this.#run]!; at < position; at++) units += this.#sizes[at]!;
    return runs[2 * this.#run + 1]! + units * unitBytes;
  }

  /** Keeps the first `count` records. */
  truncate(count: number): void {
    this.#runCount = count === 0 ? 0 : this.#runOf(count - 1) + 1;
    this.#run = 0;
    this.count = count;
  }

  #beginRun(offset: number): void {
    if (2 * this.#runCount === this.#runs.length) {
      const grown = new Uint32Array(2 * Math.ceil(this.#runCount * growthFactor));
      grown.set(this.#runs);
      freeBytes(this.#runs);
      this.#runs = grown;
    }
    this.#runs[2 * this.#runCount] = this.count;
    this.#runs[2 * this.#runCount++ + 1] = offset;
  }

  #isInRun(position: number, run: number): boolean {
    return (
      this.#runs[2 * run]! <= position && (run + 1 === this.#runCount || position < this.#runs[2 * run + 2]!)
    );
  }

  #runOf(position: number): number {
    let low = 0;
    for (let high = this.#runCount - 1; low < high;) {
      const middle = (low + high + 1) >>> 1;
      if (this.#runs[2 * middle]! <= position) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}
