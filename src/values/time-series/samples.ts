// The samples of one chunk after decoding, in two columns.

import { firstWhere } from "../../base/binary-search.ts";

/** The latest timestamp. Redis allows 63 bits; doubles are exact up to here. */
export const timeMax = Number.MAX_SAFE_INTEGER;

export interface Sample {
  readonly time: number;
  readonly value: number;
}

/** A reusable buffer. The decoder leaves the samples in the order of their times. */
export class Samples {
  count = 0;
  times = new Float64Array(0);
  values = new Float64Array(0);
  /** The bits of `values`: for each the lower half, then the upper. */
  valueWords = new Int32Array(0);

  /** Makes space for `count` samples and one more. The contents are lost. */
  reset(count: number): void {
    this.count = count;
    if (count < this.times.length) return;
    this.times = new Float64Array(count + 1024);
    this.values = new Float64Array(count + 1024);
    this.valueWords = new Int32Array(this.values.buffer);
  }

  /** The index of the first sample at or after `time`; `count` if there is none. */
  indexOf(time: number): number {
    return firstWhere(0, this.count, (at) => this.times[at]! >= time);
  }

  /** May be called once after `reset`. */
  insert(at: number, time: number, value: number): void {
    this.times.copyWithin(at + 1, at, this.count)[at] = time;
    this.values.copyWithin(at + 1, at, this.count)[at] = value;
    this.count++;
  }

  /** Keeps the samples outside `[from, to)`. */
  remove(from: number, to: number): void {
    this.times.copyWithin(from, to, this.count);
    this.values.copyWithin(from, to, this.count);
    this.count -= to - from;
  }
}
