// A compaction rule of a source series, with the aggregate of its open bucket. That bucket is written to the destination when a sample
// arrives in a later one.

import { type Aggregation, bucketStartOf, resetState } from "./aggregations.ts";
import { type Sample, Samples } from "./samples.ts";
import { enterBucket, lastSampleOf, leaveBucket, timeWeighted } from "./time-weighted.ts";

/** The most rules of one series. Changing it needs a feature level. */
export const rulesMax = 1000;

/** In place of the start of the open bucket. */
export const noBucket = -1;

const oneSample = new Samples();
oneSample.reset(1);

/** Each fork of a series has its own copy. */
export class Rule {
  /** A key in the same database. */
  readonly destination: string;
  readonly aggregation: Aggregation;
  readonly durationMs: number;
  readonly alignment: number;
  /** The start of the open bucket, which is never negative, or `noBucket`. */
  openFrom = noBucket;
  /** The aggregation has taken a sample of the open bucket. */
  hasSamples = false;
  state: number[];

  constructor(destination: string, aggregation: Aggregation, durationMs: number, alignment: number) {
    this.destination = destination;
    this.aggregation = aggregation;
    this.durationMs = durationMs;
    this.alignment = alignment;
    this.state = [...aggregation.initial];
  }

  /** The open bucket as a sample; null if it has none. */
  get openSample(): Sample | null {
    const isOpen = this.openFrom !== noBucket && this.hasSamples;
    return isOpen ? { time: this.openFrom, value: this.aggregation.result(this.state) } : null;
  }

  copy(destination: string = this.destination): Rule {
    const copy = new Rule(destination, this.aggregation, this.durationMs, this.alignment);
    copy.openFrom = this.openFrom;
    copy.hasSamples = this.hasSamples;
    copy.state = [...this.state];
    return copy;
  }

  /** The first time of the bucket that has `time`. */
  startOf(time: number): number {
    return Math.max(0, bucketStartOf(time, this.durationMs, this.alignment));
  }

  /** The first time after that bucket. */
  endOf(time: number): number {
    return bucketStartOf(time, this.durationMs, this.alignment) + this.durationMs;
  }

  /** Takes the source's new latest sample. Returns the bucket that this has closed, if there is one to write. */
  add(time: number, value: number): Sample | null {
    const closed = this.startOf(time) > this.openFrom ? this.#open(time, value) : null;
    oneSample.times[0] = time;
    oneSample.values[0] = value;
    if (this.aggregation.add(this.state, oneSample, 0, 1) > 0) this.hasSamples = true;
    return closed;
  }

  #open(time: number, value: number): Sample | null {
    const { aggregation, state } = this;
    const isWeighted = aggregation === timeWeighted;
    if (isWeighted) leaveBucket(state, { time, value });
    const closed = this.openSample;
    const previous = isWeighted && closed !== null ? lastSampleOf(state) : null;
    resetState(aggregation, state);
    this.openFrom = this.startOf(time);
    this.hasSamples = false;
    if (isWeighted) enterBucket(state, this.openFrom, this.endOf(time), previous);
    return closed;
  }
}
