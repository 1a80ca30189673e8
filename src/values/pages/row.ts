// The tables of a large value have two levels: a list of rows, each with some items. A fork copies the list and shares the rows, and a row
// is copied when a side first changes it.

/** How the items of a row are shared with a copy of the row. */
export interface Sharing<Item> {
  /** The item for the copy. */
  share(item: Item): Item;
  /** A row has given up the item. */
  release(item: Item): void;
}

/** For items that never change, and hold no page. */
export const plainSharing = { share: <Item>(item: Item): Item => item, release: (): void => undefined };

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
    return new Row(this.items.map(sharing.share));
  }

  /** Removes a holder. */
  release(sharing: Sharing<Item>): void {
    if (--this.holders === 0) for (const item of this.items) sharing.release(item);
  }
}
