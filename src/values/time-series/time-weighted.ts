// The time-weighted average: the area under the straight lines between the samples of a bucket, divided by its width. The lines reach the
// edges of the bucket where it has a neighbouring sample. A bucket is walked from its entry to its exit, which for TS.REVRANGE is backwards.

import type { Aggregation } from "./aggregations.ts";
import type { Sample } from "./samples.ts";

/** The places in the state. `spanFrom` and `spanTo` are the times between which the area is known. */
const area = 0;
const lastTime = 1;
const lastValue = 2;
const entry = 3;
const exit = 4;
const spanFrom = 5;
const spanTo = 6;
const lacksPrevious = 7;
const count = 8;

export const timeWeighted: Aggregation = {
  name: "twa",
  // The last number tells the direction in Redis, and is 0 for a rule.
  layout: "duduuuuuuu",
  initial: [0, 0, 0, 0, 0, 0, 0, 1, 0, 0],
  empty: NaN,
  add(state, { times, values }, from, to) {
    const before = state[count]!;
    for (let at = from; at < to; at++) {
      const time = times[at]!;
      const value = values[at]!;
      if (value !== value) continue;
      if (state[count]!++ > 0)
        state[area]! += ((state[lastValue]! + value) * Math.abs(time - state[lastTime]!)) / 2;
      else if (state[lacksPrevious] !== 0) state[spanFrom] = time;
      else {
        state[spanFrom] = state[entry]!;
        state[area]! += areaToEdge({ time, value }, lastSampleOf(state), state[entry]!);
      }
      state[spanTo] = state[lastTime] = time;
      state[lastValue] = value;
    }
    return state[count]! - before;
  },
  result(state) {
    const width = Math.abs(state[spanTo]! - state[spanFrom]!);
    return width === 0 ? state[lastValue]! : state[area]! / width;
  },
};

/** To be called on a state that was reset. `previous` is the neighbour at the entry. */
export function enterBucket(
  state: number[],
  entryTime: number,
  exitTime: number,
  previous: Sample | null,
): void {
  state[entry] = entryTime;
  state[exit] = exitTime;
  if (previous === null) return;
  state[lastTime] = previous.time;
  state[lastValue] = previous.value;
  state[lacksPrevious] = 0;
}

/** To be called after the samples of the bucket, with the neighbour at the exit. */
export function leaveBucket(state: number[], next: Sample | null): void {
  if (next === null || Number.isNaN(next.value)) return;
  state[area]! += areaToEdge(lastSampleOf(state), next, state[exit]!);
  state[spanTo] = state[exit]!;
}

/** The sample that was added last. */
export function lastSampleOf(state: readonly number[]): Sample {
  return { time: state[lastTime]!, value: state[lastValue]! };
}

/** The value at `time` on the line through two samples. */
export function interpolated(earlier: Sample, later: Sample, time: number): number {
  return (
    earlier.value + ((time - earlier.time) * (later.value - earlier.value)) / (later.time - earlier.time)
  );
}

function areaToEdge(inside: Sample, outside: Sample, edge: number): number {
  const atEdge =
    inside.time < outside.time ? interpolated(inside, outside, edge) : interpolated(outside, inside, edge);
  return ((atEdge + inside.value) * Math.abs(edge - inside.time)) / 2;
}
