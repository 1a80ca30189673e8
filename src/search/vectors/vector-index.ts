// The vectors of one field by document, and the searches over them. FLAT compares the query with every vector. HNSW adds a graph, which is
// slow to change, so changes reach it later, in `maintain`. Until then a search compares the new vectors one by one, and skips the removed
// ones. So a search never waits for the graph, and never misses a document because the graph is behind.

import type { Budget } from "../../base/budget.ts";
import type { Matcher } from "../query/matcher.ts";
import { type GraphOptions, HnswGraph } from "./hnsw-graph.ts";
import { type Found, SlotHeap } from "./slot-heap.ts";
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
  readonly budget: Spender;
}

type DocumentFilter = Pick<Matcher, "estimate" | "forEach" | "has">;
type Spender = Pick<Budget, "spend">;

const none = -1;
/** Roughly how many distances a search of the graph computes for each of its `ef` candidates, and at least. */
const distancesPerCandidate = 20;
const graphDistancesMin = 1000;

export class VectorIndex {
  /** Vectors; a document may have several. */
  size = 0;
  readonly #store: VectorStore;
  readonly #graph: HnswGraph | null;
  readonly #stepsPerDistance: number;
  /** By slot: its document, and that document's next slot. By document: its first slot. */
  #documents = new Int32Array(0);
  #nextSlots = new Int32Array(0);
  #firstSlots = new Int32Array(0);
  #slotCount = 0;
  readonly #freeSlots: number[] = [];
  /** Slots that the graph lacks, and slots that it should no longer have. */
  readonly #unlinked = new Set<number>();
  readonly #removed: number[] = [];
  #oldestUnlinked = this.#unlinked.values();

  /** `graph` is null for FLAT. */
  constructor(space: VectorSpace, graph: GraphOptions | null, store: VectorStore = new VectorStore(space)) {
    this.#store = store;
    this.#stepsPerDistance = 2 + (space.dimensions >>> 5);
    this.#graph = graph === null ? null : new HnswGraph(store, graph);
  }

  get memoryBytes(): number {
    const tables = this.#documents.byteLength + this.#nextSlots.byteLength + this.#firstSlots.byteLength;
    return this.#store.memoryBytes + (this.#graph?.memoryBytes ?? 0) + tables;
  }

  /** How many changes the graph has yet to get. */
  get backlog(): number {
    return this.#unlinked.size + this.#removed.length;
  }

  /** Whether the document has exactly these vectors, added in this order. */
  has(document: number, vectors: readonly Vector[]): boolean {
    let left = vectors.length;
    for (let slot = this.#firstSlots[document] ?? none; slot !== none; slot = this.#nextSlots[slot]!)
      if (left === 0 || !this.#store.has(slot, vectors[--left]!)) return false;
    return left === 0;
  }

  /** Adds a vector of `document`, a small integer. */
  add(document: number, vector: Vector): void {
    // Otherwise endless updates would need ever more slots.
    if (this.#freeSlots.length === 0 && this.#removed.length > this.size / 4 + 1000) this.maintain();
    const slot = this.#freeSlots.pop() ?? this.#slotCount++;
    this.#documents = grown(this.#documents, slot);
    this.#nextSlots = grown(this.#nextSlots, slot);
    this.#firstSlots = grown(this.#firstSlots, document);
    this.#store.put(slot, vector);
    this.#documents[slot] = document;
    this.#nextSlots[slot] = this.#firstSlots[document]!;
    this.#firstSlots[document] = slot;
    if (this.#graph !== null) this.#unlinked.add(slot);
    this.size++;
  }

  /** Removes all vectors of `document`, if it has any. */
  remove(document: number): void {
    for (let slot = this.#firstSlots[document] ?? none; slot !== none; slot = this.#nextSlots[slot]!) {
      this.#documents[slot] = none;
      this.#unlinked.delete(slot);
      (this.#graph?.has(slot) === true ? this.#removed : this.#freeSlots).push(slot);
      this.size--;
    }
    if (document < this.#firstSlots.length) this.#firstSlots[document] = none;
  }

  /** Makes one change to the graph, which takes about a millisecond; false if there is none to make. */
  maintain(): boolean {
    if (this.#graph === null || this.backlog === 0) return false;
    const removed = this.#removed.pop();
    if (removed !== undefined) {
      this.#graph.remove(removed);
      this.#freeSlots.push(removed);
      return true;
    }
    // The iterator is never asked beyond the end of the set, so it stays valid; a new one would pass over all deleted entries again.
    const slot = this.#oldestUnlinked.next().value!;
    this.#unlinked.delete(slot);
    this.#graph.insert(slot);
    return true;
  }

  /** The nearest documents, nearest first: `count` of them, or all that there are; more where the last has the same distance as others. */
  nearest(query: Vector, options: NearestOptions): Neighbour[] {
    const { among, budget, count, isExact = false } = options;
    if (count === 0 || this.size === 0) return [];
    this.#store.setQuery(query);
    const ef = Math.max(options.ef, count);
    const candidateCount = Math.min(this.size, among?.estimate ?? Infinity);
    // With a filter, the graph is searched further for each candidate that it accepts.
    const graphDistances = (ef * distancesPerCandidate * this.size) / Math.max(1, candidateCount);
    if (this.#graph !== null && !isExact && candidateCount > Math.max(graphDistancesMin, graphDistances)) {
      const found = this.#approximate(this.#graph, ef, among, budget);
      if (found.length >= count) return found.slice(0, count);
    }
    return this.#scan(count, Infinity, among, budget);
  }

  /** All documents within `radius`, nearest first. It compares every vector. */
  within(query: Vector, radius: number, budget: Spender): Neighbour[] {
    this.#store.setQuery(query);
    return this.#scan(Infinity, radius, null, budget);
  }

  #approximate(graph: HnswGraph, ef: number, among: DocumentFilter | null, budget: Spender): Neighbour[] {
    const documents = this.#documents;
    const accepts = (slot: number): boolean => {
      budget.spend(this.#stepsPerDistance);
      return documents[slot] !== none && (among === null || among.has(documents[slot]!));
    };
    let found: Found[] = graph.search(ef, accepts);
    if (this.#unlinked.size > 0) {
      const best = new SlotHeap();
      for (const { distance, slot } of found) best.push(distance, slot);
      for (const slot of this.#unlinked) {
        if (accepts(slot)) best.push(this.#store.distanceTo(slot), slot);
        if (best.size > ef) best.pop();
      }
      found = best.takeAll();
    }
    const seen = new Set<number>();
    return found
      .map(({ slot, distance }) => ({ document: documents[slot]!, distance }))
      .filter(({ document }) => seen.size < seen.add(document).size);
  }

  #scan(count: number, radius: number, among: DocumentFilter | null, budget: Spender): Neighbour[] {
    const best = new SlotHeap();
    /** Dropped from `best` with the distance that its top still has. */
    let tied: Neighbour[] = [];
    const visit = (document: number): void => {
      const first = this.#firstSlots[document] ?? none;
      if (first === none) return;
      let distance = Infinity;
      for (let slot = first; slot !== none; slot = this.#nextSlots[slot]!) {
        budget.spend(this.#stepsPerDistance);
        distance = Math.min(distance, this.#store.distanceTo(slot));
      }
      if (distance > (best.size < count ? radius : best.topKey)) return;
      best.push(distance, document);
      if (best.size <= count) return;
      const dropped = { document: best.topSlot, distance: best.topKey };
      best.pop();
      if (best.topKey === dropped.distance) tied.push(dropped);
      else if (tied.length > 0) tied = [];
    };
    if (among !== null) among.forEach(visit);
    else
      for (let slot = 0; slot < this.#slotCount; slot++)
        if (this.#firstSlots[this.#documents[slot]!] === slot) visit(this.#documents[slot]!);
    return [...best.takeAll().map(({ slot, distance }) => ({ document: slot, distance })), ...tied];
  }
}

/** The same numbers with a place for `index`; new places hold `none`. */
function grown(numbers: Int32Array<ArrayBuffer>, index: number): Int32Array<ArrayBuffer> {
  const { length } = numbers;
  return index < length
    ? numbers
    : new Int32Array(numbers.buffer.transfer(8 * (index + 1))).fill(none, length);
}
