// The vectors of one field, by slot; and their distances as Redis defines them. A WebAssembly memory has at most 4 GB, so there
// are several banks. Each begins with two places of its own: for the query, and for a vector of another bank.

import { blockBytes, type ElementType } from "./kernels.ts";
import { type Elements, VectorBank } from "./vector-bank.ts";
import type { Image } from "../storage/image.ts";

/** L2 is the squared Euclidean distance, IP one minus the inner product, and COSINE the same for vectors of length 1. */
export type Metric = "L2" | "IP" | "COSINE";

export interface VectorSpace {
  readonly type: ElementType;
  readonly dimensions: number;
  readonly metric: Metric;
}

/** All elements are finite in the space's type, and there are as many as it has dimensions. */
export type Vector = Elements;

const reservedPlaces = 2;

export class VectorStore {
  readonly #space: VectorSpace;
  /** Of a place, which is padded with zeros. */
  readonly #strideBytes: number;
  readonly #stride: number;
  /** A bank has 2 to this power slots. */
  readonly #bankBits: number;
  readonly #slotMask: number;
  readonly #isL2: boolean;
  readonly #banks: VectorBank[] = [];
  /** Keeps `touch` from being optimized away. */
  touched = 0;

  constructor(space: VectorSpace, bankBytesMax: number = 2 ** 30) {
    const elementBytes = space.type === "FLOAT32" ? 4 : 8;
    this.#space = space;
    this.#strideBytes = Math.ceil((space.dimensions * elementBytes) / blockBytes) * blockBytes;
    this.#stride = this.#strideBytes / elementBytes;
    this.#bankBits = Math.floor(Math.log2(bankBytesMax / this.#strideBytes));
    this.#slotMask = 2 ** this.#bankBits - 1;
    this.#isL2 = space.metric === "L2";
  }

  get memoryBytes(): number {
    return this.#banks.reduce((bytes, { elements }) => bytes + elements.byteLength, 0);
  }

  /** `slot` has been used before, or is the next one after all that have. */
  put(slot: number, vector: Vector): void {
    const bank = this.#bankAt(slot >>> this.#bankBits);
    const place = this.#placeOf(slot);
    bank.reserve((place + 1) * this.#strideBytes);
    this.#write(bank, place, vector);
  }

  /** Sets the vector that `distanceTo` measures from. */
  setQuery(vector: Vector): void {
    for (const bank of this.#banks) this.#write(bank, 0, vector);
  }

  /** As `setQuery`, with a stored vector. */
  setQueryTo(slot: number): void {
    for (const bank of this.#banks) this.#copy(slot, bank, 0);
  }

  /** Whether `put` with this vector would change nothing. It replaces the query. */
  has(slot: number, vector: Vector): boolean {
    const bank = this.#banks[slot >>> this.#bankBits]!;
    const from = this.#placeOf(slot) * this.#stride;
    this.#write(bank, 0, vector);
    for (let at = 0; at < vector.length; at++)
      if (bank.elements[at] !== bank.elements[from + at]) return false;
    return true;
  }

  /** Starts to fetch a vector from main memory, so that the waits for several overlap. */
  touch(slot: number): void {
    this.touched += this.#banks[slot >>> this.#bankBits]!.elements[this.#placeOf(slot) * this.#stride]!;
  }

  distanceTo(slot: number): number {
    return this.#distance(this.#banks[slot >>> this.#bankBits]!, 0, this.#placeOf(slot));
  }

  distanceBetween(one: number, other: number): number {
    const bank = this.#banks[one >>> this.#bankBits]!;
    if (one >>> this.#bankBits === other >>> this.#bankBits)
      return this.#distance(bank, this.#placeOf(one), this.#placeOf(other));
    this.#copy(other, bank, 1);
    return this.#distance(bank, this.#placeOf(one), 1);
  }

  /** With the slots below `slotCount`. */
  transfer(image: Image, slotCount: number): void {
    for (let first = 0; first < slotCount; first += this.#slotMask + 1) {
      const bank = this.#bankAt(first >>> this.#bankBits);
      const from = reservedPlaces * this.#strideBytes;
      const bytes = Math.min(slotCount - first, this.#slotMask + 1) * this.#strideBytes;
      bank.reserve(from + bytes);
      image.region(() => new Uint8Array(bank.elements.buffer, from, bytes));
    }
  }

  #bankAt(at: number): VectorBank {
    return (this.#banks[at] ??= new VectorBank(this.#space.type, this.#isL2 ? "squares" : "products"));
  }

  #distance(bank: VectorBank, onePlace: number, otherPlace: number): number {
    const bytes = this.#strideBytes;
    const sum = bank.kernel(onePlace * bytes, otherPlace * bytes, bytes);
    // Products that overflow in both directions add up to NaN.
    if (Number.isNaN(sum)) return Infinity;
    return this.#isL2 ? sum : 1 - sum;
  }

  #placeOf(slot: number): number {
    return (slot & this.#slotMask) + reservedPlaces;
  }

  #copy(slot: number, to: VectorBank, place: number): void {
    const from = this.#placeOf(slot) * this.#stride;
    to.elements.set(
      this.#banks[slot >>> this.#bankBits]!.elements.subarray(from, from + this.#stride),
      place * this.#stride,
    );
  }

  #write({ elements }: VectorBank, place: number, vector: Vector): void {
    const from = place * this.#stride;
    if (this.#space.metric !== "COSINE") return elements.set(vector, from);
    let squares = 0;
    for (let at = 0; at < vector.length; at++) squares += vector[at]! * vector[at]!;
    const length = Math.sqrt(squares) || 1;
    for (let at = 0; at < vector.length; at++) elements[from + at] = vector[at]! / length;
  }
}
