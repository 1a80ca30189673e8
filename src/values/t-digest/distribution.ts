// What a compressed t-digest says about its observations. The observations of a node are taken to lie evenly around its mean, half on
// each side; the only observation of a node, the minimum and the maximum are exact. The formulas round as RedisBloom's do.

import { firstWhere } from "../../base/binary-search.ts";
import type { Header } from "./header.ts";

/** Never changes. Each estimate is NaN without observations, and takes O(log n) with n nodes unless it says otherwise. */
export class Distribution {
  /** Of the compressed digest. */
  readonly header: Header;
  /** For each node: its mean, its weight, and the weight of all nodes before it. */
  readonly #rows: number[] = [];

  /** `nodes` has the mean and the weight of each node, in the order of the means. */
  constructor(header: Header, nodes: Float64Array) {
    this.header = header;
    for (let at = 0, before = 0; at < header.nodeCount; before += nodes[2 * at++ + 1]!)
      this.#rows.push(nodes[2 * at]!, nodes[2 * at + 1]!, before);
  }

  meanAt(node: number): number {
    return this.#rows[3 * node]!;
  }

  weightAt(node: number): number {
    return this.#rows[3 * node + 1]!;
  }

  /** The value that has `rank` observations below it. `rank` is in `[0, weight]`, and need not be an integer. */
  valueAt(rank: number): number {
    const { max, min, nodeCount, weight } = this.header;
    if (nodeCount <= 1) return nodeCount === 0 ? NaN : this.meanAt(0);
    const last = nodeCount - 1;
    const firstHalf = this.weightAt(0) / 2;
    const lastHalf = this.weightAt(last) / 2;
    if (firstHalf > 0.5 && rank < firstHalf)
      return min + ((rank - 1) / (firstHalf - 1)) * (this.meanAt(0) - min);
    if (rank > weight - 1) return max;
    if (lastHalf > 0.5 && weight - rank <= lastHalf)
      return max - ((weight - rank - 1) / (lastHalf - 1)) * (max - this.meanAt(last));
    const right = firstWhere(1, nodeCount, (node) => this.#centreOf(node) > rank);
    return right > last ? max : this.#valueBetween(right - 1, right, rank);
  }

  /** The share of the observations that are below `value`, plus half of those that equal it. */
  shareBelow(value: number): number {
    const { max, min, nodeCount, weight } = this.header;
    if (nodeCount === 0) return NaN;
    if (value < min || value > max) return value < min ? 0 : 1;
    if (nodeCount === 1) return 0.5;
    const last = nodeCount - 1;
    if (value < this.meanAt(0)) return this.#tailWeight(0, value - min, this.meanAt(0) - min) / weight;
    if (value > this.meanAt(last))
      return 1 - this.#tailWeight(last, max - value, max - this.meanAt(last)) / weight;
    const right = firstWhere(0, last, (node) => this.meanAt(node) >= value);
    if (this.meanAt(right) !== value) return this.#weightBetween(right - 1, right, value) / weight;
    if (right === last) return 1 - 0.5 / weight;
    const end = firstWhere(right, nodeCount, (node) => this.meanAt(node) > value);
    const equalWeight = this.#before(end) - this.#before(right);
    return (this.#before(right) + equalWeight / 2) / weight;
  }

  /** The mean of the observations between two shares of them. O(n). */
  trimmedMean(lowShare: number, highShare: number): number {
    const { nodeCount, weight } = this.header;
    if (nodeCount === 1) return this.meanAt(0);
    const from = Math.floor(weight * lowShare);
    const to = Math.ceil(weight * highShare);
    let sum = 0;
    let count = 0;
    for (let node = 0; node < nodeCount && this.#before(node) < to; node++) {
      const cut = Math.min(Math.max(0, from - this.#before(node)), this.weightAt(node));
      const taken = Math.min(to - this.#before(node), this.weightAt(node) - cut);
      sum += this.meanAt(node) * taken;
      count += taken;
    }
    return sum / count;
  }

  /** `rank` is between the centres of the two neighbours. */
  #valueBetween(left: number, right: number, rank: number): number {
    const low = this.meanAt(left);
    const high = this.meanAt(right);
    const fromLeft = rank - this.#centreOf(left) - this.#exactHalfOf(left);
    const fromRight = this.#centreOf(right) - rank - this.#exactHalfOf(right);
    if (this.weightAt(left) === 1 && fromLeft < 0) return low;
    if (this.weightAt(right) === 1 && fromRight <= 0) return high;
    const value = (low * fromRight + high * fromLeft) / (fromRight + fromLeft);
    return value < low ? low : value < high ? value : high;
  }

  /** The weight below `value`, which is between the means of the two neighbours. */
  #weightBetween(left: number, right: number, value: number): number {
    const from = this.#centreOf(left) + this.#exactHalfOf(left);
    const spread = this.#centreOf(right) - this.#exactHalfOf(right) - from;
    if (spread === 0) return from;
    return from + (spread * (value - this.meanAt(left))) / (this.meanAt(right) - this.meanAt(left));
  }

  /** The weight up to `distance` from the minimum or maximum, which is `width` from the mean of the outermost node. */
  #tailWeight(node: number, distance: number, width: number): number {
    return distance === 0 ? 0.5 : 1 + (distance / width) * (this.weightAt(node) / 2 - 1);
  }

  /** The weight on each side of a node's centre that lies exactly at its mean. */
  #exactHalfOf(node: number): number {
    return this.weightAt(node) === 1 ? 0.5 : 0;
  }

  #centreOf(node: number): number {
    return this.#before(node) + this.weightAt(node) / 2;
  }

  /** `node` may be the count of the nodes. */
  #before(node: number): number {
    return node === this.header.nodeCount ? this.header.weight : this.#rows[3 * node + 2]!;
  }
}
