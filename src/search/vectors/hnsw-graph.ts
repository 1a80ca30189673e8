// A hierarchical navigable small world (Malkov and Yashunin, 2018) over the slots of a vector store. Every node is on level 0, and each
// higher level has one in `m` of those below it. A search descends greedily, and explores level 0 with a list of the `ef` best nodes.
//
// Edges are directed, and a node does not know who points to it. So a removal repairs the lists of its own neighbours, which are most of
// those. Other edges to its slot are skipped while the slot is free, and are long edges when it is used again, until they are pruned.

import { SeededRandom } from "../../base/random.ts";
import { type Found, SlotHeap } from "./slot-heap.ts";
import type { VectorStore } from "./vector-store.ts";
import type { Image } from "../storage/image.ts";

export interface GraphOptions {
  /** Edges of a node on each level; twice as many on level 0. At least 2. */
  readonly m: number;
  /** The `ef` with which the neighbours of a new node are searched. */
  readonly efConstruction: number;
}

const pageBits = 8;
const absent = -1;
const levelMax = 16;

export class HnswGraph {
  size = 0;
  readonly #store: VectorStore;
  readonly #m: number;
  readonly #efConstruction: number;
  readonly #random = new SeededRandom(1);
  /** A list is its length, then the slots. Those of level 0 are in pages; a node's higher ones follow each other. */
  #pages: Int32Array[] = [];
  #upper = new Map<number, Int32Array>();
  /** By slot: its highest level. */
  #levels = new Int8Array(0);
  /** By slot: the number of the last search that has met it. */
  #visits = new Uint32Array(0);
  #searchNumber = 0;
  #entry = absent;
  readonly #best = new SlotHeap();
  /** By negated distance. */
  readonly #frontier = new SlotHeap();
  readonly #fresh: Int32Array;

  constructor(store: VectorStore, { m, efConstruction }: GraphOptions) {
    this.#store = store;
    this.#m = m;
    this.#efConstruction = Math.max(m, efConstruction);
    this.#fresh = new Int32Array(2 * m);
  }

  get memoryBytes(): number {
    const lists = (this.#pages.length << pageBits) * (1 + 2 * this.#m) + this.#upper.size * (this.#m + 32);
    return 4 * lists + this.#levels.byteLength + this.#visits.byteLength;
  }

  has(slot: number): boolean {
    return (this.#levels[slot] ?? absent) !== absent;
  }

  /** Adds the stored vector of `slot`, and overwrites the store's query. */
  insert(slot: number): void {
    let top = 0;
    while (top < levelMax && this.#random.below(this.#m) === 0) top++;
    this.#reserve(slot);
    if (top > 0) this.#upper.set(slot, new Int32Array(top * (1 + this.#m)));
    this.#setList(slot, 0, []);
    const entryLevel = this.#levels[this.#entry] ?? absent;
    this.#store.setQueryTo(slot);
    let start = entryLevel === absent ? absent : this.#descend(top);
    const chosen: (readonly Found[])[] = [];
    for (let level = Math.min(top, entryLevel); level >= 0; level--) {
      const found = this.#explore(start, level, this.#efConstruction, null);
      start = found[0]!.slot;
      chosen[level] = this.#diverse(found, this.#m);
    }
    this.#levels[slot] = top;
    for (const [level, neighbours] of chosen.entries()) {
      this.#setList(
        slot,
        level,
        neighbours.map((each) => each.slot),
      );
      for (const neighbour of neighbours) this.#connect(neighbour.slot, level, slot);
    }
    if (top > entryLevel) this.#entry = slot;
    this.size++;
  }

  /** While the slot's vector is still stored. */
  remove(slot: number): void {
    const top = this.#levels[slot]!;
    this.#levels[slot] = absent;
    for (let level = 0; level <= top; level++) {
      const neighbours = this.#neighboursOf(slot, level);
      for (const neighbour of neighbours) this.#reconnect(neighbour, level, neighbours);
    }
    this.#upper.delete(slot);
    this.size--;
    if (slot !== this.#entry) return;
    this.#entry = this.#levels.findIndex((level) => level !== absent);
    for (const other of this.#upper.keys())
      if (this.#levels[other]! > this.#levels[this.#entry]!) this.#entry = other;
  }

  /** Up to `ef` accepted slots near the store's query, the nearest first. */
  search(ef: number, accepts: ((slot: number) => boolean) | null): Found[] {
    return this.size === 0 ? [] : this.#explore(this.#descend(0), 0, ef, accepts);
  }

  /** A recorded graph must not change until it has been written. */
  transfer(image: Image): void {
    this.size = image.number(this.size);
    this.#entry = image.number(this.#entry);
    this.#pages = image.pages(this.#pages);
    const lists = image.pages([...this.#upper.values()]);
    this.#upper = new Map(image.numbers([...this.#upper.keys()]).map((slot, at) => [slot, lists[at]!]));
    const length = image.number(this.#levels.length);
    if (image.isRestoring) [this.#levels, this.#visits] = [new Int8Array(length), new Uint32Array(length)];
    image.region(() => new Uint8Array(this.#levels.buffer));
  }

  /** The node nearest to the query that a greedy walk finds on the levels above `level`. */
  #descend(level: number): number {
    let start = this.#entry;
    for (let upper = this.#levels[start]!; upper > level; upper--)
      start = this.#explore(start, upper, 1, null)[0]!.slot;
    return start;
  }

  #explore(start: number, level: number, ef: number, accepts: ((slot: number) => boolean) | null): Found[] {
    const store = this.#store;
    const best = this.#best;
    const frontier = this.#frontier;
    if (++this.#searchNumber === 2 ** 32) {
      this.#visits.fill(0);
      this.#searchNumber = 1;
    }
    // `accepts` may have thrown in the last search.
    best.size = 0;
    frontier.size = 0;
    this.#visits[start] = this.#searchNumber;
    this.#fresh[0] = start;
    for (let count = 1; ;) {
      for (let at = 0; at < count; at++) {
        const slot = this.#fresh[at]!;
        const distance = store.distanceTo(slot);
        if (best.size >= ef && distance >= best.topKey) continue;
        frontier.push(-distance, slot);
        if (accepts === null || accepts(slot)) best.push(distance, slot);
        if (best.size > ef) best.pop();
      }
      if (frontier.size === 0 || (best.size >= ef && -frontier.topKey > best.topKey)) return best.takeAll();
      count = this.#gatherFresh(frontier.topSlot, level);
      frontier.pop();
    }
  }

  /** Puts the neighbours that this search has not met into `#fresh`, and returns how many they are. */
  #gatherFresh(slot: number, level: number): number {
    const lists = this.#listsOf(slot, level);
    const from = this.#offsetOf(slot, level);
    const visits = this.#visits;
    let count = 0;
    for (let at = from + 1; at <= from + lists[from]!; at++) {
      const neighbour = lists[at]!;
      if (visits[neighbour] === this.#searchNumber || this.#levels[neighbour]! < level) continue;
      visits[neighbour] = this.#searchNumber;
      this.#store.touch(neighbour);
      this.#fresh[count++] = neighbour;
    }
    return count;
  }

  /** Of `found`, nearest first, those that are nearer to the node than to any that was chosen before: edges in different directions. */
  #diverse(found: readonly Found[], countMax: number): readonly Found[] {
    if (found.length <= countMax) return found;
    const chosen: Found[] = [];
    for (const candidate of found) {
      if (chosen.length === countMax) break;
      if (chosen.every(({ slot }) => this.#store.distanceBetween(slot, candidate.slot) >= candidate.distance))
        chosen.push(candidate);
    }
    return chosen;
  }

  #connect(slot: number, level: number, added: number): void {
    const neighbours = this.#neighboursOf(slot, level);
    if (!neighbours.includes(added)) neighbours.push(added);
    const countMax = this.#countMaxOn(level);
    if (neighbours.length <= countMax) return this.#setList(slot, level, neighbours);
    this.#setList(
      slot,
      level,
      this.#diverse(this.#byDistance(slot, neighbours), countMax).map((each) => each.slot),
    );
  }

  /** A neighbour of a removed node gets an edge to the nearest of the `others`, and one back, so that it stays reachable. */
  #reconnect(slot: number, level: number, others: readonly number[]): void {
    const own = this.#neighboursOf(slot, level);
    const [nearest] = this.#byDistance(
      slot,
      others.filter((other) => other !== slot && !own.includes(other)),
    );
    if (nearest === undefined) return this.#setList(slot, level, own);
    this.#connect(slot, level, nearest.slot);
    this.#connect(nearest.slot, level, slot);
  }

  #byDistance(slot: number, others: readonly number[]): Found[] {
    const found = others.map((other) => ({
      slot: other,
      distance: this.#store.distanceBetween(slot, other),
    }));
    return found.toSorted((one, other) => one.distance - other.distance || 0);
  }

  /** Without the slots that are not on this level any more. */
  #neighboursOf(slot: number, level: number): number[] {
    const lists = this.#listsOf(slot, level);
    const from = this.#offsetOf(slot, level);
    const neighbours: number[] = [];
    for (let at = from + 1; at <= from + lists[from]!; at++)
      if (this.#levels[lists[at]!]! >= level) neighbours.push(lists[at]!);
    return neighbours;
  }

  #setList(slot: number, level: number, neighbours: readonly number[]): void {
    const lists = this.#listsOf(slot, level);
    const from = this.#offsetOf(slot, level);
    lists[from] = neighbours.length;
    lists.set(neighbours, from + 1);
  }

  #countMaxOn(level: number): number {
    return level === 0 ? 2 * this.#m : this.#m;
  }

  #listsOf(slot: number, level: number): Int32Array {
    return level === 0 ? this.#pages[slot >>> pageBits]! : this.#upper.get(slot)!;
  }

  #offsetOf(slot: number, level: number): number {
    return level === 0 ? (slot & ((1 << pageBits) - 1)) * (1 + 2 * this.#m) : (level - 1) * (1 + this.#m);
  }

  #reserve(slot: number): void {
    while (this.#pages.length <= slot >>> pageBits)
      this.#pages.push(new Int32Array((1 + 2 * this.#m) << pageBits));
    const { length } = this.#levels;
    if (slot < length) return;
    const grown = 2 * (slot + 1);
    this.#levels = new Int8Array(this.#levels.buffer.transfer(grown)).fill(absent, length);
    this.#visits = new Uint32Array(this.#visits.buffer.transfer(4 * grown));
  }
}
