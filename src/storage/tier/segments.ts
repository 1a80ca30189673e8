// The files of a tier as one range of addresses, which only grows. Each file, a segment, holds a part of the range. Appended bytes are
// gathered in a block, and are read from there until the block is written. A segment is synced, and complete, before a checkpoint names it.

import { type DiskError, type DiskFile, failureOf } from "../disk/disk.ts";
import type { TierDirectory } from "./tier-directory.ts";

export type NamedSegment = Pick<Segment, "address" | "number" | "sizeBytes">;

interface Block {
  readonly segment: Segment;
  readonly address: number;
  readonly bytes: Buffer;
  length: number;
}

/** With more background writes under way, a block is written synchronously, which slows down the writer. */
const backgroundWritesMax = 8;
const blocksPerSegmentMin = 4;
const segmentBytesMax = 1024 * 1024 * 1024;
/** A new segment takes this share of the live bytes, so that the number of open files grows slowly. */
const segmentShare = 1 / 16;
/** Compaction needs the space for one more segment. So on a disk that is filling up, a segment has this share of `deadBytesMax`, down to half its usual size. */
const deadShare = 1 / 4;
/** A sync begins when this much has been written. Syncing a whole segment at once would delay the syncs of the log. */
const unsyncedBytesMax = 8 * 1024 * 1024;

/** With these, a sync has not begun: descriptors are lacking, or the file has been deleted. */
const unopenedCodes: ReadonlySet<string> = new Set(["EMFILE", "ENFILE", "ENOENT", "ESTALE"]);

/** One file. */
export class Segment {
  /** Of its file. */
  readonly number: number;
  readonly path: string;
  readonly address: number;
  sizeBytes = 0;
  /** The size of the pages that are in use. */
  liveBytes = 0;
  /** Compaction has begun. */
  isLeaving = false;
  /** Null until the first block is written, once the segment is removed, and if its file is missing. */
  file: DiskFile | null = null;
  readonly unwritten: Block[] = [];
  /** Written, and not known to be on the disk. */
  unsyncedBytes = 0;
  isSyncing = false;
  /** It is complete and synced, and has been read back. */
  isDurable = false;

  constructor(number: number, path: string, address: number) {
    this.number = number;
    this.path = path;
    this.address = address;
  }

  /** The bytes at `address` if they are not in the file yet; else null. */
  unwrittenAt(address: number, length: number): Buffer | null {
    for (const block of this.unwritten) {
      const from = address - block.address;
      if (from >= 0 && from < block.length) return block.bytes.subarray(from, from + length);
    }
    return null;
  }
}

/** One for each tier. */
export class Segments {
  /** By address. */
  readonly all: Segment[] = [];
  sizeBytes = 0;
  liveBytes = 0;
  /** Why the last write has failed; null once all blocks are written again. */
  failure: DiskError | null = null;
  /** The segment that is appended to. */
  current: Segment | null = null;
  readonly #directory: TierDirectory;
  readonly #blockBytes: () => number;
  #end = 0;
  #open: Block | null = null;
  #failed: Block[] = [];
  /** The buffers of written blocks. Only a full garbage collection would free them. */
  readonly #spares: Buffer[] = [];
  #writeCount = 0;

  constructor(directory: TierDirectory, blockBytes: () => number) {
    this.#directory = directory;
    this.#blockBytes = blockBytes;
  }

  /** As in TierDirectoryOptions. */
  get deadBytesMax(): number | null {
    const { deadBytesMax } = this.#directory.options;
    return deadBytesMax === undefined ? Infinity : deadBytesMax();
  }

  /** Blocks are being written in the background. */
  get isWriting(): boolean {
    return this.#writeCount > 0;
  }

  /** The address that the next `append` gives. */
  get end(): number {
    return this.#end;
  }

  /** Returns `length` bytes for the caller to fill at once. */
  append(length: number): Buffer {
    if (this.#open !== null && this.#open.length + length > this.#open.bytes.length) this.#closeBlock();
    const block = (this.#open ??= this.#newBlock(length));
    block.length += length;
    block.segment.sizeBytes += length;
    this.sizeBytes += length;
    this.#end += length;
    return block.bytes.subarray(block.length - length, block.length);
  }

  /** Adds a segment of a checkpoint behind the others. Throws DiskError, but not for a file that is lost. */
  restore({ address, number, sizeBytes }: NamedSegment): void {
    const directory = this.#directory;
    const segment = new Segment(number, directory.pathOf(number), address);
    directory.retain(number);
    this.all.push(segment);
    segment.sizeBytes = sizeBytes;
    segment.isDurable = true;
    this.sizeBytes += sizeBytes;
    this.#end = address + sizeBytes;
    const error = failureOf(() => (segment.file = directory.open(number)));
    if (error?.leavesOpen === true) throw error;
  }

  /** Syncs what has been written; no sync is under way. A failure of the sync itself ends the process. */
  sync(segment: Segment, done: (error: DiskError | null) => void): void {
    const { unsyncedBytes } = segment;
    segment.isSyncing = true;
    segment.file!.syncInBackground((error) => {
      segment.isSyncing = false;
      if (error === null) segment.unsyncedBytes -= unsyncedBytes;
      // The system may have dropped the bytes, and another sync would not tell.
      else if (segment.file !== null && !unopenedCodes.has(error.code))
        this.#directory.options.failed({ error, isFatal: true });
      done(error);
    }, true);
  }

  /** One whose file has been deleted from outside, and whose pages have yet to be moved. */
  get missing(): Segment | undefined {
    return this.all.find(({ isLeaving, number }) => !isLeaving && this.#directory.isMissing(number));
  }

  /** Null if its segment has been removed. */
  segmentOf(address: number): Segment | null {
    const { all } = this;
    let low = 0;
    for (let high = all.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (all[middle]!.address <= address) low = middle + 1;
      else high = middle;
    }
    const segment = all[low - 1];
    return segment !== undefined && address < segment.address + segment.sizeBytes ? segment : null;
  }

  /** The frame at `address` has become live, or with negative `bytes` dead. */
  countLive(address: number, bytes: number): void {
    const segment = this.segmentOf(address);
    if (segment === null) return;
    segment.liveBytes += bytes;
    this.liveBytes += bytes;
  }

  /** Later bytes go to another segment. */
  endSegment(): void {
    this.#closeBlock();
    this.current = null;
  }

  /** Writes the blocks again whose writes have failed. */
  retry(): void {
    while (this.#failed.length > 0 && this.#writeNow(this.#failed[0]!) === null) this.#failed.shift();
    if (this.#failed.length === 0) this.failure = null;
  }

  remove(segment: Segment): void {
    this.all.splice(this.all.indexOf(segment), 1);
    this.sizeBytes -= segment.sizeBytes;
    segment.unwritten.length = 0;
    this.#failed = this.#failed.filter((block) => block.segment !== segment);
    if (segment === this.current) this.current = this.#open = null;
    segment.file = null;
    this.#directory.release(segment.number);
  }

  #newBlock(length: number): Block {
    const blockBytes = this.#blockBytes();
    const usualBytes = this.liveBytes * segmentShare;
    const fittingBytes = Math.min(usualBytes, (this.deadBytesMax ?? 0) * deadShare);
    const wantedBytes = Math.max(blocksPerSegmentMin * blockBytes, usualBytes / 2, fittingBytes);
    if (this.current === null || this.current.sizeBytes >= Math.min(wantedBytes, segmentBytesMax)) {
      const number = this.#directory.newNumber();
      this.all.push((this.current = new Segment(number, this.#directory.pathOf(number), this.#end)));
    }
    const size = Math.max(length, blockBytes);
    const spare = size === blockBytes ? this.#spares.pop() : undefined;
    const bytes = spare?.length === size ? spare : Buffer.allocUnsafeSlow(size);
    const block = { segment: this.current, address: this.#end, bytes, length: 0 };
    this.current.unwritten.push(block);
    return block;
  }

  #closeBlock(): void {
    const block = this.#open;
    if (block === null) return;
    this.#open = null;
    const { address, bytes, length, segment } = block;
    if (segment.file === null || this.#writeCount >= backgroundWritesMax) {
      if (this.#writeNow(block) !== null) this.#failed.push(block);
      return;
    }
    this.#writeCount++;
    segment.file.writeInBackground(bytes.subarray(0, length), address - segment.address, (error) => {
      this.#writeCount--;
      if (!segment.unwritten.includes(block)) return;
      if (this.#ended(block, error) !== null) this.#failed.push(block);
    });
  }

  #writeNow(block: Block): DiskError | null {
    const { address, bytes, length, segment } = block;
    const error = failureOf(() => {
      segment.file ??= this.#directory.create(segment.number);
      segment.file.write(bytes.subarray(0, length), address - segment.address);
    });
    return this.#ended(block, error);
  }

  #ended(block: Block, error: DiskError | null): DiskError | null {
    if (error !== null) return (this.failure = error);
    const { segment } = block;
    const { unwritten } = segment;
    unwritten.splice(unwritten.indexOf(block), 1);
    if (block.bytes.length === this.#blockBytes() && this.#spares.length < backgroundWritesMax)
      this.#spares.push(block.bytes);
    this.#directory.counters.writtenBytes += block.length;
    segment.unsyncedBytes += block.length;
    const isTemporary = this.#directory.options.temporaryPrefix !== undefined;
    if (segment.unsyncedBytes >= unsyncedBytesMax && !segment.isSyncing && !isTemporary)
      this.sync(segment, () => undefined);
    return null;
  }
}
