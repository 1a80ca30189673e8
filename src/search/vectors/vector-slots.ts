// The vectors of one field by slot, and their graph. All forks of an index share them, so a removed vector stays stored and findable while
// a query reads a fork that still has it. The graph is slow to change, so changes reach it later, in `maintain`.

import { Budget } from "../../base/budget.ts";
import { type Sliced, stoppedClock } from "../../base/slices.ts";
import { IntColumn } from "../storage/columns.ts";
import type { Generations } from "../storage/generations.ts";
import type { Image } from "../storage/image.ts";
import type { Vector } from "./element-types.ts";
import { type GraphOptions, HnswGraph } from "./hnsw-graph.ts";
import { SlotQueue, SlotSet } from "./slot-lists.ts";
import type { VectorStore } from "./vector-store.ts";

/** About 2 ms at most. With the default options, a whole change takes fewer. */
const stepsPerMaintenance = 400_000;

/** Slots are dense, from 0. */
export class VectorSlots {
  readonly store: VectorStore;
  /** Null for FLAT. */
  readonly graph: HnswGraph | null;
  /** All slots are below it. */
  count = 0;
  /** Slots that the graph may lack. */
  readonly unlinked: SlotSet = new SlotSet();
  readonly #generations: Generations;
  /** Slots that the newest fork does not have, but the graph or `unlinked` has. */
  readonly #removed = new SlotQueue();
  readonly #free = new SlotQueue();
  /** By slot: the first generation that does not have it. */
  readonly #removedIn = new IntColumn();
  /** The change of the graph that is under way. Its slot stays in `unlinked` or `#removed` until it ends, so a file need not have it. */
  #change: { readonly slot: number; readonly work: Sliced } | null = null;
  readonly #budget = new Budget();

  constructor(store: VectorStore, graph: GraphOptions | null, generations: Generations) {
    this.store = store;
    this.graph = graph === null ? null : new HnswGraph(store, graph);
    this.#generations = generations;
  }

  get memoryBytes(): number {
    const listBytes = this.unlinked.bytes + this.#removed.bytes + this.#free.bytes + this.#removedIn.bytes;
    return this.store.memoryBytes + (this.graph?.links.memoryBytes ?? 0) + listBytes;
  }

  /** How many changes the graph has yet to get. */
  get backlog(): number {
    return this.unlinked.size + this.#removed.size;
  }

  /** Returns the vector's slot. */
  add(vector: Vector, budget: Budget | null): number {
    const { spentSteps } = this.#budget;
    // Otherwise endless updates would need ever more slots.
    if (this.#free.size === 0 && this.#removed.size > this.count / 5 + 1000) this.maintain();
    budget?.spend(this.#budget.spentSteps - spentSteps);
    const slot = this.#isFirstUnread(this.#free) ? this.#free.shift() : this.count++;
    this.store.put(slot, vector);
    if (this.graph !== null) this.unlinked.add(slot);
    return slot;
  }

  remove(slot: number): void {
    const { newest, oldestRead } = this.#generations;
    this.#removedIn.set(slot, newest);
    if (this.graph !== null && (this.graph.has(slot) || this.#change?.slot === slot || oldestRead < newest))
      return this.#removed.push(slot);
    this.unlinked.delete(slot);
    this.#free.push(slot);
  }

  /** Works on one change of the graph, until it is complete or for one slice; false if there is none that it can make now. */
  maintain(): boolean {
    if (this.graph === null || this.#generations.isBeingSaved) return false;
    this.#change ??= this.#nextChange(this.graph);
    if (this.#change === null) return false;
    this.store.setQueryTo(this.#change.slot);
    this.#budget.beginSlice(stoppedClock, Infinity, stepsPerMaintenance);
    if (this.#change.work.next().done === true) this.#change = null;
    this.#budget.endSlice();
    return true;
  }

  transfer(image: Image): void {
    this.count = image.number(this.count);
    for (const part of [this.unlinked, this.#removed, this.#free, this.#removedIn]) part.transfer(image);
    this.store.transfer(image, this.count);
    this.graph?.links.transfer(image);
  }

  #isFirstUnread(queue: SlotQueue): boolean {
    return queue.size > 0 && this.#removedIn.get(queue.first) <= this.#generations.oldestRead;
  }

  #nextChange(graph: HnswGraph): { readonly slot: number; readonly work: Sliced } | null {
    if (this.#isFirstUnread(this.#removed))
      return { slot: this.#removed.first, work: this.#unlinkFirst(graph) };
    if (this.unlinked.size === 0) return null;
    const slot = this.unlinked.at(this.unlinked.size - 1);
    return { slot, work: this.#link(graph, slot) };
  }

  *#link(graph: HnswGraph, slot: number): Sliced {
    // A file may have a node whose neighbours do not all point to it yet.
    if (graph.has(slot)) yield* graph.remove(slot, this.#budget);
    yield* graph.insert(slot, this.#budget);
    this.unlinked.delete(slot);
  }

  *#unlinkFirst(graph: HnswGraph): Sliced {
    const slot = this.#removed.first;
    this.unlinked.delete(slot);
    if (graph.has(slot)) yield* graph.remove(slot, this.#budget);
    this.#free.push(this.#removed.shift());
  }
}
