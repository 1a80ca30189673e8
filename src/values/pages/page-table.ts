// Pages by number, for values that address them. A slot without a page holds a number, which is 0 unless the value has set another.

import type { SharedPart, TableReader, TableWriter } from "./forkable.ts";
import { Page, type PageData, type Pager } from "./page.ts";
import { rowLength, rowShift } from "./page-sizes.ts";
import { pageSharing, Row } from "./row.ts";

export type Slot<Data extends PageData> = Page<Data> | number;

/** Access takes O(1). Slots that were never set take no memory in rows that have no other. */
export class PageTable<Data extends PageData> implements SharedPart {
  /** Slot 0. Most tables have no other, and then need no rows. */
  #first: Slot<Data> = 0;
  #rows: (Row<Slot<Data>> | null)[] | null = null;
  #pager: Pager | null = null;

  /** Reads what `write` wrote. */
  static read<Data extends PageData>(reader: TableReader): PageTable<Data> {
    const table = new PageTable<Data>();
    for (let number = reader.double("slot"); number >= 0; number = reader.double("slot")) {
      const content = reader.double("content of a slot");
      table.set(number, content === 0 ? reader.page<Data>() : content);
    }
    return table;
  }

  get pager(): Pager | null {
    return this.#pager;
  }

  slotAt(number: number): Slot<Data> {
    if (number === 0) return this.#first;
    return this.#rows?.[number >>> rowShift]?.items[number & (rowLength - 1)] ?? 0;
  }

  /** The slot has a page, here and in the next two methods. */
  pageAt(number: number): Page<Data> {
    const slot =
      number === 0 ? this.#first : this.#rows![number >>> rowShift]!.items[number & (rowLength - 1)];
    return slot as Page<Data>;
  }

  read(number: number): Data {
    return this.pageAt(number).read();
  }

  /** Whether a fork has the page too, or its data. */
  isShared(number: number): boolean {
    const page = this.pageAt(number);
    return (
      page.holders > 1 || page.sharesData || (number > 0 && this.#rows![number >>> rowShift]!.holders > 1)
    );
  }

  /** The page, which is not shared and so may be changed. */
  own(number: number): Page<Data> {
    if (number === 0) return (this.#first = (this.#first as Page<Data>).own());
    const { items } = this.#ownRow(number >>> rowShift);
    const page = items[number & (rowLength - 1)] as Page<Data>;
    return page.holders === 1 ? page : (items[number & (rowLength - 1)] = page.own());
  }

  /** As `own`, by `Page.ownCount`. */
  ownCount(number: number): Page<Data> {
    if (number === 0) return (this.#first = (this.#first as Page<Data>).ownCount());
    const { items } = this.#ownRow(number >>> rowShift);
    return (items[number & (rowLength - 1)] = (items[number & (rowLength - 1)] as Page<Data>).ownCount());
  }

  /** Releases the page that the slot had. A new page is the table's from now on. */
  set(number: number, slot: Slot<Data>): void {
    if (slot instanceof Page) slot.attach(this.#pager);
    if (number === 0) {
      releaseSlot(this.#first);
      this.#first = slot;
      return;
    }
    const { items } = this.#ownRow(number >>> rowShift);
    const place = number & (rowLength - 1);
    while (items.length <= place) items.push(0);
    releaseSlot(items[place]!);
    items[place] = slot;
    if (slot === 0 && items.every((each) => each === 0)) this.#rows![number >>> rowShift] = null;
  }

  /** O(rows). */
  fork(): PageTable<Data> {
    const fork = new PageTable<Data>();
    fork.#first = typeof this.#first === "number" ? this.#first : this.#first.share();
    fork.#rows = this.#rows?.map((row) => row?.share() ?? null) ?? null;
    fork.#pager = this.#pager;
    return fork;
  }

  free(): void {
    releaseSlot(this.#first);
    if (this.#rows !== null) for (const row of this.#rows) row?.release(pageSharing);
    this.#first = 0;
    this.#rows = null;
  }

  attach(pager: Pager): void {
    if (this.#pager !== null) return;
    this.#pager = pager;
    for (const page of this.pages()) page.attach(pager);
  }

  *pages(): Generator<Page<Data>, void, void> {
    if (this.#first instanceof Page) yield this.#first;
    for (const row of this.#rows ?? [])
      for (const slot of row?.items ?? []) if (slot instanceof Page) yield slot;
  }

  write(writer: TableWriter): void {
    writeSlot(writer, 0, this.#first);
    for (const [rowIndex, row] of (this.#rows ?? []).entries())
      for (const [place, slot] of (row?.items ?? []).entries())
        writeSlot(writer, (rowIndex << rowShift) + place, slot);
    writer.number(-1);
  }

  #ownRow(rowIndex: number): Row<Slot<Data>> {
    const rows = (this.#rows ??= []);
    while (rows.length <= rowIndex) rows.push(null);
    const row = rows[rowIndex];
    if (row?.holders === 1) return row;
    return (rows[rowIndex] = row?.own(pageSharing) ?? new Row([]));
  }
}

function releaseSlot(slot: Slot<PageData>): void {
  if (typeof slot !== "number") slot.release();
}

function writeSlot(writer: TableWriter, number: number, slot: Slot<PageData>): void {
  if (slot === 0) return;
  writer.number(number);
  writer.number(typeof slot === "number" ? slot : 0);
  if (typeof slot !== "number") writer.page(slot);
}
