// How often keys are used, for the policies that evict what is used least: Redis' counter of 8 bits, which grows with the logarithm
// of the accesses and shrinks with the minutes without any. It needs no memory of its own:
// it is stored in the fractional part of the time of the last access.
//
//   accessedMs   1790000000000.  01100100        41 bits of milliseconds, then the counter; the 53 of a double last until the year 3084
//
// Like that time, it is not replicated: whether an access counts is random.

import { SeededRandom } from "../base/random.ts";

/** The counter of a new key, so that it is not evicted before it can be used again. */
const frequencyOfNew = 5;
const frequencyMax = 255;
const scale = 256;
const minuteMs = 60_000;

export interface FrequencyOptions {
  /** The higher, the more accesses the counter tells apart, and the slower it grows. */
  readonly logFactor: () => number;
  /** The idle minutes after which the counter drops by one; 0 for never. */
  readonly decayMinutes: () => number;
}

export class AccessFrequency {
  readonly #options: FrequencyOptions;
  readonly #random = new SeededRandom(0);

  constructor(options: FrequencyOptions) {
    this.#options = options;
  }

  /** The `accessedMs` of a key that is created at `nowMs`. */
  ofNew(nowMs: number): number {
    return this.with(nowMs, frequencyOfNew);
  }

  /** As `ofNew`, for a key that brings its frequency along, in [0, 255]. */
  with(nowMs: number, frequency: number): number {
    return Math.floor(nowMs) + frequency / scale;
  }

  /** The `accessedMs` of a key after another access at `nowMs`. */
  afterAccess(accessedMs: number, nowMs: number): number {
    const frequency = this.at(accessedMs, nowMs);
    const lead = Math.max(0, frequency - frequencyOfNew);
    const isCounted =
      frequency < frequencyMax && this.#random.uint32() * (lead * this.#options.logFactor() + 1) < 2 ** 32;
    return this.with(Math.max(accessedMs, nowMs), isCounted ? frequency + 1 : frequency);
  }

  /** The frequency at `nowMs` of a key last accessed at `accessedMs`, in [0, 255]. */
  at(accessedMs: number, nowMs: number): number {
    const lastMs = Math.floor(accessedMs);
    const frequency = Math.floor((accessedMs - lastMs) * scale);
    const decayMinutes = this.#options.decayMinutes();
    if (decayMinutes === 0) return frequency;
    const minutes = Math.floor(nowMs / minuteMs) - Math.floor(lastMs / minuteMs);
    return Math.max(0, frequency - Math.max(0, Math.floor(minutes / decayMinutes)));
  }
}
