// A queue of the pages in memory, for the page cache. A page that is freed stays in it until it comes first, or the queue is cleaned.

import type { Page } from "../../values/pages/page.ts";

/** First in, first out. */
export class PageQueue {
  /** `pageClock.now` when the page that `shift` has returned last was pushed. */
  shiftedSince = 0;
  #pages: (Page | null)[] = [];
  #since: number[] = [];
  #head = 0;

  /** With those that were freed. */
  get count(): number {
    return this.#pages.length - this.#head;
  }

  push(page: Page, now: number): void {
    this.#pages.push(page);
    this.#since.push(now);
  }

  /** There is one. */
  shift(): Page {
    const page = this.#pages[this.#head]!;
    this.shiftedSince = this.#since[this.#head]!;
    this.#pages[this.#head++] = null;
    if (this.#head > this.count) this.clean();
    return page;
  }

  /** Drops the pages that are not in memory. O(n). */
  clean(): void {
    const pages = this.#pages;
    this.#since = this.#since.filter((_, at) => (pages[at]?.data ?? null) !== null);
    this.#pages = pages.filter((page) => (page?.data ?? null) !== null);
    this.#head = 0;
  }
}
