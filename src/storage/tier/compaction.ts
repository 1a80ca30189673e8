// Frees the space of dead pages: reads the segment with the smallest live share, has its live pages appended again, and removes it.
// A segment that cannot be parsed stays until its pages are dead. Their checksums decide whether they can be used.

import { failureOf } from "../disk/disk.ts";
import { forEachFrame } from "./frames.ts";
import type { Segment, Segments } from "./segments.ts";

/** Moves the frame at `address` elsewhere if it is live. */
export type MoveFrame = (address: number, frame: Buffer) => void;

/** Dead bytes for each live byte: the ratio from which compaction runs in the background, and the ratio from which each append also compacts. */
const dueShare = 0.7;
const overdueShare = 0.9;
/** In blocks: fewer dead bytes are not worth the work. */
const deadBlocksMin = 4;
/** Each checkpoint ends a segment, however small. Beyond this count, the smallest are moved. */
const segmentCountMax = 256;

/** One for each tier. */
export class Compaction {
  /** All pages are about to die, so nothing is moved, and dead segments are removed at once. */
  isEmptying = false;
  readonly #segments: Segments;
  readonly #blockBytes: () => number;
  readonly #move: MoveFrame;
  #segment: Segment | null = null;
  /** Of the next frame in that segment, and its length if that is known. */
  #offset = 0;
  #nextLength = 0;
  /** The target of the background read whose result is wanted. */
  #reading: Buffer | null = null;
  #spare: Buffer | null = null;
  #pauseCount = 0;

  constructor(segments: Segments, blockBytes: () => number, move: MoveFrame) {
    this.#segments = segments;
    this.#blockBytes = blockBytes;
    this.#move = move;
  }

  /** A segment is being compacted in the background, or may be once its last block has been written. */
  get isWorking(): boolean {
    return this.#reading !== null || this.#segments.isWriting;
  }

  /** Starts to compact in the background if that is due. */
  poll(): void {
    const segment = this.#reading === null ? this.#segmentAbove(dueShare) : null;
    if (segment === null) return;
    const bytes = (this.#reading = this.#bufferFor(segment));
    segment.file!.readInBackground(bytes, this.#offset, (count) => {
      if (this.#reading !== bytes) return;
      this.#reading = null;
      this.#moveFrames(segment, bytes, count);
      this.poll();
    });
  }

  /** Compacts about `bytesMax` at once if background compaction does not keep up. */
  catchUp(bytesMax: number): void {
    for (let left = bytesMax; left > 0 && this.#hasDead(overdueShare);) {
      const segment = this.#segmentAbove(overdueShare);
      if (segment === null) return;
      const bytes = this.#bufferFor(segment);
      let count = 0;
      failureOf(() => (count = segment.file!.read(bytes, this.#offset)));
      this.#reading = null;
      this.#moveFrames(segment, bytes, count);
      left -= bytes.length;
    }
  }

  /** No page moves and no segment is removed until the returned function is called, once. */
  pause(): () => void {
    this.#pauseCount++;
    this.#reading = null;
    return () => void this.#pauseCount--;
  }

  stop(): void {
    this.#reading = this.#segment = null;
  }

  /** Less than `share` while the disk has no space for so many dead bytes. */
  #limited(share: number): number {
    const { deadBytesMax, liveBytes } = this.#segments;
    return share * Math.min(1, (deadBytesMax ?? Infinity) / (liveBytes * dueShare));
  }

  #hasDead(share: number): boolean {
    const { liveBytes, sizeBytes } = this.#segments;
    return sizeBytes - liveBytes > liveBytes * this.#limited(share) + deadBlocksMin * this.#blockBytes();
  }

  /** The segment to read from next; null if there are too few dead bytes, or no space to move live ones to. */
  #segmentAbove(share: number): Segment | null {
    const segments = this.#segments;
    if (this.#pauseCount > 0) return null;
    const isFull = segments.failure !== null || segments.deadBytesMax === null;
    const areTooMany = segments.all.length > segmentCountMax;
    if (this.#segment?.liveBytes === 0) this.stop();
    const isDue = (): boolean => this.isEmptying || isFull || areTooMany || this.#hasDead(share);
    if (this.#segment === null || isFull || this.isEmptying)
      for (const dead of segments.all.filter(({ liveBytes }) => liveBytes === 0))
        if (dead.isLeaving || isDue()) segments.remove(dead);
    if (isFull || this.isEmptying) return null;
    const missing = this.#segment === null ? segments.missing : undefined;
    if (missing !== undefined) this.#begin(missing);
    else if (this.#segment === null && isDue())
      this.#choose(areTooMany ? ({ liveBytes }) => liveBytes : liveShareOf);
    return this.#segment;
  }

  /** Takes the segment with the lowest `rankOf`. */
  #choose(rankOf: (segment: Segment) => number): void {
    const segments = this.#segments;
    let best: Segment | null = null;
    for (const segment of segments.all) {
      if (segment.isLeaving || (segment.unwritten.length > 0 && segment !== segments.current)) continue;
      if (best === null || rankOf(segment) < rankOf(best)) best = segment;
    }
    if (best === null || (rankOf === liveShareOf && liveShareOf(best) * (1 + this.#limited(dueShare)) > 1))
      return;
    this.#begin(best);
  }

  #begin(segment: Segment): void {
    const segments = this.#segments;
    if (segment === segments.current) segments.endSegment();
    if (segment.unwritten.length > 0) return;
    segment.isLeaving = true;
    this.#segment = segment;
    this.#offset = this.#nextLength = 0;
  }

  #bufferFor({ sizeBytes }: Segment): Buffer {
    const length = Math.min(Math.max(this.#blockBytes(), this.#nextLength), sizeBytes - this.#offset);
    const spare = this.#spare;
    this.#spare = null;
    return spare?.length === length ? spare : Buffer.allocUnsafeSlow(length);
  }

  #moveFrames(segment: Segment, bytes: Buffer, count: number): void {
    const first = segment.address + this.#offset;
    const { nextLength, parsedBytes } = forEachFrame(bytes.subarray(0, count), (at, frame) =>
      this.#move(first + at, frame),
    );
    this.#nextLength = nextLength;
    this.#offset += parsedBytes;
    this.#spare = bytes;
    if (count < bytes.length || this.#offset + nextLength > segment.sizeBytes) this.#segment = null;
  }
}

function liveShareOf({ liveBytes, sizeBytes }: Segment): number {
  return liveBytes / sizeBytes;
}
