// Reads one segment in the background, and checks its live pages. It follows the frames, so that it reads in large blocks. If a corrupt head
// keeps it from finding all live pages that way, it reads them by their places.

import type { Clock } from "../../base/clock.ts";
import { forEachFrame } from "./frames.ts";
import type { Segment } from "./segments.ts";

/** Both report the corrupt pages that they find. */
export interface CheckedPages {
  /** Whether the frame is live. */
  checkFrame(address: number, frame: Buffer): boolean;
  /** Checks all pages in the segment, with pauses. */
  checkPlaces(segment: Segment): Generator<void, void, void>;
}

export interface SegmentCheckOptions {
  readonly clock: Pick<Clock, "after">;
  readonly pages: CheckedPages;
  readonly blockBytes: number;
  /** After each block. */
  readonly pauseMs: number;
  /** Called once, later; also if the segment is removed meanwhile. */
  readonly done: () => void;
}

/** For a segment that is written whole. */
export class SegmentCheck {
  readonly #segment: Segment;
  readonly #options: SegmentCheckOptions;
  #buffer = Buffer.alloc(0);
  #offset = 0;
  #liveBytes = 0;

  constructor(segment: Segment, options: SegmentCheckOptions) {
    this.#segment = segment;
    this.#options = options;
    options.clock.after(0, () => this.#read(0));
  }

  #read(lengthMin: number): void {
    const { blockBytes, clock, done, pages, pauseMs } = this.#options;
    const segment = this.#segment;
    if (segment.file === null) return done();
    const length = Math.min(Math.max(blockBytes, lengthMin), segment.sizeBytes - this.#offset);
    if (this.#buffer.length < length) this.#buffer = Buffer.allocUnsafeSlow(length);
    const bytes = this.#buffer.subarray(0, length);
    segment.file.readInBackground(bytes, this.#offset, (count) => {
      if (segment.file === null) return done();
      const { nextLength, parsedBytes } = forEachFrame(bytes.subarray(0, count), (at, frame) => {
        if (pages.checkFrame(segment.address + this.#offset + at, frame)) this.#liveBytes += frame.length;
      });
      this.#offset += parsedBytes;
      const hasMore = count === length && this.#offset + nextLength <= segment.sizeBytes;
      if (hasMore) clock.after(pauseMs, () => this.#read(nextLength));
      else if (this.#offset === segment.sizeBytes && this.#liveBytes >= segment.liveBytes) done();
      else this.#step(pages.checkPlaces(segment));
    });
  }

  #step(steps: Generator<void, void, void>): void {
    const { clock, done } = this.#options;
    if (this.#segment.file === null || steps.next().done === true) done();
    else clock.after(1, () => this.#step(steps));
  }
}
