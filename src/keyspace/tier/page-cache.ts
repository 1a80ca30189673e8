// The pages of a tier's large values: which of them are in memory, and which leave next. The policy is that of whole values
// (replacement.ts), but time is counted in pages that enter memory:
//
//   new or loaded ──► probation ──used again, later──► main ──unused for a round──► disk
//                        └────────────not used again──────────────────────────────► disk
//
// Uses right after a page has entered do not count, so a scan or a backlog passes through probation only. A page that is loaded soon after
// its last use goes to main at once. A page that was read ahead waits in a third queue, and its probation begins when it has been used.
// A page that has not changed since it was loaded leaves without a write.
//
// A write that uses pages in random order, as HSET with many fields or SUNIONSTORE does, would read and write a page for each element, on every
// replica. So whenever it comes back to a page for the second time and has to load it, it borrows the memory for one more page until its end.

import { assert } from "../../base/assert.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { type Page, pageClock, type PageData, type Pager } from "../../values/pages/page.ts";
import { keepAsSpare } from "../../values/pages/spare-data.ts";
import { leaveBytes } from "../left-behind.ts";
import type { FetchWait, TierStore } from "./tier-store.ts";
import { orCorrupt } from "../../base/corrupt-value.ts";

/** What stays in memory of any page: its object, and its places in a table and in the store. */
const tableBytesPerPage = 160;
/** What the data of a page take beside their bytes. */
const dataObjectBytes = 100;
/** Of the pages in memory: for those on probation, and as much for those that were read ahead. */
const queueShare = 0.25;
/** By `pageClock`: uses within so long after a page has entered belong to the access that brought it. */
const firstUseTicks = 32;
/** For each page that enters memory beyond the limit. */
const looksPerPageMax = 64;
/** The temporary memory that any command may use. */
const borrowedBytesMax = 64 * 1024 * 1024;
/** Data that have left memory are freed explicitly from this size on, and up to so much of them for each command. */
const freedBytesMin = 2048;
const retiredBytesMax = 16 * 1024 * 1024;
/** For each byte of such data, about so much of the arguments and replies outlives a young collection. */
const oldGarbageShare = 0.25;
/** Even data that are freed have left about so many copies: the arguments that they were made of, or the replies that were made of them. */
const youngGarbageFactor = 3;

/** One for each tier. */
export class PageCache implements Pager {
  /** The memory of the pages' data. */
  hotBytes = 0;
  /** Of all pages, also those that only a fork has. */
  pageCount = 0;
  coldCount = 0;
  /** Beyond this, pages leave as soon as others enter: that bounds a command which walks through a large value. */
  limitBytes = Infinity;
  readonly #store: TierStore;
  readonly #missed: (page: Page) => boolean;
  readonly #isInWrite: () => boolean;
  readonly #probation = new PageQueue();
  readonly #main = new PageQueue();
  readonly #ahead = new PageQueue();
  /** The pages that are being read in the background, each with the requests that wait for it. */
  readonly #fetching = new Map<Page, FetchWait[]>();
  /** The data of pages that have left memory. The running command may still read them. */
  readonly #retired: (Buffer | Int32Array)[] = [];
  #retiredBytes = 0;
  /** `pageClock.now` before the running command. */
  #commandSince = 0;
  /** The pages that it has used, lost and loaded again. */
  readonly #reloaded = new Set<Page>();
  #borrowedBytes = 0;
  #isClosed = false;

  /** `missed` is called when a page has to be read at once, and returns whether a command needs it. */
  constructor(store: TierStore, missed: (page: Page) => boolean, isInWrite: () => boolean = () => false) {
    this.#store = store;
    this.#missed = missed;
    this.#isInWrite = isInWrite;
  }

  /** The memory that the pages take even when they are cold. */
  get tableBytes(): number {
    return this.pageCount * tableBytesPerPage;
  }

  /** An upper bound of the pages in memory. */
  get queuedCount(): number {
    return this.#probation.count + this.#main.count + this.#ahead.count;
  }

  /** About the memory of the pages on probation. */
  get probationBytes(): number {
    return (this.hotBytes * this.#probation.count) / Math.max(1, this.queuedCount);
  }

  add(page: Page): void {
    page.pager = this;
    this.pageCount++;
    if (page.stored !== 0) this.#store.retain(page.stored);
    if (page.data !== null) return this.#admit(page, page.data, this.#probation);
    this.coldCount++;
    page.usedAt = longAgo();
  }

  load(page: Page): PageData {
    return this.#read(page, this.#missed(page) ? "command" : "scan");
  }

  canHold(bytes: number): boolean {
    return 2 * bytes <= this.limitBytes;
  }

  readAhead(page: Page): void {
    this.request(page, null);
  }

  /** Starts to load a cold page, and counts it in `wait`. True if the page is in memory on return. */
  request(page: Page, wait: FetchWait | null): boolean {
    if (page.data !== null) return true;
    if (wait !== null) wait.bytes += page.length;
    if (!this.#fetching.has(page)) {
      const state = this.#store.prefetch(page.stored, {
        pendingCount: 0,
        bytes: 0,
        done: () => this.#fetched(page),
      });
      if (this.#store.corrupt.has(page.stored) && state !== "pending") return false;
      if (state === "ready") this.#read(page, wait === null ? "ahead" : "command");
      if (state !== "pending") return state === "ready";
      this.#fetching.set(page, []);
    }
    if (wait === null) return false;
    this.#fetching.get(page)!.push(wait);
    wait.pendingCount++;
    return false;
  }

  forgetStored(page: Page): void {
    this.#store.release(page.stored);
    page.stored = 0;
  }

  setData(page: Page, data: PageData): void {
    if (page.data !== null) {
      this.hotBytes += memoryOf(data) - memoryOf(page.data);
      page.data = data;
      return;
    }
    this.coldCount--;
    this.#admit(page, data, this.#main);
  }

  remove(page: Page): void {
    this.pageCount--;
    if (page.data === null) this.coldCount--;
    else this.#retire(page, page.data);
    if (page.stored !== 0) this.forgetStored(page);
    if (this.queuedCount <= 2 * (this.pageCount - this.coldCount) + looksPerPageMax) return;
    for (const queue of [this.#probation, this.#main, this.#ahead]) queue.clean();
  }

  /** Writes the page unless the store has it, and returns its number there. The page stays in memory. */
  store(page: Page): number {
    const { data, length } = page;
    if (data !== null && this.#store.corrupt.has(page.stored)) this.forgetStored(page);
    if (page.stored === 0) page.stored = this.#store.add(bytesIn(data!, length));
    return page.stored;
  }

  /** Looks at one page, and returns the bytes that this has freed. Only if `queuedCount` is not 0. */
  spillNext(): number {
    const queue = this.#nextQueue;
    const page = queue.shift();
    if (page.data === null) return 0;
    const usedAfter = ticksSince(queue.shiftedSince) - ticksSince(page.usedAt);
    const isUsed = usedAfter > (queue === this.#main ? 0 : queue === this.#ahead ? -1 : firstUseTicks);
    if (isUsed || (page.stored === 0 && !this.#store.canAppend)) {
      (!isUsed ? queue : queue === this.#ahead ? this.#probation : this.#main).push(page, pageClock.now);
      // So that a use from now on is seen, even if no page enters.
      tick();
      return 0;
    }
    this.store(page);
    this.coldCount++;
    return this.#retire(page, page.data);
  }

  /**
   * Frees the data of the pages that have left memory. To be called between commands. They are old by then, so only a full garbage collection
   * would free them, which takes time by all the tables. What the last command has borrowed is over the limit from now on.
   */
  freeRetired(): void {
    this.#commandSince = pageClock.now;
    if (this.#reloaded.size > 0) this.#reloaded.clear();
    this.#borrowedBytes = 0;
    while (this.#retired.length > 0) freeBytes(this.#retired.pop()!);
    this.#retiredBytes = 0;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Returns the bytes that the page no longer takes. */
  #retire(page: Page, data: PageData): number {
    const bytes = memoryOf(data);
    page.data = null;
    this.hotBytes -= bytes;
    if (keepAsSpare(data)) return bytes;
    if (typeof data !== "string" && bytes >= freedBytesMin && this.#retiredBytes < retiredBytesMax) {
      this.#retired.push(data);
      this.#retiredBytes += bytes;
      leaveBytes(bytes * oldGarbageShare);
    } else leaveBytes(bytes);
    recordGarbage(bytes * youngGarbageFactor);
    return bytes;
  }

  get #nextQueue(): PageQueue {
    const shareCount = this.queuedCount * queueShare;
    if (this.#ahead.count > shareCount) return this.#ahead;
    return this.#probation.count > shareCount ? this.#probation : this.#main;
  }

  #read(page: Page, purpose: "command" | "scan" | "ahead"): PageData {
    assert(page.holders > 0, "a page that has not been freed");
    const data = dataOf(page, this.#store.read(page.stored, purpose === "scan"));
    const isRecent = purpose === "command" && ticksSince(page.usedAt) < this.queuedCount;
    if (ticksSince(page.usedAt) < ticksSince(this.#commandSince) && this.#isInWrite())
      this.#loadedAgain(page, data);
    this.coldCount--;
    this.#admit(page, data, purpose === "ahead" ? this.#ahead : isRecent ? this.#main : this.#probation);
    if (purpose === "ahead") page.usedAt = longAgo();
    return data;
  }

  /** Two passes in order, as in CMS.MERGE, gain nothing from more memory. */
  #loadedAgain(page: Page, data: PageData): void {
    if (this.#reloaded.has(page))
      this.#borrowedBytes = Math.min(borrowedBytesMax, this.#borrowedBytes + memoryOf(data));
    else this.#reloaded.add(page);
  }

  #fetched(page: Page): void {
    const waits = this.#fetching.get(page)!;
    this.#fetching.delete(page);
    if (page.data === null && page.holders > 0 && !this.#isClosed)
      orCorrupt(() => this.#read(page, waits.length === 0 ? "ahead" : "command"));
    for (const wait of waits) if (--wait.pendingCount === 0) wait.done();
  }

  /** The page is queued last, so it is still in memory on return. */
  #admit(page: Page, data: PageData, queue: PageQueue): void {
    this.hotBytes += memoryOf(data);
    const limitBytes = this.limitBytes + this.#borrowedBytes;
    if (this.hotBytes > limitBytes) {
      for (let left = looksPerPageMax; left > 0 && this.hotBytes > limitBytes && this.queuedCount > 0; left--)
        this.spillNext();
      this.#store.keepUp();
    }
    page.data = data;
    page.usedAt = tick();
    queue.push(page, page.usedAt);
  }
}

/** The data of `page`, as a copy of its stored `bytes`. */
export function dataOf({ form }: Pick<Page, "form">, bytes: Buffer): PageData {
  if (form === "text") return bytes.latin1Slice();
  const data = form === "bytes" ? Buffer.allocUnsafeSlow(bytes.length) : new Int32Array(bytes.length >>> 2);
  (data instanceof Int32Array ? new Uint8Array(data.buffer) : data).set(bytes);
  return data;
}

function bytesIn(data: PageData, length: number): Uint8Array {
  if (typeof data === "string") return Buffer.from(data, "latin1");
  return new Uint8Array(data.buffer, data.byteOffset, length);
}

function memoryOf(data: PageData): number {
  return dataObjectBytes + (typeof data === "string" ? data.length : data.byteLength);
}

function tick(): number {
  return (pageClock.now = (pageClock.now + 1) & pageClock.mask);
}

function longAgo(): number {
  return (pageClock.now - (pageClock.mask >>> 1)) & pageClock.mask;
}

function ticksSince(time: number): number {
  return (pageClock.now - time) & pageClock.mask;
}

// A queue of the pages in memory, for the page cache. A page that is freed stays in it until it comes first, or the queue is cleaned.

/** First in, first out. */
class PageQueue {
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
