// Decodes all of a snapshot without keeping it: its checksums do not show a value that no version can load. Decoding builds each value, which
// may be larger than the memory. So the pages of a large value go to a store of their own, and are freed when the value is complete.
//
// The reader of a set, hash or sorted set uses its index in random order, and would read and write a page for each element. So the check
// takes the memory for one more page whenever it has to load a page for the second time.

import { freeValue } from "../../values/pages/forkable.ts";
import type { Page } from "../../values/pages/page.ts";
import { PageCache } from "../tier/page-cache.ts";
import type { TierStore } from "../tier/tier-store.ts";
import { stateParts } from "./part-table.ts";
import { keyLoader } from "./snapshot-loader.ts";

/** For one pass over one snapshot. */
export class SnapshotCheck {
  readonly #loader = keyLoader((_, { value }) => freeValue(value), stateParts);
  readonly #loaded = new WeakSet<Page>();
  readonly #pages: PageCache;

  /** Keeps about `budgetBytes` of pages in memory. The caller closes `store` afterwards. */
  constructor(store: TierStore, budgetBytes: number) {
    const pages = (this.#pages = new PageCache(store, (page) => this.#missed(page)));
    pages.limitBytes = budgetBytes;
    this.#loader.tier = { budgetBytes, pages, makeRoom: () => pages.freeRetired() };
  }

  /** Throws a SnapshotFormatError, or CorruptValueError for a page of the store. */
  add(chunk: Uint8Array): void {
    this.#loader.load(chunk);
  }

  #missed(page: Page): true {
    if (this.#loaded.has(page)) this.#pages.limitBytes += page.length;
    this.#loaded.add(page);
    return true;
  }
}
