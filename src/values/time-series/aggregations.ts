// The functions that reduce the samples of a bucket to one value. They add in the order of RedisTimeSeries and use only exactly rounded
// operations, so their results are the same to the last bit.

import type { Samples } from "./samples.ts";
import { timeWeighted } from "./time-weighted.ts";

/** A state is the numbers that an RDB file has for a rule, in their order. */
export interface Aggregation {
  readonly name: string;
  /** For each number of the state: `d` if it is a double in RDB files, and `u` if it is an unsigned integer. */
  readonly layout: string;
  readonly initial: readonly number[];
  /** The result of a bucket for which `add` has taken no sample. "previous": that of the bucket before, so the state is never reset. */
  readonly empty: number | "previous";
  /** Adds the samples in `[from, to)`, and returns how many it has taken. Most functions skip NaN. */
  add(state: number[], samples: Samples, from: number, to: number): number;
  result(state: readonly number[]): number;
}

type Adder = Aggregation["add"];

const addExtremes: Adder = (state, { values }, from, to) => {
  let max = state[0]!;
  let min = state[1]!;
  let count = 0;
  for (let at = from; at < to; at++) {
    const value = values[at]!;
    if (value > max) max = value;
    if (value < min) min = value;
    if (value === value) count++;
  }
  state[0] = max;
  state[1] = min;
  return count;
};

const addToSum: Adder = (state, { values }, from, to) => {
  let sum = state[0]!;
  let count = 0;
  for (let at = from; at < to; at++) {
    const value = values[at]!;
    if (value !== value) continue;
    sum += value;
    count++;
  }
  state[0] = sum;
  return count;
};

/** The state is the sum, the count and 0. Once the sum has overflowed, it is the mean, the count and 1. */
const addToMean: Adder = (state, samples, from, to) => {
  const [sum = 0, before = 0] = state;
  if (state[2] === 0) {
    state[1] = before + addToSum(state, samples, from, to);
    if (Number.isFinite(state[0])) return state[1] - before;
    [state[0], state[1]] = [sum, before];
  }
  for (const value of samples.values.subarray(from, to)) {
    if (value !== value) continue;
    const count = ++state[1]!;
    if (state[2] === 0 && Number.isFinite(state[0]! + value)) state[0]! += value;
    else {
      const mean = state[2] === 0 ? state[0]! / Math.max(1, count - 1) : state[0]!;
      state[0] = Number.isFinite(mean) ? mean + (value / count - mean / count) : mean + value;
      state[2] = 1;
    }
  }
  return state[1]! - before;
};

/** The state is the sum, the sum of squares, and the count. */
const addMoments: Adder = (state, samples, from, to) => {
  const { values } = samples;
  let squares = state[1]!;
  for (let at = from; at < to; at++) {
    const value = values[at]!;
    if (value === value) squares += value * value;
  }
  const count = addToSum(state, samples, from, to);
  state[1] = squares;
  state[2]! += count;
  return count;
};

const addFirst: Adder = (state, samples, from, to) => {
  for (let at = from; at < to && state[1] !== 0; at++)
    if (!Number.isNaN(samples.values[at])) [state[0], state[1]] = [samples.values[at]!, 0];
  return countOfNumbers(samples, from, to);
};

const addLast: Adder = (state, samples, from, to) => {
  let at = to - 1;
  while (at >= from && Number.isNaN(samples.values[at])) at--;
  if (at >= from) state[0] = samples.values[at]!;
  return countOfNumbers(samples, from, to);
};

function countOfNumbers({ values }: Samples, from: number, to: number): number {
  let count = 0;
  for (let at = from; at < to; at++) if (values[at] === values[at]) count++;
  return count;
}

function variance([sum = 0, squares = 0, count = 0]: readonly number[]): number {
  const mean = sum / count;
  return (squares - (2 * sum * sum) / count + mean * mean * count) / count;
}

function sampleVariance(state: readonly number[]): number {
  const count = state[2]!;
  return count === 1 ? 0 : (variance(state) * count) / (count - 1);
}

const firstNumber: Aggregation["result"] = (state) => state[0]!;

function extreme(name: string, result: Aggregation["result"]): Aggregation {
  const initial = [-Number.MAX_VALUE, Number.MAX_VALUE];
  return { name, layout: "dd", initial, empty: NaN, add: addExtremes, result };
}

function spread(name: string, result: Aggregation["result"]): Aggregation {
  return { name, layout: "ddu", initial: [0, 0, 0], empty: NaN, add: addMoments, result };
}

function counter(name: string, countOf: typeof countOfNumbers): Aggregation {
  const add: Adder = (state, samples, from, to) => {
    const count = countOf(samples, from, to);
    state[0]! += count;
    return count;
  };
  return { name, layout: "d", initial: [0], empty: 0, add, result: firstNumber };
}

/** RDB files and snapshots have a function's position, counted from 1. */
export const aggregations: readonly Aggregation[] = [
  extreme("min", (state) => state[1]!),
  extreme("max", firstNumber),
  { name: "sum", layout: "d", initial: [0], empty: 0, add: addToSum, result: firstNumber },
  {
    name: "avg",
    layout: "ddu",
    initial: [0, 0, 0],
    empty: NaN,
    add: addToMean,
    result: (state) => (state[2] === 0 ? state[0]! / state[1]! : state[0]!),
  },
  counter("count", countOfNumbers),
  { name: "first", layout: "du", initial: [0, 1], empty: NaN, add: addFirst, result: firstNumber },
  { name: "last", layout: "d", initial: [NaN], empty: "previous", add: addLast, result: firstNumber },
  extreme("range", (state) => state[0]! - state[1]!),
  spread("std.p", (state) => Math.sqrt(variance(state))),
  spread("std.s", (state) => Math.sqrt(sampleVariance(state))),
  spread("var.p", variance),
  spread("var.s", sampleVariance),
  timeWeighted,
  counter("countnan", (samples, from, to) => to - from - countOfNumbers(samples, from, to)),
  counter("countall", (_samples, from, to) => to - from),
];

/** In any case. */
export function aggregationNamed(name: string): Aggregation | undefined {
  const lower = name.toLowerCase();
  return aggregations.find((each) => each.name === lower);
}

/** Prepares `state` for the next bucket. */
export function resetState({ empty, initial }: Aggregation, state: number[]): void {
  if (empty !== "previous") for (let at = 0; at < initial.length; at++) state[at] = initial[at]!;
}

/** The start of the bucket that has `time`. It may be negative; replies and rules use 0 for that. */
export function bucketStartOf(time: number, durationMs: number, alignment: number): number {
  const offset = (time - alignment) % durationMs;
  return time - (offset < 0 ? offset + durationMs : offset);
}
