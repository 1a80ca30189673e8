// The vectors of one field by slot, and their graph. All forks of an index share them, so a slot that was freed is used again only when no
// query reads a fork that still has it. The graph is slow to change, so changes reach it later, in `maintain`.

import { IntColumn } from "../storage/columns.ts";
import type { Generations } from "../storage/generations.ts";
import type { Image } from "../storage/image.ts";
import { type GraphOptions, HnswGraph } from "./hnsw-graph.ts";
import type { Vector, VectorStore } from "./vector-store.ts";

/** Slots are dense, from 0. */
export class VectorSlots {
  readonly store: VectorStore;
  /** Null for FLAT. */
  readonly graph: HnswGraph | null;
  /** All slots are below it. */
  count = 0;
  /** Of vectors that were added or removed since the process started. */
  changeCount = 0;
  /** Slots that the graph lacks. */
  unlinked = new Set<number>();
  readonly #generations: Generations;
  /** Slots that the graph should no longer have. */
  #removed: number[] = [];
  #oldestUnlinked = this.unlinked.values();
  /** A queue of the free slots. Here and in `#nextFree`, a slot is stored plus one, and 0 is none. */
  #firstFree = 0;
  #lastFree = 0;
  readonly #nextFree = new IntColumn();
  /** By slot: the first generation that does not have it. */
  readonly #freedIn = new IntColumn();

  constructor(store: VectorStore, graph: GraphOptions | null, generations: Generations) {
    this.store = store;
    this.graph = graph === null ? null : new HnswGraph(store, graph);
    this.#generations = generations;
  }

  get memoryBytes(): number {
    return (
      this.store.memoryBytes + (this.graph?.memoryBytes ?? 0) + this.#nextFree.bytes + this.#freedIn.bytes
    );
  }

  /** How many changes the graph has yet to get. */
  get backlog(): number {
    return this.unlinked.size + this.#removed.length;
  }

  /** Returns the vector's slot. */
  add(vector: Vector): number {
    // Otherwise endless updates would need ever more slots.
    if (this.#firstFree === 0 && this.#removed.length > this.count / 5 + 1000) this.maintain();
    let slot = this.#firstFree - 1;
    if (slot < 0 || this.#freedIn.get(slot) > this.#generations.oldestRead) slot = this.count++;
    else this.#firstFree = this.#nextFree.get(slot);
    this.store.put(slot, vector);
    this.changeCount++;
    if (this.graph !== null) this.unlinked.add(slot);
    return slot;
  }

  remove(slot: number): void {
    this.#freedIn.set(slot, this.#generations.newest);
    this.changeCount++;
    this.unlinked.delete(slot);
    if (this.graph?.has(slot) === true) this.#removed.push(slot);
    else this.#free(slot);
  }

  /** Makes one change to the graph, which takes about a millisecond; false if there is none that it can make now. */
  maintain(): boolean {
    if (this.graph === null || this.backlog === 0 || this.#generations.isBeingSaved) return false;
    const removed = this.#removed.pop();
    if (removed !== undefined) {
      this.graph.remove(removed);
      this.#free(removed);
      return true;
    }
    // The iterator is never asked beyond the end of the set, so it stays valid; a new one would pass over all deleted entries again.
    const slot = this.#oldestUnlinked.next().value!;
    this.unlinked.delete(slot);
    this.graph.insert(slot);
    return true;
  }

  transfer(image: Image): void {
    this.count = image.number(this.count);
    this.#firstFree = image.number(this.#firstFree);
    this.#lastFree = image.number(this.#lastFree);
    this.#removed = image.numbers(this.#removed);
    const unlinked = image.numbers([...this.unlinked]);
    if (image.isRestoring) this.#oldestUnlinked = (this.unlinked = new Set(unlinked)).values();
    this.#nextFree.transfer(image);
    this.#freedIn.transfer(image);
    this.store.transfer(image, this.count);
    this.graph?.transfer(image);
  }

  #free(slot: number): void {
    this.#nextFree.set(slot, 0);
    if (this.#firstFree === 0) this.#firstFree = slot + 1;
    else this.#nextFree.set(this.#lastFree - 1, slot + 1);
    this.#lastFree = slot + 1;
  }
}
