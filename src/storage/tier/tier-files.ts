// The pages of one tier on disk: appended, read back with their checksums, and moved by compaction. It knows a page only as bytes with a
// number. A small value that is stored whole is a page too.

import { bufferOf } from "../../base/byte-strings.ts";
import { DiskError, failureOf } from "../disk/disk.ts";
import { Compaction } from "./compaction.ts";
import { Fetches, type FetchState, type FetchWait } from "./fetches.ts";
import { checksumOf, fillFrame, frameHeadBytes } from "./frames.ts";
import { forEachPlace, segmentsIn } from "./manifest.ts";
import type { Place } from "./places.ts";
import { SegmentCheck } from "./segment-check.ts";
import { type Segment, Segments } from "./segments.ts";
import { StoredPages } from "./stored-pages.ts";
import type { TierDirectory } from "./tier-directory.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";

const blockBytesMin = 256;
const blockBytesMax = 1024 * 1024;
/** Blocks that wait to be written take memory too, so they are smaller for a small budget. */
const blocksPerBudget = 32;
/** While compaction is overdue, it reads so many bytes for each that is appended. */
const compactedPerAppended = 4;
/** A longer buffer is not kept for the next read. */
const readBufferBytesMax = 16 * 1024 * 1024;

/** Implements `TierStore` of the keyspace. */
export class TierFiles {
  readonly directory: TierDirectory;
  readonly segments: Segments;
  readonly pages: StoredPages;
  readonly compaction: Compaction;
  readonly #fetches: Fetches;
  #blockBytes = blockBytesMax;
  #appendedBytes = 0;
  #readBuffer = Buffer.alloc(0);

  constructor(directory: TierDirectory) {
    const blockBytes = (): number => this.#blockBytes;
    this.directory = directory;
    this.segments = new Segments(directory, blockBytes);
    this.pages = new StoredPages(this.segments, ({ number }, error) => {
      directory.suspect(number);
      directory.options.failed({ error, isFatal: false });
    });
    this.#fetches = new Fetches(directory, this.pages);
    this.compaction = new Compaction(this.segments, blockBytes, (address, frame) =>
      this.pages.move(address, frame),
    );
  }

  get count(): number {
    return this.pages.places.count;
  }

  get canAppend(): boolean {
    return this.segments.failure === null && this.directory.options.lacksSpace?.() !== true;
  }

  /** Why it cannot append; null while it can. Space that is kept for the log counts as lacking. */
  get failure(): DiskError | null {
    if (this.canAppend) return null;
    return this.segments.failure ?? new DiskError("write", this.directory.options.path, "ENOSPC");
  }

  get corrupt(): ReadonlySet<number> {
    return this.pages.corrupt;
  }

  /** A page is corrupt in a file that no checkpoint names, so the last checkpoint and the log do not need it. */
  get hasUnnamedCorruption(): boolean {
    return this.corrupt.values().some((number) => !this.isNamed(number));
  }

  /** Whether a checkpoint names the file of the page. */
  isNamed(number: number): boolean {
    return this.directory.isNamed(this.pages.segmentOf(this.pages.places.get(number).address).number);
  }

  get isBusy(): boolean {
    return this.#fetches.isBusy;
  }

  /** Fills an empty store from the chunks of a manifest, with a pause after each. Returns the pages, which have one user each. */
  *restore(manifest: { next(): Uint8Array | null }): Generator<void, Uint32Array[], void> {
    const numbers: Uint32Array[] = [];
    for (const named of segmentsIn(bufferOf(manifest.next()!))) this.segments.restore(named);
    for (let chunk = manifest.next(); chunk !== null; chunk = manifest.next()) {
      const found: number[] = [];
      forEachPlace(bufferOf(chunk), (number, place) => {
        this.pages.places.addAs(number);
        this.pages.put(number, place);
        found.push(number);
      });
      numbers.push(Uint32Array.from(found));
      yield;
    }
    return numbers;
  }

  setBudget(bytes: number): void {
    this.#blockBytes = Math.min(blockBytesMax, Math.max(blockBytesMin, Math.floor(bytes / blocksPerBudget)));
    this.compaction.isEmptying = bytes === Infinity;
  }

  add(bytes: Uint8Array): number {
    const number = this.pages.places.add();
    const address = this.segments.end;
    const { length } = bytes;
    fillFrame(this.segments.append(frameHeadBytes + length), number, bytes);
    this.pages.put(number, { address, length, checksum: checksumOf(bytes) });
    this.#appendedBytes += frameHeadBytes + length;
    return number;
  }

  has(number: number, bytes: Uint8Array): boolean {
    const { checksum, length } = this.pages.places.get(number);
    if (this.corrupt.has(number)) return false;
    return length === bytes.length && checksum === checksumOf(bytes);
  }

  checksumOf(number: number): number {
    return this.pages.places.get(number).checksum;
  }

  invalidate(number: number): void {
    const { places } = this.pages;
    places.set(number, { ...places.get(number), checksum: 0 });
  }

  usersOf(number: number): number {
    return this.pages.places.usersOf(number);
  }

  retain(number: number): void {
    this.pages.places.retain(number);
  }

  release(number: number): void {
    this.pages.release(number);
  }

  read(number: number, isScan: boolean): Buffer {
    if (this.corrupt.has(number)) throw new CorruptValueError(number);
    const place = this.pages.places.get(number);
    const segment = this.pages.segmentOf(place.address);
    const bytes =
      segment.unwrittenAt(place.address, frameHeadBytes + place.length)?.subarray(frameHeadBytes) ??
      this.#fetches.take(place.address + frameHeadBytes) ??
      this.#readNow(number, place, isScan);
    if (checksumOf(bytes) === place.checksum) return bytes;
    return this.#fail(number, this.pages.corruptAt(place.address));
  }

  prefetch(number: number, wait: FetchWait): FetchState {
    const { address, length } = this.pages.places.get(number);
    const segment = this.pages.segmentOf(address);
    if (length === 0 || segment.unwrittenAt(address, length) !== null) return "ready";
    return segment.file === null || this.corrupt.has(number)
      ? "refused"
      : this.#fetches.begin(number, segment, wait);
  }

  keepUp(): void {
    const bytes = this.#appendedBytes;
    if (bytes < this.#blockBytes) return;
    this.#appendedBytes = 0;
    this.compaction.catchUp(bytes * compactedPerAppended);
    this.compaction.poll();
  }

  /** Starts a `SegmentCheck`. */
  check(segment: Segment, pauseMs: number, done: () => void): SegmentCheck {
    const { clock } = this.directory.options;
    return new SegmentCheck(segment, { blockBytes: blockBytesMax, clock, done, pages: this.pages, pauseMs });
  }

  /** The periodic work. */
  poll(): void {
    this.#fetches.dropUnused();
    this.compaction.poll();
    this.segments.retry();
  }

  close(): void {
    this.compaction.stop();
    for (const segment of [...this.segments.all]) this.segments.remove(segment);
  }

  #readNow(number: number, { address, length }: Place, isScan: boolean): Buffer {
    const { counters, options } = this.directory;
    const buffer = this.#readBuffer.length < length ? Buffer.allocUnsafeSlow(length) : this.#readBuffer;
    if (length <= readBufferBytesMax) this.#readBuffer = buffer;
    const bytes = buffer.subarray(0, length);
    const startMs = options.clock.monotonicMs();
    const error = failureOf(() => this.pages.readInto(bytes, address));
    if (error !== null) this.#fail(number, error);
    if (isScan) counters.scanReads++;
    else {
      counters.reads++;
      counters.blockingReads++;
      counters.readMs += options.clock.monotonicMs() - startMs;
    }
    return bytes;
  }

  #fail(number: number, error: DiskError): never {
    if (error.leavesOpen) {
      this.directory.options.failed({ error, isFatal: true });
      throw error;
    }
    this.pages.report(number, error);
    throw new CorruptValueError(number);
  }
}
