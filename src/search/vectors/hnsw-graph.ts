// A hierarchical navigable small world (Malkov and Yashunin, 2018) over the slots of a vector store. Every node is on level 0, and each
// higher level has one in `m` of those below it. A search descends greedily, and explores level 0 with a list of the `ef` best nodes.
//
// Edges are directed, and a node does not know who points to it. So a removal repairs the lists of its own neighbours, which are most of
// those. Other edges to its slot are skipped while the slot is free, and are long edges when it is used again, until they are pruned.
//
// Searches and changes work in slices, and the graph is valid at every pause. Only one change may be under way at a time.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { absent, GraphLinks } from "./graph-links.ts";
import { GraphWalk, type WalkOptions } from "./graph-walk.ts";
import type { Found } from "./slot-heap.ts";
import type { VectorStore } from "./vector-store.ts";

export interface GraphOptions {
  /** Edges of a node on each level; twice as many on level 0. At least 2. */
  readonly m: number;
  /** The `ef` with which the neighbours of a new node are searched. */
  readonly efConstruction: number;
}

/** The walk of a search with a larger `ef` is not kept for the next one, because of its memory. */
const reusedEfMax = 4096;

/** All distances are the store's estimates. */
export class HnswGraph {
  readonly links: GraphLinks;
  readonly #store: VectorStore;
  readonly #m: number;
  readonly #efConstruction: number;
  #idleWalk: GraphWalk | null = null;

  constructor(store: VectorStore, { m, efConstruction }: GraphOptions) {
    this.links = new GraphLinks(m);
    this.#store = store;
    this.#m = m;
    this.#efConstruction = Math.max(m, efConstruction);
  }

  has(slot: number): boolean {
    return this.links.levelOf(slot) !== absent;
  }

  /** Up to `ef` accepted slots near the store's query, the nearest first. */
  *search(options: WalkOptions): Sliced<Found[]> {
    return (yield* this.#searchLevels(0, options))[0] ?? [];
  }

  /** Adds the stored vector of `slot`, which must be the store's query. */
  *insert(slot: number, budget: Budget): Sliced {
    const { links } = this;
    const top = links.reserve(slot);
    const found = yield* this.#searchLevels(top, { ef: this.#efConstruction, accepts: null, budget });
    for (let level = 0; level <= top; level++)
      links.setNeighbours(slot, level, yield* this.#diverse(found[level] ?? [], this.#m, budget));
    links.addNode(slot, top);
    for (let level = 0; level <= top; level++)
      for (const neighbour of links.neighboursOf(slot, level))
        yield* this.#connect(neighbour, level, slot, budget);
  }

  /** Each neighbour gets an edge to the nearest of the others, and one back, so that it stays reachable. */
  *remove(slot: number, budget: Budget): Sliced {
    const { links } = this;
    const top = links.levelOf(slot);
    links.removeNode(slot);
    for (let level = 0; level <= top; level++) {
      const neighbours = links.neighboursOf(slot, level);
      for (const neighbour of neighbours) {
        const own = links.neighboursOf(neighbour, level);
        links.setNeighbours(neighbour, level, own);
        const others = neighbours.filter((other) => other !== neighbour && !own.includes(other));
        const [nearest] = this.#byDistance(neighbour, others, budget);
        if (budget.isSliceOver) yield;
        if (nearest === undefined) continue;
        yield* this.#connect(neighbour, level, nearest.slot, budget);
        yield* this.#connect(nearest.slot, level, neighbour, budget);
      }
    }
  }

  /** What `search` finds, by level, up to `top`. */
  *#searchLevels(top: number, options: WalkOptions): Sliced<Found[][]> {
    const { budget } = options;
    const greedy: WalkOptions = { ef: 1, accepts: null, budget };
    const walk = this.#idleWalk ?? new GraphWalk(this.links, this.#store);
    const found: Found[][] = [];
    this.#idleWalk = null;
    for (let start = this.links.entry, level = this.links.levelOf(start); level >= 0; level--) {
      walk.begin(start, level);
      while (!walk.advance(level > top ? greedy : options)) yield;
      if (level <= top) found[level] = yield* walk.best.takeAll(budget);
      if (level > 0) start = level > top ? walk.best.topSlot : found[level]![0]!.slot;
    }
    if (options.ef <= reusedEfMax) this.#idleWalk = walk;
    return found;
  }

  /** Of `found`, nearest first, those that are nearer to the node than to any that was chosen before: edges in different directions. */
  *#diverse(found: readonly Found[], countMax: number, budget: Budget): Sliced<number[]> {
    if (found.length <= countMax) return found.map(({ slot }) => slot);
    const chosen: number[] = [];
    for (let at = 0; at < found.length && chosen.length < countMax; at++) {
      if (!this.#isCovered(found[at]!, chosen, budget)) chosen.push(found[at]!.slot);
      if (budget.isSliceOver) yield;
    }
    return chosen;
  }

  #isCovered({ distance, slot }: Found, chosen: readonly number[], budget: Budget): boolean {
    for (let at = 0; at < chosen.length; at++) {
      budget.spend(this.#store.stepsPerDistance);
      if (this.#store.estimateBetween(chosen[at]!, slot) < distance) return true;
    }
    return false;
  }

  *#connect(slot: number, level: number, added: number, budget: Budget): Sliced {
    const countMax = this.links.countMaxOn(level);
    let neighbours = this.links.neighboursOf(slot, level);
    if (!neighbours.includes(added)) neighbours.push(added);
    if (neighbours.length > countMax)
      neighbours = yield* this.#diverse(this.#byDistance(slot, neighbours, budget), countMax, budget);
    this.links.setNeighbours(slot, level, neighbours);
  }

  #byDistance(slot: number, others: readonly number[], budget: Budget): Found[] {
    budget.spend(others.length * (this.#store.stepsPerDistance + others.length));
    const found = others.map((other) => ({
      slot: other,
      distance: this.#store.estimateBetween(slot, other),
    }));
    return found.toSorted((one, other) => one.distance - other.distance || 0);
  }
}
