// The tables of a large value have two levels: a list of rows, each with some items. A fork copies the list and shares the rows, and a row
// is copied when a side first changes it.

import type { Page } from "./page.ts";

/** How the items of a row are shared with a copy of the row. Each kind has its own loops, in which the compiler inlines the calls. */
export interface Sharing<Item> {
  /** The items for the copy. */
  share(items: readonly Item[]): Item[];
  /** A row has given up the items in `[from, to)`. */
  release(items: readonly Item[], from: number, to: number): void;
}

/** For items that never change, and hold no page. */
export const plainSharing = {
  share: <Item>(items: readonly Item[]): Item[] => items.slice(),
  release: (): void => undefined,
};

/** For items that are pages, or numbers in their place. */
export const pageSharing = {
  share<Item extends Page | number>(items: readonly Item[]): Item[] {
    for (const item of items) if (typeof item !== "number") item.share();
    return items.slice();
  },
  release(items: readonly (Page | number)[], from: number, to: number): void {
    for (let at = from; at < to; at++) {
      const item = items[at]!;
      if (typeof item !== "number") item.release();
    }
  },
};

/** Has one holder at first. */
export class Row<Item> {
  readonly items: Item[];
  holders = 1;

  constructor(items: Item[]) {
    this.items = items;
  }

  /** Adds a holder. */
  share(): this {
    this.holders++;
    return this;
  }

  /** As `Page.own`. */
  own(sharing: Sharing<Item>): Row<Item> {
    if (this.holders === 1) return this;
    this.holders--;
    return new Row(sharing.share(this.items));
  }

  /** Removes a holder. */
  release(sharing: Sharing<Item>): void {
    if (--this.holders === 0) sharing.release(this.items, 0, this.items.length);
  }
}
