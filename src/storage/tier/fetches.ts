// Reads values in the background and in parallel, before the commands that need them run. The bytes are kept by address until they are
// taken. No address is used twice, so they cannot become outdated. Each is checked when it arrives, so a corrupt value is known before its command runs.

import { freeBytes } from "../../base/free-bytes.ts";
import type { Segment } from "./segments.ts";
import type { TierDirectory } from "./tier-directory.ts";
import { frameHeadBytes } from "./frames.ts";
import type { StoredPages } from "./stored-pages.ts";

/** Some commands that wait for their values. */
export interface FetchWait {
  pendingCount: number;
  /** Of all values that were asked for. */
  bytes: number;
  /** Called later, when none is pending any more. */
  readonly done: () => void;
}

/** "ready": the bytes are here. "refused": there is no memory for them. */
export type FetchState = "ready" | "pending" | "refused";

interface Fetch {
  readonly page: number;
  readonly address: number;
  readonly segment: Segment;
  readonly bytes: Buffer;
  readonly startMs: number;
  /** Null once the bytes are there. */
  waits: FetchWait[] | null;
  /** Commands that have yet to take them. */
  userCount: number;
}

/** The I/O threads also sync the log, which must not wait behind many reads. */
const readsMax = 32;
const keptBytesMax = 32 * 1024 * 1024;
const busyBytes = keptBytesMax / 4;
/** Bytes that no command has taken after so long may be dropped. */
const keptMsMin = 250;
const skippedReadsMax = 256;

/** One for each tier. */
export class Fetches {
  readonly #directory: TierDirectory;
  readonly #pages: StoredPages;
  /** Oldest first. */
  readonly #byAddress = new Map<number, Fetch>();
  readonly #queued = new Set<Fetch>();
  #keptBytes = 0;
  #pendingBytes = 0;
  #readCount = 0;
  /** Reads that do not try the page cache after a miss, and how many of them are left. */
  #skippedCount = 0;
  #skipsLeft = 0;
  /** What `take` has returned last, if nobody else needs it. */
  #taken: Buffer | null = null;

  constructor(directory: TierDirectory, pages: StoredPages) {
    this.#pages = pages;
    this.#directory = directory;
  }

  /** So much is being read that further commands should wait before they ask. */
  get isBusy(): boolean {
    return this.#pendingBytes >= busyBytes;
  }

  begin(page: number, segment: Segment, wait: FetchWait): FetchState {
    const place = this.#pages.places.get(page);
    const { length } = place;
    const address = place.address + frameHeadBytes;
    const fetch = this.#byAddress.get(address) ?? this.#add(page, segment, address, length);
    if (fetch === null) return "refused";
    fetch.userCount++;
    wait.bytes += length;
    if (fetch.waits === null) return "ready";
    fetch.waits.push(wait);
    wait.pendingCount++;
    this.#readQueued();
    return "pending";
  }

  /** The bytes, valid until the next call; null if it is not here. */
  take(address: number): Buffer | null {
    if (this.#taken !== null) freeBytes(this.#taken);
    this.#taken = null;
    const fetch = this.#byAddress.size === 0 ? undefined : this.#byAddress.get(address);
    if (fetch?.waits !== null) return null;
    if (--fetch.userCount > 0) return fetch.bytes;
    this.#forget(fetch);
    return (this.#taken = fetch.bytes);
  }

  /** Drops old bytes that no command has taken. */
  dropUnused(): void {
    const untilMs = this.#directory.options.clock.monotonicMs() - keptMsMin;
    for (const fetch of this.#byAddress.values()) {
      if (fetch.startMs > untilMs || fetch.waits !== null) return;
      this.#forget(fetch);
    }
  }

  #add(page: number, segment: Segment, address: number, length: number): Fetch | null {
    if (this.#keptBytes + length > keptBytesMax) this.dropUnused();
    if (this.#keptBytes + length > keptBytesMax) return null;
    const bytes = Buffer.allocUnsafeSlow(length);
    const startMs = this.#directory.options.clock.monotonicMs();
    const fetch: Fetch = { page, address, segment, bytes, startMs, waits: null, userCount: 0 };
    this.#byAddress.set(address, fetch);
    this.#keptBytes += length;
    if (this.#readCached(fetch)) this.#arrived(fetch);
    else {
      fetch.waits = [];
      this.#pendingBytes += length;
      this.#queued.add(fetch);
    }
    return fetch;
  }

  /** A hit saves the trip to an I/O thread. But a miss starts the disk's read on this thread, which can take milliseconds, so misses make it try less often. */
  #readCached({ address, bytes, segment }: Fetch): boolean {
    if (this.#skipsLeft-- > 0) return false;
    const isHit = segment.file!.readCached(bytes, address - segment.address);
    const count = this.#skippedCount;
    this.#skippedCount = isHit ? Math.max(0, count - 1) : Math.min(2 * count + 1, skippedReadsMax);
    this.#skipsLeft = isHit ? 0 : this.#skippedCount;
    return isHit;
  }

  #readQueued(): void {
    for (const fetch of this.#queued) {
      if (this.#readCount >= readsMax) return;
      const { address, bytes, segment } = fetch;
      const done = (count: number): void => this.#ended(fetch, count === bytes.length);
      this.#queued.delete(fetch);
      this.#readCount++;
      if (segment.file === null) this.#directory.options.clock.after(0, () => done(0));
      else segment.file.readInBackground(bytes, address - segment.address, done);
    }
  }

  #ended(fetch: Fetch, isComplete: boolean): void {
    const waits = fetch.waits!;
    fetch.waits = null;
    this.#readCount--;
    this.#pendingBytes -= fetch.bytes.length;
    if (isComplete) this.#arrived(fetch);
    else {
      this.#forget(fetch);
      if (fetch.segment.file !== null) this.#pages.checkFetched(fetch.page, null);
    }
    this.#readQueued();
    for (const wait of waits) if (--wait.pendingCount === 0) wait.done();
  }

  #arrived({ bytes, page, segment, startMs }: Fetch): void {
    if (segment.file !== null) this.#pages.checkFetched(page, bytes);
    const { counters, options } = this.#directory;
    counters.reads++;
    counters.readMs += options.clock.monotonicMs() - startMs;
  }

  #forget({ address, bytes }: Fetch): void {
    this.#byAddress.delete(address);
    this.#keptBytes -= bytes.length;
  }
}
