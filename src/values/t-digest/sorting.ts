// Sorts the nodes of a t-digest by their means. Nodes are pairs of a mean and a weight in one array.
//
// The order of nodes with equal means decides which of them are merged. So this is the quicksort that gives RedisBloom's order: the pivot
// is the middle node, and the smaller nodes are collected from the left. Unlike there, equal means and bad pivots take no quadratic time.

import { depthOf } from "../../base/step-costs.ts";

/** Enough for any order of the nodes at the default compression. */
const freeComparisons = 200_000;
/** Random nodes need 1.4. With more, the worst order at the highest compression would exceed the budget of a command. */
const comparisonsPerLevelMax = 3;
const stepsPerComparison = 1;
const stepsPerPivot = 4;
/** For each node and level of the stable sort. */
const stepsPerStableComparison = 4;

/** Sorts the first `count` nodes, and returns the steps that this has taken. No mean is NaN. O(n log n). */
export function sortNodes(nodes: Float64Array, count: number): number {
  const comparisonsMax = freeComparisons + comparisonsPerLevelMax * count * depthOf(count);
  let comparisons = 0;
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
    const border = isLeast ? first : collectSmaller(nodes, first, last);
    if (!isLeast) comparisons += last - first;
    swap(nodes, border, last);
    ranges.push(first, border - 1, border + 1, last);
  }
  const steps = count * stepsPerPivot + comparisons * stepsPerComparison;
  if (ranges.length === 0) return steps;
  sortStably(nodes, count);
  return steps + count * depthOf(count) * stepsPerStableComparison;
}

/** Moves the nodes of `[first, pivot)` with a lower mean than the pivot's to the front, and returns their end. */
function collectSmaller(nodes: Float64Array, first: number, pivot: number): number {
  const mean = nodes[2 * pivot]!;
  let end = first;
  for (let at = first; at < pivot; at++) if (nodes[2 * at]! < mean) swap(nodes, end++, at);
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
