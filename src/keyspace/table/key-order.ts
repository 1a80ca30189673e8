// The keys of a database in the order of their creation: the order of SCAN, RANDOMKEY and every ordered walk. Knows
// sequence numbers and nothing else of a key.
//
//   froms    1           9           20                 a lower bound of each chunk's sequences
//   ranks    0           4           7                  how many rows are in the chunks before
//   chunks   [ 1 2 4 5 ] [ 9 11 12 ] [ 20 21 22 … ]     rows, ascending by sequence
//
//   chunk, 2 kB in blocks (blocks.ts)    0 unused: 4   4 count of rows, never 0: 4   8 rows: 4 each
//
// A new key has the highest sequence and goes to the last chunk. A removal finds its chunk by binary search and its place
// there by the number of the row: comparing up to 510 that lie side by side takes less time than nine sequences read from
// rows anywhere in memory. A chunk that has shrunk joins a neighbour when both fit well into one, so chunks are
// nearly half full at worst, which bounds the memory.
//
// What can be observed depends on the keys alone and never on how they are spread over chunks: a node that has loaded
// them from a snapshot spreads them otherwise than one that saw them come and go, and both must draw the same key.

import { assert } from "../../base/assert.ts";
import type { Random } from "../../base/random.ts";
import { Blocks, placeBits, placeMask, type Residents } from "../records/blocks.ts";
import type { KeyRows } from "../records/key-rows.ts";

const chunkBytes = 2048;
/** In words of 32 bits. */
const lengthAt = 1;
const rowsAt = 2;
const chunkLengthMax = chunkBytes / 4 - rowsAt;
/** Less than a chunk holds, or a key that comes and goes would make one and end it each time. */
const joinedLengthMax = 448;
/** To move a chunk takes as long as to move so many records. */
const recordsPerChunk = 4;

export class KeyOrder {
  readonly #sequences: KeyRows;
  readonly #blocks = new Blocks();
  /** References into the blocks. */
  readonly #chunks: number[] = [];
  /** Above all sequences of the chunk before. */
  readonly #froms: number[] = [];
  /** Of the first chunks only: `random` adds what is missing, a removal cuts off what it has made wrong. */
  readonly #ranks: number[] = [];
  #size = 0;
  #removals = 0;

  constructor(rows: KeyRows) {
    this.#sequences = rows;
  }

  get size(): number {
    return this.#size;
  }

  /** What the chunks take. */
  get totalBytes(): number {
    return this.#blocks.totalBytes;
  }

  /** Counts the rows that were removed, inserted or renumbered. An iteration restarts when it changes. */
  get removals(): number {
    return this.#removals;
  }

  /** Adds `row`, whose sequence is above all others. O(1). */
  append(row: number): void {
    this.#size += 1;
    const chunks = this.#chunks;
    let length = chunks.length === 0 ? chunkLengthMax : this.#lengthOf(chunks.length - 1);
    if (length === chunkLengthMax) {
      chunks.push(this.#blocks.allocate(chunkBytes));
      this.#froms.push(this.#sequences.sequenceOf(row));
      length = 0;
    }
    const chunk = chunks[chunks.length - 1]!;
    const words = this.#wordsOf(chunk);
    words[startOf(chunk) + rowsAt + length] = row;
    words[startOf(chunk) + lengthAt] = length + 1;
  }

  /** Adds `row`, whose sequence no other has. O(log n). */
  insert(row: number): void {
    if (this.#size === 0) return this.append(row);
    const sequence = this.#sequences.sequenceOf(row);
    this.#froms[0] = Math.min(this.#froms[0]!, sequence);
    if (this.#lengthOf(this.#chunkOf(sequence)) === chunkLengthMax) this.#split(this.#chunkOf(sequence));
    const index = this.#chunkOf(sequence);
    const chunk = this.#chunks[index]!;
    const words = this.#wordsOf(chunk);
    const length = this.#lengthOf(index);
    const at = startOf(chunk) + rowsAt + this.#placeIn(index, sequence) + 1;
    words.copyWithin(at + 1, at, startOf(chunk) + rowsAt + length);
    words[at] = row;
    words[startOf(chunk) + lengthAt] = length + 1;
    this.#size += 1;
    this.#removals += 1;
    if (this.#ranks.length > index) this.#ranks.length = index;
  }

  /** Takes out `row`, which is inside. O(log n). */
  delete(row: number): void {
    const index = this.#chunkOf(this.#sequences.sequenceOf(row));
    const at = this.#wordOf(index, row);
    const chunk = this.#chunks[index]!;
    const words = this.#wordsOf(chunk);
    const length = this.#lengthOf(index);
    words.copyWithin(at, at + 1, startOf(chunk) + rowsAt + length);
    words[startOf(chunk) + lengthAt] = length - 1;
    this.#size -= 1;
    this.#removals += 1;
    if (this.#ranks.length > index) this.#ranks.length = index;
    if (length === 1) this.#drop(index);
    else this.#joinWithNext(index);
    this.#joinWithNext(index - 1);
  }

  /** Row `from`, which is inside, has another number. */
  renumber(from: number, to: number): void {
    const index = this.#chunkOf(this.#sequences.sequenceOf(from));
    const at = this.#wordOf(index, from);
    this.#wordsOf(this.#chunks[index]!)[at] = to;
    this.#removals += 1;
  }

  /**
   * A row drawn evenly; 0 when there is none. 0.1 us; after a removal the ranks behind it are recounted, which
   * takes 6 us with a million keys.
   */
  random(random: Random): number {
    if (this.#size === 0) return 0;
    this.#completeRanks();
    const rank = random.below(this.#size);
    const index = lastAtMost(this.#ranks, rank);
    return this.#rowAt(index, rank - this.#ranks[index]!);
  }

  /** All rows, oldest first. The order must not change meanwhile. */
  ascending(): Generator<number, void, undefined> {
    return this.ascendingAfter(0);
  }

  /** The row with this sequence; 0 when there is none. */
  rowOf(sequence: number): number {
    const index = this.#chunkOf(sequence);
    const place = index < 0 ? -1 : this.#placeIn(index, sequence);
    const row = place < 0 ? 0 : this.#rowAt(index, place);
    return row !== 0 && this.#sequences.sequenceOf(row) === sequence ? row : 0;
  }

  /** The rows with a sequence above `sequence`, oldest first, those appended meanwhile included; none may be taken out. */
  *ascendingAfter(sequence: number): Generator<number, void, undefined> {
    const first = Math.max(0, this.#chunkOf(sequence));
    for (let index = first; index < this.#chunks.length; index++) {
      // The chunk may grow meanwhile, or move.
      let place = index === first ? this.#placeIn(index, sequence) + 1 : 0;
      for (; place < this.#lengthOf(index); place++) yield this.#rowAt(index, place);
    }
  }

  /** The rows with a sequence of at most `sequence`, newest first. The order must not change meanwhile. */
  *descendingFrom(sequence: number): Generator<number, void, undefined> {
    const first = this.#chunkOf(sequence);
    for (let index = first; index >= 0; index--) {
      let place = index === first ? this.#placeIn(index, sequence) : this.#lengthOf(index) - 1;
      for (; place >= 0; place--) yield this.#rowAt(index, place);
    }
  }

  /** Goes on with giving back what is no longer needed, for as long as `countMax` records would take: see `Blocks.defragment`. */
  defragment(countMax: number): boolean {
    return this.#blocks.defragment(Math.ceil(countMax / recordsPerChunk), this.#residents);
  }

  /** See `Blocks.discard`. */
  discard(countMax: number): boolean {
    return this.#blocks.discard(countMax);
  }

  readonly #residents: Residents = {
    isUsed: (chunk) => this.#wordsOf(chunk)[startOf(chunk) + lengthAt] !== 0,
    move: (chunk) => {
      const firstRow = this.#wordsOf(chunk)[startOf(chunk) + rowsAt]!;
      this.#chunks[this.#chunkOf(this.#sequences.sequenceOf(firstRow))] = this.#blocks.move(chunk);
    },
  };

  #wordsOf(chunk: number): Int32Array {
    return this.#blocks.words[chunk >>> placeBits]!;
  }

  #lengthOf(index: number): number {
    const chunk = this.#chunks[index]!;
    return this.#wordsOf(chunk)[startOf(chunk) + lengthAt]!;
  }

  #rowAt(index: number, place: number): number {
    const chunk = this.#chunks[index]!;
    return this.#wordsOf(chunk)[startOf(chunk) + rowsAt + place]!;
  }

  /** Where in the words of its block `row` stands, which is in the chunk at `index`. */
  #wordOf(index: number, row: number): number {
    const chunk = this.#chunks[index];
    assert(chunk !== undefined, "a removed key is in the order");
    const from = startOf(chunk) + rowsAt;
    const at = this.#wordsOf(chunk).indexOf(row, from);
    assert(at >= 0 && at < from + this.#lengthOf(index), "a removed key is in the order");
    return at;
  }

  /** Index of the chunk that holds `sequence` if any does; -1 when it is below all. */
  #chunkOf(sequence: number): number {
    return lastAtMost(this.#froms, sequence);
  }

  /** The place of the highest sequence of at most `sequence` in the chunk at `index`; -1 when all are above. */
  #placeIn(index: number, sequence: number): number {
    let low = 0;
    let high = this.#lengthOf(index);
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#sequences.sequenceOf(this.#rowAt(index, middle)) <= sequence) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  #completeRanks(): void {
    const ranks = this.#ranks;
    for (let index = ranks.length; index < this.#chunks.length; index++)
      ranks.push(index === 0 ? 0 : ranks[index - 1]! + this.#lengthOf(index - 1));
  }

  /** Moves the second half of a full chunk to a new one. */
  #split(index: number): void {
    const half = chunkLengthMax / 2;
    const added = this.#blocks.allocate(chunkBytes);
    const words = this.#wordsOf(added);
    for (let place = 0; place < half; place++)
      words[startOf(added) + rowsAt + place] = this.#rowAt(index, half + place);
    words[startOf(added) + lengthAt] = half;
    const chunk = this.#chunks[index]!;
    this.#wordsOf(chunk)[startOf(chunk) + lengthAt] = half;
    this.#chunks.splice(index + 1, 0, added);
    this.#froms.splice(index + 1, 0, this.#sequences.sequenceOf(this.#rowAt(index + 1, 0)));
    if (this.#ranks.length > index) this.#ranks.length = index;
  }

  /** Joins a chunk and the next when they are small enough; there may be neither. */
  #joinWithNext(index: number): void {
    if (index < 0 || index + 1 >= this.#chunks.length) return;
    const length = this.#lengthOf(index);
    const added = this.#lengthOf(index + 1);
    if (length + added > joinedLengthMax) return;
    const chunk = this.#chunks[index]!;
    const words = this.#wordsOf(chunk);
    const end = startOf(chunk) + rowsAt + length;
    for (let place = 0; place < added; place++) words[end + place] = this.#rowAt(index + 1, place);
    words[startOf(chunk) + lengthAt] = length + added;
    this.#drop(index + 1);
  }

  #drop(index: number): void {
    this.#blocks.free(this.#chunks[index]!);
    this.#chunks.splice(index, 1);
    this.#froms.splice(index, 1);
  }
}

/** Where a chunk begins in the words of its block. */
function startOf(chunk: number): number {
  return (chunk & placeMask) << 2;
}

/** The place of the last of the ascending `numbers` that is at most `limit`; -1 when all are above. */
function lastAtMost(numbers: readonly number[], limit: number): number {
  let low = 0;
  let high = numbers.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((numbers[middle] ?? 0) <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
