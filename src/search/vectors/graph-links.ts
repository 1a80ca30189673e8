// The nodes and edges of an HNSW graph. A list of edges is its length, then the slots. Lists lie in pages, so growth copies none.
//
// A slot keeps the top level and the lists that it got first, also when it is used for another vector.

import { SeededRandom } from "../../base/random.ts";
import { IntColumn } from "../storage/columns.ts";
import type { Image } from "../storage/image.ts";

const pageBits = 8;
const pageMask = (1 << pageBits) - 1;
const levelMax = 16;
const noPage = new Int32Array(0);

/** The level of a slot that is no node, and the entry of an empty graph. */
export const absent = -1;

/** All changes are made in place. */
export class GraphLinks {
  /** A node of the highest level. */
  entry: number = absent;
  /** By slot: its top level. Replaced when it grows. */
  levels: Int8Array<ArrayBuffer> = new Int8Array(0);
  readonly #m: number;
  /** Level 0, by slot. */
  #basePages: Int32Array[] = [];
  /** The lists of a slot's higher levels follow each other. */
  #upperPages: Int32Array[] = [];
  #upperCount = 0;
  #pageBytes = 0;
  /** By slot: the number of its list on level 1, plus one. */
  readonly #firstUpper = new IntColumn();

  constructor(m: number) {
    this.#m = m;
  }

  get memoryBytes(): number {
    return this.#pageBytes + this.levels.length + this.#firstUpper.bytes;
  }

  levelOf(slot: number): number {
    return this.levels[slot] ?? absent;
  }

  /** Makes the lists of a slot, which is no node yet, and returns the top level that it is to have. */
  reserve(slot: number): number {
    const random = new SeededRandom(slot);
    let top = 0;
    while (top < levelMax && random.below(this.#m) === 0) top++;
    if (top > 0 && this.#firstUpper.get(slot) === 0) {
      this.#firstUpper.set(slot, this.#upperCount + 1);
      this.#upperCount += top;
      while (this.#upperPages.length << pageBits < this.#upperCount) this.#upperPages.push(this.#newPage(1));
    }
    while (this.#basePages.length <= slot >>> pageBits) this.#basePages.push(noPage);
    if (this.pageOf(slot, 0).length === 0) this.#basePages[slot >>> pageBits] = this.#newPage(0);
    const { buffer, length } = this.levels;
    if (slot >= length) this.levels = new Int8Array(buffer.transfer(2 * (slot + 1))).fill(absent, length);
    return top;
  }

  /** After `reserve`, and when its lists are set. */
  addNode(slot: number, top: number): void {
    if (top > this.levelOf(this.entry)) this.entry = slot;
    this.levels[slot] = top;
  }

  /** Its lists stay readable. */
  removeNode(slot: number): void {
    const top = this.levelOf(slot);
    this.levels[slot] = absent;
    if (slot !== this.entry) return;
    this.entry = absent;
    for (let level = top; level >= 0 && this.entry === absent; level--)
      this.entry = this.levels.indexOf(level);
  }

  countMaxOn(level: number): number {
    return level === 0 ? 2 * this.#m : this.#m;
  }

  /** Without the slots that are no nodes any more. */
  neighboursOf(slot: number, level: number): number[] {
    const page = this.pageOf(slot, level);
    const from = this.offsetOf(slot, level);
    const neighbours: number[] = [];
    for (let at = from + 1; at <= from + page[from]!; at++)
      if (this.levels[page[at]!] !== absent) neighbours.push(page[at]!);
    return neighbours;
  }

  setNeighbours(slot: number, level: number, neighbours: readonly number[]): void {
    const page = this.pageOf(slot, level);
    const from = this.offsetOf(slot, level);
    page[from] = neighbours.length;
    page.set(neighbours, from + 1);
  }

  pageOf(slot: number, level: number): Int32Array {
    return (level === 0 ? this.#basePages : this.#upperPages)[this.#listOf(slot, level) >>> pageBits]!;
  }

  /** The offset of the list in its page. */
  offsetOf(slot: number, level: number): number {
    return (this.#listOf(slot, level) & pageMask) * (1 + this.countMaxOn(level));
  }

  /** Recorded links must not change until they have been written. */
  transfer(image: Image): void {
    this.entry = image.number(this.entry);
    this.#upperCount = image.number(this.#upperCount);
    this.#pageBytes = image.number(this.#pageBytes);
    this.#basePages = image.pages(this.#basePages);
    this.#upperPages = image.pages(this.#upperPages);
    this.#firstUpper.transfer(image);
    const length = image.number(this.levels.length);
    if (image.isRestoring) this.levels = new Int8Array(length);
    image.region(() => new Uint8Array(this.levels.buffer));
  }

  #listOf(slot: number, level: number): number {
    return level === 0 ? slot : this.#firstUpper.get(slot) + level - 2;
  }

  #newPage(level: number): Int32Array {
    const page = new Int32Array((1 + this.countMaxOn(level)) << pageBits);
    this.#pageBytes += page.byteLength;
    return page;
  }
}
