// The vectors of one field by document, and the searches over them. FLAT compares the query with every vector. HNSW adds a graph, which
// follows changes later (vector-slots.ts). Until then a search compares the new vectors one by one, and skips the removed ones. So a search
// never waits for the graph, and never misses a document because the graph is behind.
//
// Other work uses the store's query between two slices, so a search sets it again after each pause.

import type { Budget } from "../../base/budget.ts";
import { forEachInSlices, type Sliced } from "../../base/slices.ts";
import type { Matcher } from "../query/matcher.ts";
import { IntColumn } from "../storage/columns.ts";
import { Generations } from "../storage/generations.ts";
import type { Image } from "../storage/image.ts";
import type { GraphOptions, HnswGraph } from "./hnsw-graph.ts";
import { SlotHeap } from "./slot-heap.ts";
import { VectorSlots } from "./vector-slots.ts";
import { type Vector, type VectorSpace, VectorStore } from "./vector-store.ts";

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

/** Documents are small integers. */
export class VectorIndex {
  /** Vectors; a document may have several. */
  size = 0;
  #slots: VectorSlots;
  readonly #stepsPerDistance: number;
  /** By slot: its document, and that document's next slot. By document: its first slot. All are stored plus one, and 0 is none. */
  readonly #documents = new IntColumn();
  readonly #nextSlots = new IntColumn();
  readonly #firstSlots = new IntColumn();
  /** That of the slots at the last change of this fork. A fork that has fallen behind cannot use the graph. */
  #changeCount = 0;

  /** `graph` is null for FLAT. */
  constructor(
    space: VectorSpace,
    graph: GraphOptions | null,
    generations: Generations = new Generations(),
    store: VectorStore = new VectorStore(space),
  ) {
    this.#slots = new VectorSlots(store, graph, generations);
    this.#stepsPerDistance = 8 + (space.dimensions >>> 4);
  }

  get memoryBytes(): number {
    return this.#slots.memoryBytes + this.#documents.bytes + this.#nextSlots.bytes + this.#firstSlots.bytes;
  }

  /** As `VectorSlots.backlog`. */
  get backlog(): number {
    return this.#slots.backlog;
  }

  /** Whether the document has exactly these vectors, added in this order. */
  has(document: number, vectors: readonly Vector[]): boolean {
    let left = vectors.length;
    for (let slot = this.#firstSlots.get(document) - 1; slot >= 0; slot = this.#nextSlots.get(slot) - 1)
      if (left === 0 || !this.#slots.store.has(slot, vectors[--left]!)) return false;
    return left === 0;
  }

  add(document: number, vector: Vector): void {
    const slot = this.#slots.add(vector);
    this.#documents.set(slot, document + 1);
    this.#nextSlots.set(slot, this.#firstSlots.get(document));
    this.#firstSlots.set(document, slot + 1);
    this.#changeCount = this.#slots.changeCount;
    this.size++;
  }

  /** Removes all vectors of `document`, if it has any. */
  remove(document: number): void {
    for (let slot = this.#firstSlots.get(document) - 1; slot >= 0; slot = this.#nextSlots.get(slot) - 1) {
      this.#documents.set(slot, 0);
      this.#slots.remove(slot);
      this.size--;
    }
    this.#firstSlots.set(document, 0);
    this.#changeCount = this.#slots.changeCount;
  }

  /** As `VectorSlots.maintain`. */
  maintain(): boolean {
    return this.#slots.maintain();
  }

  /** The nearest documents in any order: `count` of them, or all that there are; more where the last has the same distance as others. */
  *nearest(query: Vector, options: NearestOptions): Sliced<Neighbour[]> {
    const { among, count, isExact = false } = options;
    const { changeCount, graph } = this.#slots;
    if (count === 0 || this.size === 0) return [];
    const ef = Math.max(options.ef, count);
    const candidateCount = Math.min(this.size, among?.estimate ?? Infinity);
    // With a filter, the graph is searched further for each candidate that it accepts.
    const graphDistances = (ef * distancesPerCandidate * this.size) / Math.max(1, candidateCount);
    const usesGraph = graph !== null && !isExact && changeCount === this.#changeCount;
    if (usesGraph && candidateCount > Math.max(graphDistancesMin, graphDistances)) {
      const found = yield* this.#from(query, this.#approximate(graph, { ...options, ef }));
      if (found.length >= count) return found.slice(0, count);
    }
    return yield* this.#from(query, this.#exact(options));
  }

  /** The distances of all documents within `radius`. It compares every vector. */
  *within(query: Vector, radius: number, budget: Budget): Sliced<Map<number, number>> {
    const found = new Map<number, number>();
    const visit = (document: number, distance: number): void => {
      if (distance <= radius) found.set(document, distance);
    };
    yield* this.#from(query, this.#scan(null, budget, visit));
    return found;
  }

  transfer(image: Image): void {
    this.#slots = image.shared(this.#slots);
    for (const column of [this.#documents, this.#nextSlots, this.#firstSlots]) column.transfer(image);
    this.size = image.number(this.size);
    this.#changeCount = this.#slots.changeCount;
  }

  /** Runs `search` with `query` as the store's. */
  *#from<Result>(query: Vector, search: Sliced<Result>): Sliced<Result> {
    for (; ; yield) {
      this.#slots.store.setQuery(query);
      const step = search.next();
      if (step.done === true) return step.value;
    }
  }

  /** Nearest first. */
  *#approximate(graph: HnswGraph, { among, budget, ef }: NearestOptions): Sliced<Neighbour[]> {
    const { store, unlinked } = this.#slots;
    const accepts = (slot: number): boolean => {
      budget.spend(this.#stepsPerDistance);
      const document = this.#documents.get(slot) - 1;
      return document >= 0 && (among === null || among.has(document));
    };
    let found = graph.search(ef, accepts);
    if (unlinked.size > 0) {
      const best = new SlotHeap();
      for (const { distance, slot } of found) best.push(distance, slot);
      yield* forEachInSlices([...unlinked], budget, (slot) => {
        if (accepts(slot)) best.push(store.distanceTo(slot), slot);
        if (best.size > ef) best.pop();
      });
      found = best.takeAll();
    }
    const seen = new Set<number>();
    return found
      .map(({ slot, distance }) => ({ document: this.#documents.get(slot) - 1, distance }))
      .filter(({ document }) => seen.size < seen.add(document).size);
  }

  *#exact({ among, budget, count }: NearestOptions): Sliced<Neighbour[]> {
    const best = new SlotHeap();
    /** Dropped from `best` with the distance that its top still has. */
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
    const { count, store } = this.#slots;
    const measure = (document: number): void => {
      const first = this.#firstSlots.get(document) - 1;
      if (first < 0) return;
      let distance = Infinity;
      for (let slot = first; slot >= 0; slot = this.#nextSlots.get(slot) - 1) {
        budget.spend(this.#stepsPerDistance);
        distance = Math.min(distance, store.distanceTo(slot));
      }
      visit(document, distance);
    };
    if (among !== null) return yield* among.forEach(measure);
    for (let slot = 0; slot < count; slot++) {
      const document = this.#documents.get(slot) - 1;
      if (document >= 0 && this.#firstSlots.get(document) === slot + 1) measure(document);
      if (budget.isSliceOver) yield;
    }
  }
}
