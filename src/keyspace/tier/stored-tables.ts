// The tables of large values that are in the store. Each is a user of the pages that it names, and has to be read to release them.
//
// Corrupt tables cannot be read. So the users that tables are, are also counted here for each page: what is left of those counts after
// subtracting all tables that can be read belongs to the corrupt ones, and is released.

import { CorruptValueError, orCorrupt } from "../../base/corrupt-value.ts";
import type { TierStore } from "./tier-store.ts";
import { storedPagesIn } from "./value-codec.ts";

/** In place of a count: the page holds tables. No tables name such a page. */
const isTables = -1;
/** Between two pauses. */
const tablesPerStep = 16;
const numbersPerStep = 16 * 1024;

/** One for each tier. */
export class StoredTables {
  readonly #store: TierStore;
  /** By page: how many tables name it, or `isTables`. */
  #counts = new Int32Array(0);
  /** During a sweep: the same for the tables of its start that it has not subtracted yet. */
  #unswept: Int32Array | null = null;
  /** Of values that are gone. */
  readonly #dropped: number[] = [];
  #work: Generator<void, void, void> | null = null;
  #needsSweep = false;

  constructor(store: TierStore) {
    this.#store = store;
  }

  /** The page `stored` has `bytes`, which are tables. They become a user of their pages. */
  add(stored: number, bytes: Buffer): void {
    this.#reserve(stored)[stored] = isTables;
    for (const page of storedPagesIn(bytes)) {
      this.#store.retain(page);
      this.#reserve(page)[page]!++;
    }
  }

  /** Releases tables, which are `bytes`, and with their last user the pages that they name. */
  release(stored: number, bytes: Buffer): void {
    if (this.#store.usersOf(stored) === 1) {
      if (this.#unswept?.[stored] === isTables) subtract(this.#unswept, stored, bytes);
      for (const page of subtract(this.#counts, stored, bytes)) this.#store.release(page);
    }
    this.#store.release(stored);
  }

  releaseLater(stored: number): void {
    if (this.#store.usersOf(stored) > 1) this.#store.release(stored);
    else this.#dropped.push(stored);
  }

  /** After a checkpoint was loaded, each of its pages has one user for it. Has `step` add its `tables`, and then release that user. */
  settleLater(tables: ReadonlySet<number>, pages: Uint32Array[]): void {
    this.#work = this.#settle(tables, pages);
  }

  /** Does about a millisecond of the work. False if none is left. */
  step(): boolean {
    for (const stored of this.#dropped.splice(-tablesPerStep)) {
      const bytes = this.#read(stored);
      if (bytes !== null) this.release(stored, bytes);
      else this.#store.release(stored);
    }
    if (this.#work === null && this.#needsSweep) this.#work = this.#sweep();
    if (this.#work?.next().done === true) this.#work = null;
    return this.#work !== null || this.#needsSweep || this.#dropped.length > 0;
  }

  *#settle(tables: ReadonlySet<number>, pages: Uint32Array[]): Generator<void, void, void> {
    let count = 0;
    for (const stored of tables) {
      const bytes = this.#read(stored);
      if (bytes === null) this.#store.release(stored);
      else {
        this.add(stored, bytes);
        this.release(stored, bytes);
      }
      if (++count % tablesPerStep === 0) yield;
    }
    for (let some = pages.pop(); some !== undefined; some = pages.pop()) {
      for (const number of some) if (!tables.has(number)) this.#store.release(number);
      yield;
    }
  }

  *#sweep(): Generator<void, void, void> {
    const unswept = (this.#unswept = this.#counts.slice());
    this.#needsSweep = false;
    for (let number = 1, count = 0; number < unswept.length; number++) {
      const bytes = unswept[number] === isTables ? this.#read(number) : null;
      if (bytes !== null) subtract(unswept, number, bytes);
      if ((bytes !== null && ++count % tablesPerStep === 0) || number % numbersPerStep === 0) yield;
    }
    this.#unswept = null;
    for (let number = 1; number < unswept.length; number++) {
      for (let left = unswept[number]!; left > 0; left--) {
        this.#counts[number]!--;
        this.#store.release(number);
      }
      if (number % numbersPerStep === 0) yield;
    }
  }

  /** Null if the tables are corrupt. Their pages will be freed then, so they must never be read again. */
  #read(stored: number): Buffer | null {
    const bytes = orCorrupt(() => this.#store.read(stored, true));
    if (!(bytes instanceof CorruptValueError)) return bytes;
    this.#store.invalidate(stored);
    this.#needsSweep ||= this.#counts[stored] === isTables;
    for (const counts of [this.#counts, this.#unswept]) if (counts?.[stored] === isTables) counts[stored] = 0;
    return null;
  }

  #reserve(page: number): Int32Array {
    if (page < this.#counts.length) return this.#counts;
    const larger = new Int32Array(page + 1 + (page >>> 1));
    larger.set(this.#counts);
    return (this.#counts = larger);
  }
}

/** Takes the tables in `stored` out of `counts`, and returns their pages. */
function subtract(counts: Int32Array, stored: number, bytes: Buffer): number[] {
  const pages = storedPagesIn(bytes);
  counts[stored] = 0;
  for (const page of pages) counts[page]!--;
  return pages;
}
