// Pages that get a number when they are added. The numbers of deleted pages are used again: their slots form a list.

import type { TableReader, TableWriter } from "./forkable.ts";
import type { Page, PageData } from "./page.ts";
import { PageTable } from "./page-table.ts";

/** All operations but `fork` take O(1). */
export class NumberedPages<Data extends PageData> {
  readonly table: PageTable<Data>;
  /** The lowest number that was never used. The owner may raise it. */
  fresh = 0;
  freeCount = 0;
  /** The number that was freed last. Its slot has the one before. */
  #free = 0;

  constructor(table: PageTable<Data> = new PageTable()) {
    this.table = table;
  }

  /** Reads what `write` wrote. */
  static read<Data extends PageData>(reader: TableReader): NumberedPages<Data> {
    const pages = new NumberedPages(PageTable.read<Data>(reader));
    pages.fresh = reader.double("first unused number");
    pages.freeCount = reader.double("count of free numbers");
    pages.#free = reader.double("free number");
    return pages;
  }

  /** Returns the number of the page. */
  add(page: Page<Data>): number {
    const number = this.freeCount > 0 ? this.#free : this.fresh++;
    if (this.freeCount > 0) {
      this.freeCount--;
      this.#free = this.table.slotAt(number) as number;
    }
    this.table.set(number, page);
    return number;
  }

  delete(number: number): void {
    this.table.set(number, this.#free);
    this.#free = number;
    this.freeCount++;
  }

  fork(): NumberedPages<Data> {
    const fork = new NumberedPages(this.table.fork());
    fork.fresh = this.fresh;
    fork.freeCount = this.freeCount;
    fork.#free = this.#free;
    return fork;
  }

  write(writer: TableWriter): void {
    this.table.write(writer);
    writer.number(this.fresh);
    writer.number(this.freeCount);
    writer.number(this.#free);
  }
}
