// Long computations that let other work run in between. They are generators: each loop whose length depends on the data reports its steps
// to a budget, and yields when that says that the slice is over. With a budget that has no slices, they never yield.
//
//   for (const row of rows) {
//     budget.spend(10);
//     …
//     if (budget.isSliceOver) yield;
//   }

import type { Budget } from "./budget.ts";

/** Call one from another with `yield*`. */
export type Sliced<Result = void> = Generator<void, Result, void>;

/** So many items are sorted at once, in about a millisecond. */
const runLength = 1024;
/** The runtime sorts up to so many items by another algorithm once the caller is compiled. */
const shortRunLength = 16;

/** Runs `work` without pauses. */
export function completed<Result>(work: Generator<unknown, Result, undefined>): Result {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** For slices that end by their steps alone. */
export function stoppedClock(): number {
  return 0;
}

/** A computation that has its result already. */
export function* unsliced<Result>(result: Result): Sliced<Result> {
  yield* [];
  return result;
}

/** `visit` reports its own steps. */
export function* forEachInSlices<Item>(
  items: Iterable<Item>,
  budget: Budget,
  visit: (item: Item) => void,
): Sliced {
  for (const item of items) {
    budget.spend(1);
    visit(item);
    if (budget.isSliceOver) yield;
  }
}

/** `convert` reports its own steps. */
export function* mapInSlices<Item, Result>(
  items: Iterable<Item>,
  budget: Budget,
  convert: (item: Item) => Result,
): Sliced<Result[]> {
  const results: Result[] = [];
  yield* forEachInSlices(items, budget, (item) => results.push(convert(item)));
  return results;
}

/** A stable merge sort. The result may be `items`, which are reordered in any case. */
export function* sortInSlices<Item>(
  items: Item[],
  budget: Budget,
  compare: (one: Item, other: Item) => number,
): Sliced<Item[]> {
  const { length } = items;
  if (length <= runLength) return sortRun(items, compare);
  for (let from = 0; from < length; from += runLength) {
    const run = sortRun(items.slice(from, from + runLength), compare);
    for (let at = 0; at < run.length; at++) items[from + at] = run[at]!;
    budget.spend(30 * runLength);
    if (budget.isSliceOver) yield;
  }
  let [source, target] = [items, items.slice()];
  for (let width = runLength; width < length; width *= 2) {
    for (let from = 0; from < length; from += 2 * width) {
      const middle = Math.min(length, from + width);
      const to = Math.min(length, middle + width);
      for (let at = from, left = from, right = middle; at < to; at++) {
        const isLeft = right === to || (left < middle && compare(source[left]!, source[right]!) <= 0);
        target[at] = source[isLeft ? left++ : right++]!;
        budget.spend(3);
        if (budget.isSliceOver) yield;
      }
    }
    [source, target] = [target, source];
  }
  return source;
}

/** Sorts in place. Equal inputs always take the same comparisons, so that the steps that `compare` spends repeat. */
function sortRun<Item>(items: Item[], compare: (one: Item, other: Item) => number): Item[] {
  if (items.length > shortRunLength) return items.sort(compare);
  for (let next = 1; next < items.length; next++) {
    const item = items[next]!;
    let at = next;
    for (; at > 0 && compare(items[at - 1]!, item) > 0; at--) items[at] = items[at - 1]!;
    items[at] = item;
  }
  return items;
}
