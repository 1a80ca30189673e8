// The pages of one tier on disk: appended, read back with their checksums, and moved by compaction. It knows a page only as bytes with a
// number. A small value that is stored whole is a page too.

import { assert } from "../../base/assert.ts";
import { DiskError, failureOf } from "../disk/disk.ts";
import { Compaction } from "./compaction.ts";
import { Fetches, type FetchState, type FetchWait } from "./fetches.ts";
import { checksumOf, fillFrame, frameHeadBytes, numberIn } from "./frames.ts";
import { Places } from "./places.ts";
import { type Segment, Segments } from "./segments.ts";
import type { TierDirectory } from "./tier-directory.ts";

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
  readonly segments: Segments;
  readonly #directory: TierDirectory;
  readonly #places = new Places();
  readonly #fetches: Fetches;
  readonly #compaction: Compaction;
  #blockBytes = blockBytesMax;
  #appendedBytes = 0;
  #readBuffer = Buffer.alloc(0);

  constructor(directory: TierDirectory) {
    const blockBytes = (): number => this.#blockBytes;
    this.#directory = directory;
    this.segments = new Segments(directory, blockBytes);
    this.#fetches = new Fetches(directory);
    this.#compaction = new Compaction(this.segments, blockBytes, (address, frame) =>
      this.#move(address, frame),
    );
  }

  get count(): number {
    return this.#places.count;
  }

  get canAppend(): boolean {
    return this.segments.failure === null;
  }

  get isBusy(): boolean {
    return this.#fetches.isBusy;
  }

  setBudget(bytes: number): void {
    this.#blockBytes = Math.min(blockBytesMax, Math.max(blockBytesMin, Math.floor(bytes / blocksPerBudget)));
    this.#compaction.isEmptying = bytes === Infinity;
  }

  add(bytes: Uint8Array): number {
    const number = this.#places.add();
    const address = this.segments.end;
    const { length } = bytes;
    fillFrame(this.segments.append(frameHeadBytes + length), number, bytes);
    this.#places.set(number, { address, length, checksum: checksumOf(bytes) });
    this.segments.countLive(address, frameHeadBytes + length);
    this.#appendedBytes += frameHeadBytes + length;
    return number;
  }

  has(number: number, bytes: Uint8Array): boolean {
    const { checksum, length } = this.#places.get(number);
    return length === bytes.length && checksum === checksumOf(bytes);
  }

  usersOf(number: number): number {
    return this.#places.usersOf(number);
  }

  retain(number: number): void {
    this.#places.retain(number);
  }

  release(number: number): void {
    const place = this.#places.release(number);
    if (place !== null) this.segments.countLive(place.address, -frameHeadBytes - place.length);
  }

  read(number: number, isScan: boolean): Buffer {
    const place = this.#places.get(number);
    const address = place.address + frameHeadBytes;
    const segment = this.#segmentOf(place.address);
    const bytes =
      segment.unwrittenAt(place.address, frameHeadBytes + place.length)?.subarray(frameHeadBytes) ??
      this.#fetches.take(address) ??
      this.#readNow(segment, address, place.length, isScan);
    if (checksumOf(bytes) === place.checksum) return bytes;
    return this.#fail(corrupt(segment.file?.path ?? this.#directory.options.path));
  }

  prefetch(number: number, wait: FetchWait): FetchState {
    const { address, length } = this.#places.get(number);
    const segment = this.#segmentOf(address);
    if (length === 0 || segment.unwrittenAt(address, length) !== null) return "ready";
    return this.#fetches.begin(segment, address + frameHeadBytes, length, wait);
  }

  keepUp(): void {
    const bytes = this.#appendedBytes;
    if (bytes < this.#blockBytes) return;
    this.#appendedBytes = 0;
    this.#compaction.catchUp(bytes * compactedPerAppended);
    this.#compaction.poll();
  }

  /** The periodic work. */
  poll(): void {
    this.#fetches.dropUnused();
    this.#compaction.poll();
    this.segments.retry();
  }

  close(): void {
    this.#compaction.stop();
    for (const segment of [...this.segments.all]) this.segments.remove(segment);
  }

  /** Appends a frame again, unless its page is dead or has moved. */
  #move(address: number, frame: Buffer): void {
    const number = numberIn(frame);
    const place = this.#places.usersOf(number) === 0 ? null : this.#places.get(number);
    if (place?.address !== address || frameHeadBytes + place.length !== frame.length) return;
    const to = this.segments.end;
    this.segments.append(frame.length).set(frame);
    this.#places.set(number, { ...place, address: to });
    this.segments.countLive(to, frame.length);
    this.segments.countLive(address, -frame.length);
  }

  #segmentOf(address: number): Segment {
    const segment = this.segments.segmentOf(address);
    assert(segment !== null, "a page in a segment that exists");
    return segment;
  }

  #readNow(segment: Segment, address: number, length: number, isScan: boolean): Buffer {
    const { counters, options } = this.#directory;
    const buffer = this.#readBuffer.length < length ? Buffer.allocUnsafeSlow(length) : this.#readBuffer;
    if (length <= readBufferBytesMax) this.#readBuffer = buffer;
    const bytes = buffer.subarray(0, length);
    const file = segment.file!;
    const startMs = options.clock.monotonicMs();
    const error = failureOf(() => {
      if (file.read(bytes, address - segment.address) < length) throw corrupt(file.path);
    });
    if (error !== null) this.#fail(error);
    if (isScan) counters.scanReads++;
    else {
      counters.reads++;
      counters.blockingReads++;
      counters.readMs += options.clock.monotonicMs() - startMs;
    }
    return bytes;
  }

  #fail(error: DiskError): never {
    this.#directory.options.failed(error);
    throw error;
  }
}

function corrupt(path: string): DiskError {
  return new DiskError("verify a value in", path, "EBADMSG");
}
