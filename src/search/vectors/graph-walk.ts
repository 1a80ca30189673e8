// One search on one level of an HNSW graph, for the nodes nearest to the store's query. It can stop after any node and continue later,
// even if the graph has changed meanwhile: the lists of a removed node stay readable, and are then only detours.

import type { Budget } from "../../base/budget.ts";
import { absent, type GraphLinks } from "./graph-links.ts";
import { SlotHeap } from "./slot-heap.ts";
import type { VectorStore } from "./vector-store.ts";

export interface WalkOptions {
  /** How many nodes it keeps. */
  readonly ef: number;
  /** Other nodes are passed through, but not kept. Null for all. */
  readonly accepts: ((slot: number) => boolean) | null;
  readonly budget: Budget;
}

/** It can be used for one search after the other. */
export class GraphWalk {
  /** The result, by estimated distance. */
  readonly best: SlotHeap = new SlotHeap();
  readonly #links: GraphLinks;
  readonly #store: VectorStore;
  /** By negated distance. */
  readonly #frontier = new SlotHeap();
  /** A bit for each slot that it has met. */
  #visited = new Int32Array(0);
  /** The words of `#visited` that are not 0, unless there are too many. */
  readonly #usedWords = new Int32Array(1024);
  #usedCount = 0;
  /** Slots that it has met, but not measured. */
  readonly #fresh: Int32Array;
  #freshCount = 0;
  #level = 0;

  constructor(links: GraphLinks, store: VectorStore) {
    this.#links = links;
    this.#store = store;
    this.#fresh = new Int32Array(links.countMaxOn(0));
  }

  begin(start: number, level: number): void {
    if (this.#usedCount > this.#usedWords.length) this.#visited.fill(0);
    else for (let at = 0; at < this.#usedCount; at++) this.#visited[this.#usedWords[at]!] = 0;
    this.#usedCount = this.#freshCount = this.best.size = this.#frontier.size = 0;
    this.#level = level;
    this.#coverAllSlots();
    this.#meet(start);
  }

  /** Continues until the slice is over; true when the search has ended. */
  advance({ accepts, budget, ef }: WalkOptions): boolean {
    const { best } = this;
    const frontier = this.#frontier;
    const store = this.#store;
    this.#coverAllSlots();
    do {
      budget.spend(20 + this.#freshCount * store.stepsPerDistance);
      for (let at = 0; at < this.#freshCount; at++) {
        const slot = this.#fresh[at]!;
        const distance = store.estimateTo(slot);
        if (best.size >= ef && distance >= best.topKey) continue;
        frontier.push(-distance, slot);
        if (accepts === null || accepts(slot)) best.offer(distance, slot, ef);
      }
      if (frontier.size === 0 || (best.size >= ef && -frontier.topKey > best.topKey)) return true;
      this.#meetNeighbours(frontier.topSlot);
      frontier.pop();
    } while (!budget.isSliceOver);
    return false;
  }

  #coverAllSlots(): void {
    const length = (this.#links.levels.length + 31) >>> 5;
    if (length > this.#visited.length)
      this.#visited = new Int32Array(this.#visited.buffer.transfer(4 * length));
  }

  #meetNeighbours(slot: number): void {
    const links = this.#links;
    const page = links.pageOf(slot, this.#level);
    const from = links.offsetOf(slot, this.#level);
    const visited = this.#visited;
    this.#freshCount = 0;
    for (let at = from + 1, last = from + page[from]!; at <= last; at++) {
      const neighbour = page[at]!;
      if ((visited[neighbour >>> 5]! & (1 << neighbour)) === 0 && links.levels[neighbour] !== absent)
        this.#meet(neighbour);
    }
    for (let at = 0; at < this.#freshCount; at++) this.#store.touch(this.#fresh[at]!);
  }

  #meet(slot: number): void {
    const word = slot >>> 5;
    if (this.#visited[word] === 0 && this.#usedCount++ < this.#usedWords.length)
      this.#usedWords[this.#usedCount - 1] = word;
    this.#visited[word]! |= 1 << slot;
    this.#fresh[this.#freshCount++] = slot;
  }
}
