// The vectors of one field, by slot. A WebAssembly memory has at most 4 GB, so there are several banks. Each begins with two places of its
// own: for the query, and for a vector of another bank. A place has the exact form of a vector, and may have its byte form after that.

import type { Image } from "../storage/image.ts";
import { ByteForm } from "./byte-form.ts";
import type { Vector } from "./element-types.ts";
import { ExactForm, type VectorSpace } from "./exact-form.ts";
import { VectorBank } from "./vector-bank.ts";

const reservedPlaces = 2;
const cacheLineBytes = 64;
const touchedBytesMax = 1024;

/** Has one current query vector, so a search that pauses must set its query again afterwards. */
export class VectorStore {
  /** What a budget is charged for one distance or estimate. */
  readonly stepsPerDistance: number;
  /** Keeps `touch` from being optimized away. */
  touched = 0;
  readonly #space: VectorSpace;
  readonly #exact: ExactForm;
  readonly #byteForm: ByteForm | null;
  readonly #placeBytes: number;
  /** A bank has 2 to this power slots. */
  readonly #bankBits: number;
  readonly #slotMask: number;
  readonly #banks: VectorBank[] = [];

  /** Only a graph uses estimates. */
  constructor(space: VectorSpace, hasEstimates: boolean, bankBytesMax: number = 2 ** 31 - 2 ** 20) {
    this.#space = space;
    this.#exact = new ExactForm(space);
    this.#byteForm = hasEstimates ? ByteForm.of(space) : null;
    this.#placeBytes = this.#exact.bytes + (this.#byteForm?.bytes ?? 0);
    this.#bankBits = Math.floor(Math.log2(bankBytesMax / this.#placeBytes));
    this.#slotMask = 2 ** this.#bankBits - 1;
    this.stepsPerDistance = 16 + (this.#exact.bytes >>> 5);
  }

  get memoryBytes(): number {
    return this.#banks.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** `slot` has been used before, or is the next one after all that have. */
  put(slot: number, vector: Vector): void {
    const bank = this.#bankAt(slot >>> this.#bankBits);
    const address = this.#addressOf(slot);
    bank.reserve(address + this.#placeBytes);
    this.#write(bank, address, vector);
  }

  /** Sets the vector that `distanceTo` and `estimateTo` measure from. */
  setQuery(vector: Vector): void {
    for (const bank of this.#banks) this.#write(bank, 0, vector);
  }

  /** As `setQuery`, with a stored vector. */
  setQueryTo(slot: number): void {
    for (const bank of this.#banks) this.#copy(slot, bank, 0);
  }

  /** Whether `put` with this vector would change no distance. It replaces the query. */
  has(slot: number, vector: Vector): boolean {
    const bank = this.#banks[slot >>> this.#bankBits]!;
    const address = this.#addressOf(slot);
    const { bytes } = this.#exact;
    this.#exact.write(bank, 0, vector);
    return Buffer.compare(bank.bytes.subarray(0, bytes), bank.bytes.subarray(address, address + bytes)) === 0;
  }

  /** Starts to fetch what `estimateTo` reads from main memory, so that the waits for several vectors overlap. */
  touch(slot: number): void {
    const { bytes } = this.#banks[slot >>> this.#bankBits]!;
    const address = this.#addressOf(slot);
    const from = this.#byteForm === null ? address : address + this.#exact.bytes;
    const to = Math.min(address + this.#placeBytes, from + touchedBytesMax);
    let bits = bytes[to - 1]!;
    for (let at = from; at < to; at += cacheLineBytes) bits |= bytes[at]!;
    this.touched |= bits;
  }

  distanceTo(slot: number): number {
    return this.#exact.distance(this.#banks[slot >>> this.#bankBits]!, 0, this.#addressOf(slot));
  }

  /** A radius as it is compared with distances. */
  rounded(radius: number): number {
    return this.#exact.rounded(radius);
  }

  /** Near to `distanceTo`, and faster. */
  estimateTo(slot: number): number {
    return this.#estimate(this.#banks[slot >>> this.#bankBits]!, 0, this.#addressOf(slot));
  }

  estimateBetween(one: number, other: number): number {
    const bank = this.#banks[one >>> this.#bankBits]!;
    if (one >>> this.#bankBits === other >>> this.#bankBits)
      return this.#estimate(bank, this.#addressOf(one), this.#addressOf(other));
    this.#copy(other, bank, this.#placeBytes);
    return this.#estimate(bank, this.#addressOf(one), this.#placeBytes);
  }

  /** With the slots below `slotCount`. */
  transfer(image: Image, slotCount: number): void {
    for (let first = 0; first < slotCount; first += this.#slotMask + 1) {
      const bank = this.#bankAt(first >>> this.#bankBits);
      const from = reservedPlaces * this.#placeBytes;
      const to = from + Math.min(slotCount - first, this.#slotMask + 1) * this.#placeBytes;
      bank.reserve(to);
      image.region(() => bank.bytes.subarray(from, to));
    }
  }

  #bankAt(at: number): VectorBank {
    const { metric, type } = this.#space;
    const bytesMax = (reservedPlaces + this.#slotMask + 1) * this.#placeBytes;
    return (this.#banks[at] ??= new VectorBank(type, metric === "L2" ? "squares" : "products", bytesMax));
  }

  #estimate(bank: VectorBank, one: number, other: number): number {
    const exact = this.#exact;
    if (this.#byteForm === null) return exact.distance(bank, one, other);
    const estimate = this.#byteForm.estimate(bank, one + exact.bytes, other + exact.bytes);
    return Number.isNaN(estimate) ? exact.distance(bank, one, other) : estimate;
  }

  #addressOf(slot: number): number {
    return ((slot & this.#slotMask) + reservedPlaces) * this.#placeBytes;
  }

  #copy(slot: number, to: VectorBank, address: number): void {
    const from = this.#addressOf(slot);
    to.bytes.set(
      this.#banks[slot >>> this.#bankBits]!.bytes.subarray(from, from + this.#placeBytes),
      address,
    );
  }

  #write(bank: VectorBank, address: number, vector: Vector): void {
    this.#exact.write(bank, address, vector);
    this.#byteForm?.write(bank, address + this.#exact.bytes, vector);
  }
}
