// A page: some kilobytes of a large value. Forks of the value share its pages, and a page is copied when a side first changes it. With a
// tier, the data of a page may be on disk, and are read when they are needed.
//
// Any use of a page may move other pages to disk. So the result of `write` is valid only until another page is read, written or added.
// The result of `read` stays valid until the value changes, but it is not to be kept across a pause.

import { announceCopy } from "./before-copy.ts";
import { copyOfData, keepAsSpare } from "./spare-data.ts";

export type PageData = Buffer | Int32Array | string;

export type PageForm = "bytes" | "integers" | "text";

/** What pages need of a tier; keyspace/tier/page-cache.ts implements it. */
export interface Pager {
  /** Takes charge of a page that has no pager. If the page has a `stored` number, it becomes another user of that. */
  add(page: Page): void;
  /** Reads the data of a cold page, and keeps them in it. */
  load(page: Page): PageData;
  /** Starts to load a cold page in the background. */
  readAhead(page: Page): void;
  /** The data of the page are about to change, so its stored copy is outdated. */
  forgetStored(page: Page): void;
  /** Sets `page.data`. */
  setData(page: Page, data: PageData): void;
  /** Whether pages of that size easily stay in memory together. */
  canHold(bytes: number): boolean;
  /** The page has lost its last holder. */
  remove(page: Page): void;
}

/** Pagers advance `now` for each page that enters memory. It wraps around, and only differences have a meaning. */
export const pageClock = { now: 0, mask: 0x3fff_ffff };

/** So much is read ahead of a consumer that works through a list or a stream, in at most so many pages. */
const readAheadBytes = 128 * 1024;
const readAheadPagesMax = 32;

/** The pages of this process that were copied because they were shared. `bytes` has only those without a pager, less those that were freed. */
export const pageGrowth = { bytes: 0, copiedBytes: 0 };

/** Made by `pageOf`, or by a tier for a page that is on disk. */
export class Page<Data extends PageData = PageData> {
  /** Null while the page is cold. Only its pager uses this directly. */
  data: Data | null;
  readonly form: PageForm;
  /** The bytes in use. The data may have spare capacity behind them, which is not stored. */
  length: number;
  /** A number of the value's own, which is known without the data. It may be changed on a page that is not shared. */
  count: number;
  /** The tables that refer to this page. */
  holders = 1;
  pager: Pager | null = null;
  /** The number under which the tier has the current data; 0 if it has not. */
  stored = 0;
  /** By `pageClock`. */
  usedAt = 0;
  /** Counts the pages that have the same data since `ownCount`; null if there has been no other. */
  #dataUsers: { count: number } | null = null;

  constructor(data: Data | null, form: PageForm, length: number, count: number) {
    this.data = data;
    this.form = form;
    this.length = length;
    this.count = count;
  }

  /** Another page has the same data, so `write` would copy them. */
  get sharesData(): boolean {
    return this.#dataUsers !== null && this.#dataUsers.count > 1;
  }

  /** The data, not to be changed. */
  read(): Data {
    const data = this.data ?? (this.pager!.load(this) as Data);
    this.usedAt = pageClock.now;
    return data;
  }

  /** The data, to be changed in place. The page is not shared. */
  write(): Data {
    if (this.#dataUsers !== null) {
      if (this.sharesData) announceCopy();
      this.#ownData();
    }
    const data = this.read();
    if (this.stored !== 0) this.pager!.forgetStored(this);
    return data;
  }

  /** Sets the result of a change, which may be the same data with another length. The page is not shared. */
  update(data: Data, length: number): void {
    if (this.stored !== 0) this.pager!.forgetStored(this);
    this.length = length;
    if (data !== this.data) this.#setData(data);
  }

  /** Moves bytes that are in memory to a buffer without spare capacity. That is no change, so the page may be shared. */
  shrink(): void {
    const { data, length } = this;
    if (data instanceof Uint8Array && data.length > length) this.#setData(copyOfData(data, length) as Data);
  }

  /** Adds a holder. */
  share(): this {
    this.holders++;
    return this;
  }

  /** For a holder that is about to change the page: the page itself if it has no other, or else a copy, which the holder has instead. */
  own(): Page<Data> {
    if (this.holders > 1) announceCopy();
    if (this.holders === 1) return this;
    const { data } = this;
    return this.#copyWith(
      data === null || typeof data === "string" ? data : (copyOfData(data, data.length) as Data),
    );
  }

  /** As `own`, for a holder that changes only `count`. Without a pager, the data are copied only when one of the two pages is written to. */
  ownCount(): Page<Data> {
    // What leaves a shared page stays in memory for the fork, and may be stored again elsewhere.
    if (this.holders > 1 || this.sharesData) announceCopy();
    if (this.holders === 1 || this.pager !== null) return this.own();
    const copy = this.#copyWith(this.data);
    (copy.#dataUsers = this.#dataUsers ??= { count: 1 }).count++;
    return copy;
  }

  /** Removes a holder. */
  release(): void {
    if (--this.holders > 0) return;
    const isLastUser = this.#leaveData();
    if (this.pager !== null) return this.pager.remove(this);
    pageGrowth.bytes -= this.length;
    if (isLastUser) keepAsSpare(this.data);
  }

  /** Does nothing if the page has a pager already, or `pager` is null. */
  attach(pager: Pager | null): this {
    if (pager === null || this.pager !== null) return this;
    // A pager frees the data of its pages.
    this.#ownData();
    pager.add(this);
    return this;
  }

  /** A page for one of the holders of this one. */
  #copyWith(data: Data | null): Page<Data> {
    const { count, form, length } = this;
    const copy = new Page(data, form, length, count);
    this.holders--;
    copy.stored = this.stored;
    pageGrowth.copiedBytes += length;
    if (this.pager === null) pageGrowth.bytes += length;
    else this.pager.add(copy);
    return copy;
  }

  #ownData(): void {
    const data = this.data as Buffer | Int32Array;
    if (this.sharesData) this.#setData(copyOfData(data, data.length) as Data);
    else this.#leaveData();
  }

  /** Returns whether no other page has the data. */
  #leaveData(): boolean {
    const users = this.#dataUsers;
    this.#dataUsers = null;
    return users === null || --users.count === 0;
  }

  #setData(data: Data): void {
    this.#leaveData();
    if (this.pager === null) this.data = data;
    else this.pager.setData(this, data);
  }
}

/** A page in memory, with one holder. */
export function pageOf<Data extends PageData>(data: Data, length: number, count: number = 0): Page<Data> {
  const form = typeof data === "string" ? "text" : data instanceof Int32Array ? "integers" : "bytes";
  return new Page(data, form, length, count);
}

/** Starts to load the first of `pages`, which a consumer will read in this order; none while the first half of those are in memory. */
export function readAhead(pages: Iterable<Page>): void {
  let count = 0;
  let bytes = 0;
  let share = 0.5;
  for (const page of pages) {
    if (page.data === null) {
      page.pager!.readAhead(page);
      share = 1;
    }
    bytes += page.length;
    if (++count >= share * readAheadPagesMax || (count > 1 && bytes >= share * readAheadBytes)) return;
  }
}
