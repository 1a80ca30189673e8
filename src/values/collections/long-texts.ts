// The texts of a table that are too long for its blocks (text-blocks.ts), in pages of their own. Each is known by a number that stays:
//
//   number   page: 29 bits   entry in it: 3 bits
//   page     one text as a string, or a listpack of several, in which a removed text leaves an empty entry
//
// The `count` of a page is that of its texts. A page is freed with its last text, and there is no dead space to compact.

import { asString, type ByteString } from "../../base/byte-range.ts";
import type { PageRequest, TableReader, TableWriter } from "../pages/forkable.ts";
import { type Page, pageOf } from "../pages/page.ts";
import { pageBytes } from "../pages/page-sizes.ts";
import { longTextBytes } from "./data-size.ts";
import { textAt, type TextOutput, writeTextAt } from "./listpack-entry.ts";
import {
  appendEntry,
  bytesOfPack,
  emptyListpack,
  entryAt,
  entryCount,
  type Listpack,
  replaceEntry,
} from "./listpack.ts";
import { NumberedPages } from "../pages/numbered-pages.ts";

const entryBits = 3;
const entriesMax = 1 << entryBits;
/** For the frame of a listpack, and the heads of its entries. */
const slackBytes = 64;

type TextPage = Page<Listpack | string>;

/** No text is short enough to be an integer. */
export class LongTexts {
  readonly pages: NumberedPages<Listpack | string>;
  /** See `Collection.dataBytes`. */
  dataBytes = 0;
  /** The page to which texts are added; -1 for none. */
  #open = -1;

  constructor(pages: NumberedPages<Listpack | string> = new NumberedPages()) {
    this.pages = pages;
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader): LongTexts {
    const texts = new LongTexts(NumberedPages.read(reader));
    texts.dataBytes = reader.double("size");
    texts.#open = reader.double("open page");
    return texts;
  }

  /** Returns the number of the text. */
  add(text: ByteString): number {
    this.dataBytes += longTextBytes + text.length;
    const entry = this.#open < 0 ? -1 : this.#addToOpen(text);
    if (entry >= 0) return this.#open * entriesMax + entry;
    const number = this.pages.add(pageOf(asString(text), text.length, 1));
    if (2 * text.length > pageBytes) return number * entriesMax;
    if (this.#open >= 0) this.pages.table.pageAt(this.#open).shrink();
    this.#open = number;
    return number * entriesMax;
  }

  /** Returns the number of the new text, which stays if the text fits into its page. */
  replace(number: number, text: ByteString): number {
    const page = this.#pageOf(number);
    const oldLength = this.#lengthOf(number);
    const isAlone = page.form === "text";
    if (!isAlone && text.length > oldLength && page.length - oldLength + text.length > pageBytes) {
      this.delete(number);
      return this.add(text);
    }
    this.dataBytes += text.length - oldLength;
    if (isAlone) this.pages.table.set(number >>> entryBits, pageOf(asString(text), text.length, 1));
    else this.#replaceEntry(number, text);
    return number;
  }

  delete(number: number): void {
    this.dataBytes -= longTextBytes + this.#lengthOf(number);
    if (this.#pageOf(number).count > 1) return void this.#replaceEntry(number, "").count--;
    this.pages.delete(number >>> entryBits);
    if (this.#open === number >>> entryBits) this.#open = -1;
  }

  textOf(number: number): string {
    const data = this.#pageOf(number).read();
    return typeof data === "string" ? data : textAt(data, entryAt(data, number & (entriesMax - 1)));
  }

  /** Writes the text without making a string of it. */
  writeText(number: number, output: TextOutput): void {
    const data = this.#pageOf(number).read();
    if (typeof data === "string") output.bulk(data);
    else writeTextAt(data, entryAt(data, number & (entriesMax - 1)), output);
  }

  /** See `Forkable.prefetch`. */
  prefetch(number: number, request: PageRequest): void {
    request(this.#pageOf(number));
  }

  /** The same for the page to which texts are added. */
  prefetchOpen(request: PageRequest): void {
    if (this.#open >= 0) request(this.pages.table.pageAt(this.#open));
  }

  fork(): LongTexts {
    const fork = new LongTexts(this.pages.fork());
    fork.dataBytes = this.dataBytes;
    fork.#open = this.#open;
    return fork;
  }

  writeTables(writer: TableWriter): void {
    this.pages.write(writer);
    writer.number(this.dataBytes);
    writer.number(this.#open);
  }

  #pageOf(number: number): TextPage {
    return this.pages.table.pageAt(number >>> entryBits);
  }

  #lengthOf(number: number): number {
    const page = this.#pageOf(number);
    return page.form === "text" ? page.length : this.textOf(number).length;
  }

  /** Returns the entry of the text; -1 if the page is full. */
  #addToOpen(text: ByteString): number {
    const { table } = this.pages;
    const { length } = table.pageAt(this.#open);
    if (length + text.length + slackBytes > pageBytes) return -1;
    const data = table.read(this.#open);
    if (typeof data === "string") {
      const pack = appendEntry(appendEntry(emptyListpack(length + text.length + slackBytes), data), text);
      table.set(this.#open, pageOf(pack, bytesOfPack(pack), 2));
      return 1;
    }
    const entry = entryCount(data);
    if (entry === entriesMax) return -1;
    const page = table.own(this.#open);
    const pack = appendEntry(page.write() as Listpack, text);
    page.update(pack, bytesOfPack(pack));
    page.count++;
    return entry;
  }

  /** The page of `number` is a listpack. Returns that page. */
  #replaceEntry(number: number, text: ByteString): TextPage {
    const page = this.pages.table.own(number >>> entryBits);
    const old = page.write() as Listpack;
    const pack = replaceEntry(old, entryAt(old, number & (entriesMax - 1)), text);
    page.update(pack, bytesOfPack(pack));
    return page;
  }
}
