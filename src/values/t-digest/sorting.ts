// Sorts the nodes of a t-digest by their means. Nodes are pairs of a mean and a weight in one array.
//
// The order of nodes with equal means decides which of them are merged. So this is the quicksort that gives RedisBloom's order: the pivot
// is the middle node, and the smaller nodes are collected from the left. Unlike there, equal means and bad pivots take no quadratic time.

import type { Sliced } from "../../base/slices.ts";
import { depthOf } from "../../base/step-costs.ts";

/** Enough for any order of the nodes at the default compression. */
const freeComparisons = 200_000;
/** Random nodes need 1.4. With more, the worst order at the highest compression would exceed the budget of a command. */
const comparisonsPerLevelMax = 3;
/** Between two pauses. */
export const nodesPerStep = 32 * 1024;
const stepsPerComparison = 1;
const stepsPerPivot = 4;
/** For each node and level of the stable sort. */
const stepsPerStableComparison = 4;

/**
 * Sorts the first `count` nodes, and returns the steps that this has taken. No mean is NaN. O(n log n). The stable sort, which only an order
 * that was chosen for it needs, has no pauses.
 */
export function* sortingNodes(nodes: Float64Array, count: number): Sliced<number> {
  const comparisonsMax = freeComparisons + comparisonsPerLevelMax * count * depthOf(count);
  let comparisons = 0;
  let passedCount = 0;
  // Ranges to be sorted, each as its first node and its last.
  const ranges = [0, count - 1];
  while (ranges.length > 0 && comparisons <= comparisonsMax) {
    const last = ranges.pop()!;
    const first = ranges.pop()!;
    if (last - first === 1 && nodes[2 * first]! > nodes[2 * last]!) swap(nodes, first, last);
    if (last - first < 2) continue;
    swap(nodes, (first + last) >>> 1, last);
    // The node before a range is an earlier pivot, and no mean in the range is below it.
    const isLeast = first > 0 && nodes[2 * first - 2] === nodes[2 * last];
    let border = first;
    for (let from = first; !isLeast && from < last; from += nodesPerStep) {
      const to = Math.min(last, from + nodesPerStep);
      border = collectSmaller(nodes, { from, to, border }, nodes[2 * last]!);
      passedCount += to - from;
      if (passedCount >= nodesPerStep) yield void (passedCount = 0);
    }
    if (++passedCount >= nodesPerStep) yield void (passedCount = 0);
    if (!isLeast) comparisons += last - first;
    swap(nodes, border, last);
    ranges.push(first, border - 1, border + 1, last);
  }
  const steps = count * stepsPerPivot + comparisons * stepsPerComparison;
  if (ranges.length === 0) return steps;
  sortStably(nodes, count);
  return steps + count * depthOf(count) * stepsPerStableComparison;
}

/** Moves the nodes of `[from, to)` that are below `mean` to `border` and behind it, and returns their end. */
function collectSmaller(
  nodes: Float64Array,
  { border, from, to }: { readonly border: number; readonly from: number; readonly to: number },
  mean: number,
): number {
  let end = border;
  for (let at = from; at < to; at++) if (nodes[2 * at]! < mean) swap(nodes, end++, at);
  return end;
}

function sortStably(nodes: Float64Array, count: number): void {
  const old = nodes.slice(0, 2 * count);
  const order = Array.from({ length: count }, (_, at) => 2 * at).sort((a, b) => old[a]! - old[b]!);
  for (let at = 0; at < count; at++) {
    nodes[2 * at] = old[order[at]!]!;
    nodes[2 * at + 1] = old[order[at]! + 1]!;
  }
}

function swap(nodes: Float64Array, a: number, b: number): void {
  const mean = nodes[2 * a]!;
  const weight = nodes[2 * a + 1]!;
  nodes[2 * a] = nodes[2 * b]!;
  nodes[2 * a + 1] = nodes[2 * b + 1]!;
  nodes[2 * b] = mean;
  nodes[2 * b + 1] = weight;
}
