// A t-digest in one array, on which a command works before it stores the result. So a command that fails has changed nothing, and a read
// can compress the nodes without changing the key.
//
// Nodes are joined by the rule of the merging digest with the scale function k2 (Dunning and Ertl, 2019). The order of the operations is
// RedisBloom's, so that both round alike, and the logarithm is the same on every processor.

import { type Budget, CommandError } from "../../base/budget.ts";
import { logarithm } from "../../base/numbers/powers.ts";
import { completed, type Sliced } from "../../base/slices.ts";
import { type Header, weightLimit } from "./header.ts";
import { nodesPerStep, sortingNodes } from "./sorting.ts";

export const overflowError = "ERR T-Digest: overflow detected";
const stepsPerLogarithm = 3000;
const stepsPerNode = 4;

/** Its methods throw BudgetError, also when the weights overflow. */
export class Draft {
  readonly header: Header;
  /** The mean and the weight of each node. */
  readonly nodes: Float64Array;
  readonly #budget: Budget;

  /** With space for the nodes of `header`, which the caller fills in, and for `addedCount` calls of `add`. */
  constructor(header: Header, addedCount: number, budget: Budget) {
    const length = Math.min(header.capacity, header.nodeCount + addedCount);
    budget.spend(length);
    this.header = header;
    this.nodes = new Float64Array(2 * length);
    this.#budget = budget;
  }

  /** The bytes of the nodes, not a copy. All supported processors store the lowest byte first. */
  get bytes(): Buffer {
    return Buffer.from(this.nodes.buffer, 0, 2 * this.header.nodeCount * Float64Array.BYTES_PER_ELEMENT);
  }

  /** `mean` is finite. */
  add(mean: number, weight: number): void {
    const { header, nodes } = this;
    this.#budget.spend(stepsPerNode);
    if (header.freeCount <= 0) this.compress();
    if (header.freeCount < 0 || header.weight + weight >= weightLimit) throw new CommandError(overflowError);
    nodes[2 * header.nodeCount] = mean;
    nodes[2 * header.nodeCount + 1] = weight;
    header.countNode(mean, weight);
  }

  /** Merges all nodes. A single observation stays unmerged, as in RedisBloom. */
  compress(): void {
    completed(this.compressing());
  }

  /** As `compress`, with pauses. */
  *compressing(): Sliced {
    const { header } = this;
    const { nodeCount, weight } = header;
    if (nodeCount === header.mergedCount || weight <= 1) return;
    const sortSteps = yield* sortingNodes(this.nodes, nodeCount);
    this.#budget.spend(sortSteps + nodeCount * stepsPerNode + stepsPerLogarithm);
    const scale = header.compression / (2 * Math.PI * weight * logarithm(weight));
    header.nodeCount = header.mergedCount = yield* joinNeighbours(this.nodes, nodeCount, weight, scale);
    header.mergedWeight = weight;
    header.unmergedWeight = 0;
    if (header.compressionCount < Number.MAX_SAFE_INTEGER) header.compressionCount++;
  }
}

/** Joins sorted nodes while their weight stays within the bound at both of their ends. Returns how many are left. */
function* joinNeighbours(
  nodes: Float64Array,
  count: number,
  totalWeight: number,
  scale: number,
): Sliced<number> {
  let last = 0;
  let weightBefore = 0;
  for (let at = 2; at < 2 * count; at += 2) {
    if (at % nodesPerStep === 0) yield;
    const mean = nodes[at]!;
    const weight = nodes[at + 1]!;
    const joinedWeight = nodes[last + 1]! + weight;
    const from = weightBefore / totalWeight;
    const to = (weightBefore + joinedWeight) / totalWeight;
    if (joinedWeight * scale <= Math.min(from * (1 - from), to * (1 - to))) {
      nodes[last] = movedMean(nodes[last]!, mean, weight, joinedWeight);
      nodes[last + 1] = joinedWeight;
    } else {
      weightBefore += nodes[last + 1]!;
      last += 2;
      nodes[last] = mean;
      nodes[last + 1] = weight;
    }
  }
  return last / 2 + 1;
}

/** The mean of a node at `low` that is joined by `weight` at `high`. It is always finite: processors differ in the bits of NaN. */
function movedMean(low: number, high: number, weight: number, joinedWeight: number): number {
  const mean = low + ((high - low) * weight) / joinedWeight;
  if (Number.isFinite(mean)) return mean;
  const share = weight / joinedWeight;
  return Math.min(Math.max(low * (1 - share) + high * share, low), high);
}
