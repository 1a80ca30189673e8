// A temporary list of ids. It grows by pages, so a long one takes four bytes an id and is never copied.

import type { Budget } from "../../base/budget.ts";

const pageBits = 10;
const pageMask = (1 << pageBits) - 1;
const pageBytes = 4 << pageBits;

/** Its full pages are reserved in the budget until `release`. */
export class IdList {
  length = 0;
  readonly #budget: Budget;
  /** Null until the first page is full: most lists are short. */
  #pages: Int32Array[] | null = null;
  #last: number[] = [];

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  get(at: number): number {
    const page = at >>> pageBits;
    return page === this.length >>> pageBits
      ? this.#last[at & pageMask]!
      : this.#pages![page]![at & pageMask]!;
  }

  push(id: number): void {
    this.#last.push(id);
    if ((++this.length & pageMask) !== 0) return;
    this.#budget.reserve(pageBytes);
    (this.#pages ??= []).push(new Int32Array(this.#last));
    this.#last = [];
  }

  /** To be called once, when the list is no longer needed. */
  release(): void {
    this.#budget.release((this.length >>> pageBits) * pageBytes);
  }
}
