// The vectors of one field by document, and the searches over them. FLAT compares the query with every vector. HNSW adds a graph, which
// follows changes later (vector-slots.ts). Until then a search compares the new vectors one by one, and skips the removed ones. So a search
// never waits for the graph, and never misses a document because the graph is behind.
//
// Other work uses the store's query between two slices, so a search sets it again after each pause.

import type { Budget } from "../../base/budget.ts";
import { LargeMap, quickPartSize } from "../../base/large-map.ts";
import { type Sliced, sortInSlices } from "../../base/slices.ts";
import type { Matcher } from "../query/matcher.ts";
import { IntColumn } from "../storage/columns.ts";
import { Generations } from "../storage/generations.ts";
import type { Image } from "../storage/image.ts";
import type { Vector } from "./element-types.ts";
import type { VectorSpace } from "./exact-form.ts";
import type { GraphOptions, HnswGraph } from "./hnsw-graph.ts";
import { SlotHeap } from "./slot-heap.ts";
import { VectorSlots } from "./vector-slots.ts";
import { VectorStore } from "./vector-store.ts";

export interface Neighbour {
  readonly document: number;
  /** Of its nearest vector. */
  readonly distance: number;
}

export interface NearestOptions {
  readonly count: number;
  /** How many candidates a search of the graph keeps; `count` if that is more. */
  readonly ef: number;
  /** Null for all documents. */
  readonly among: DocumentFilter | null;
  /** Compare every vector, even if there is a graph. */
  readonly isExact?: boolean;
  readonly budget: Budget;
}

type DocumentFilter = Pick<Matcher, "estimate" | "forEach" | "has">;

/** Roughly how many distances a search of the graph computes for each of its `ef` candidates, and at least. */
const distancesPerCandidate = 20;
const graphDistancesMin = 1000;
/** Estimates are near enough to the distances that only the first candidates need those: twice the wanted number, and so many more. */
const measuredExtraCount = 10;

/** Documents are small integers. */
export class VectorIndex {
  /** Vectors; a document may have several. */
  size = 0;
  #slots: VectorSlots;
  /** By slot: its document, and that document's next slot. By document: its first slot. All are stored plus one, and 0 is none. */
  readonly #documents = new IntColumn();
  readonly #nextSlots = new IntColumn();
  readonly #firstSlots = new IntColumn();

  /** `graph` is null for FLAT. */
  constructor(
    space: VectorSpace,
    graph: GraphOptions | null,
    generations: Generations = new Generations(),
    store: VectorStore = new VectorStore(space, graph !== null),
  ) {
    this.#slots = new VectorSlots(store, graph, generations);
  }

  get memoryBytes(): number {
    return this.#slots.memoryBytes + this.#documents.bytes + this.#nextSlots.bytes + this.#firstSlots.bytes;
  }

  /** As `VectorSlots.backlog`. */
  get backlog(): number {
    return this.#slots.backlog;
  }

  /** Whether the document has exactly these `count` vectors, added in this order. `vectorAt` reports its own steps. */
  *has(document: number, count: number, vectorAt: (at: number) => Vector, budget: Budget): Sliced<boolean> {
    let left = count;
    for (let slot = this.#firstSlots.get(document) - 1; slot >= 0; slot = this.#nextSlots.get(slot) - 1) {
      if (left === 0 || !this.#slots.store.has(slot, vectorAt(--left))) return false;
      if (budget.isSliceOver) yield;
    }
    return left === 0;
  }

  /** `budget` is charged for the work on the graph that frees a slot. */
  add(document: number, vector: Vector, budget: Budget | null = null): void {
    const slot = this.#slots.add(vector, budget);
    this.#documents.set(slot, document + 1);
    this.#nextSlots.set(slot, this.#firstSlots.get(document));
    this.#firstSlots.set(document, slot + 1);
    this.size++;
  }

  /** Removes all vectors of `document`, if it has any. */
  *remove(document: number, budget: Budget): Sliced {
    for (let slot = this.#firstSlots.get(document) - 1; slot >= 0; slot = this.#nextSlots.get(slot) - 1) {
      this.#documents.set(slot, 0);
      this.#slots.remove(slot);
      this.size--;
      budget.spend(20);
      if (budget.isSliceOver) yield;
    }
    this.#firstSlots.set(document, 0);
  }

  /** As `VectorSlots.maintain`. */
  maintain(): boolean {
    return this.#slots.maintain();
  }

  /** Documents in any order, among which are the `count` nearest and all that are as near as the last of those. */
  *nearest(query: Vector, options: NearestOptions): Sliced<Neighbour[]> {
    const { among, count, isExact = false } = options;
    const { graph } = this.#slots;
    if (count === 0 || this.size === 0) return [];
    const ef = Math.max(options.ef, count);
    const candidateCount = Math.min(this.size, among?.estimate ?? Infinity);
    // With a filter, the graph is searched further for each candidate that it accepts.
    const graphDistances = (ef * distancesPerCandidate * this.size) / Math.max(1, candidateCount);
    if (graph !== null && !isExact && candidateCount > Math.max(graphDistancesMin, graphDistances)) {
      const found = yield* this.#from(query, this.#approximate(graph, ef, options));
      if (found.length >= count) return found;
    }
    return yield* this.#from(query, this.#exact(options));
  }

  /** The distances of all documents within `radius`. It compares every vector. */
  *within(query: Vector, radius: number, budget: Budget): Sliced<LargeMap<number, number>> {
    const found = new LargeMap<number, number>(quickPartSize);
    const distanceMax = this.#slots.store.rounded(radius);
    const visit = (document: number, distance: number): void => {
      if (distance <= distanceMax) found.set(document, distance);
    };
    yield* this.#from(query, this.#scan(null, budget, visit));
    return found;
  }

  transfer(image: Image): void {
    this.#slots = image.shared(this.#slots);
    for (const column of [this.#documents, this.#nextSlots, this.#firstSlots]) column.transfer(image);
    this.size = image.number(this.size);
  }

  /** Runs `search` with `query` as the store's. */
  *#from<Result>(query: Vector, search: Sliced<Result>): Sliced<Result> {
    for (; ; yield) {
      this.#slots.store.setQuery(query);
      const step = search.next();
      if (step.done === true) return step.value;
    }
  }

  *#approximate(graph: HnswGraph, ef: number, { among, budget, count }: NearestOptions): Sliced<Neighbour[]> {
    const { store, unlinked } = this.#slots;
    const accepts = (slot: number): boolean => {
      const document = this.#documents.get(slot) - 1;
      return document >= 0 && (among === null || among.has(document));
    };
    // These come first: a slot that leaves them during a pause is then in the graph.
    const newest = unlinked.size === 0 ? null : new SlotHeap();
    for (let end = unlinked.size; end > 0; end = Math.min(end - 1, unlinked.size)) {
      const slot = unlinked.at(end - 1);
      budget.spend(store.stepsPerDistance);
      if (accepts(slot)) newest!.offer(store.estimateTo(slot), slot, ef);
      if (budget.isSliceOver) yield;
    }
    let candidates = yield* graph.search({ ef, accepts, budget });
    if (newest !== null)
      candidates = yield* sortInSlices(
        candidates.concat(yield* newest.takeAll(budget)),
        budget,
        (one, other) => one.distance - other.distance || 0,
      );
    const seen = new Set<number>();
    const found: Neighbour[] = [];
    for (const { slot } of candidates) {
      if (found.length === 2 * count + measuredExtraCount) break;
      const document = this.#documents.get(slot) - 1;
      if (seen.size < seen.add(document).size)
        found.push({ document, distance: this.#distanceOf(document, budget) });
      if (budget.isSliceOver) yield;
    }
    return found;
  }

  *#exact({ among, budget, count }: NearestOptions): Sliced<Neighbour[]> {
    const best = new SlotHeap();
    /** Documents that were dropped from `best`, but are exactly as near as the farthest one in it. */
    let found: Neighbour[] = [];
    yield* this.#scan(among, budget, (document, distance) => {
      if (best.size >= count && distance > best.topKey) return;
      best.push(distance, document);
      if (best.size <= count) return;
      const dropped = { document: best.topSlot, distance: best.topKey };
      best.pop();
      if (best.topKey === dropped.distance) found.push(dropped);
      else if (found.length > 0) found = [];
    });
    for (; best.size > 0; best.pop()) {
      found.push({ document: best.topSlot, distance: best.topKey });
      budget.spend(30);
      if (budget.isSliceOver) yield;
    }
    return found;
  }

  *#scan(
    among: DocumentFilter | null,
    budget: Budget,
    visit: (document: number, distance: number) => void,
  ): Sliced {
    const { count } = this.#slots;
    const measure = (document: number): void => {
      if (this.#firstSlots.get(document) > 0) visit(document, this.#distanceOf(document, budget));
    };
    if (among !== null) return yield* among.forEach(measure);
    for (let slot = 0; slot < count; slot++) {
      const document = this.#documents.get(slot) - 1;
      if (document >= 0 && this.#firstSlots.get(document) === slot + 1) measure(document);
      else budget.spend(2);
      if (budget.isSliceOver) yield;
    }
  }

  #distanceOf(document: number, budget: Budget): number {
    const { store } = this.#slots;
    let distance = Infinity;
    for (let slot = this.#firstSlots.get(document) - 1; slot >= 0; slot = this.#nextSlots.get(slot) - 1) {
      budget.spend(store.stepsPerDistance);
      distance = Math.min(distance, store.distanceTo(slot));
    }
    return distance;
  }
}
