// A vector as it is stored, and the distances as Redis defines them. They are the same on every machine, and as in Redis they have the
// precision of a FLOAT32 unless the elements are FLOAT64.
//
//   elements, padded with zeros to whole blocks │ for COSINE 16 bytes, which begin with the vector's length as a double

import { type Elements, type ElementType, elementTypes, type Vector } from "./element-types.ts";
import { blockBytes } from "./kernels.ts";
import type { VectorBank } from "./vector-bank.ts";

/** L2 is the squared Euclidean distance, IP one minus the inner product, and COSINE one minus the cosine of the angle. */
export type Metric = "L2" | "IP" | "COSINE";

export interface VectorSpace {
  readonly type: ElementType;
  readonly dimensions: number;
  readonly metric: Metric;
}

/** For COSINE, a vector whose length is beyond this or its inverse is scaled, so that products neither overflow nor vanish. */
const lengthMax = 2 ** 40;

/** Addresses count the bytes of a bank. */
export class ExactForm {
  readonly bytes: number;
  readonly #elementBytes: number;
  readonly #elements: Elements;
  readonly #dimensions: number;
  readonly #metric: Metric;
  readonly #isDouble: boolean;

  constructor({ dimensions, metric, type }: VectorSpace) {
    this.#elements = elementTypes[type];
    this.#elementBytes = Math.ceil((dimensions * this.#elements.bytes) / blockBytes) * blockBytes;
    this.bytes = this.#elementBytes + (metric === "COSINE" ? 16 : 0);
    this.#dimensions = dimensions;
    this.#metric = metric;
    this.#isDouble = type === "FLOAT64";
  }

  write({ view }: VectorBank, address: number, vector: Vector): void {
    let squares = this.#writeElements(view, address, vector);
    if (this.#metric !== "COSINE") return;
    if (squares > lengthMax ** 2 || squares < lengthMax ** -2)
      squares = this.#writeElements(view, address, scaled(vector, this.#elements));
    view.setFloat64(address + this.#elementBytes, Math.sqrt(squares), true);
  }

  distance(bank: VectorBank, one: number, other: number): number {
    const sum = bank.kernel(one, other, this.#elementBytes);
    // Products that overflow in both directions add up to NaN.
    if (Number.isNaN(sum)) return Infinity;
    if (this.#metric === "L2") return this.rounded(sum);
    return this.rounded(1 - (this.#metric === "IP" ? sum : this.#cosine(bank.view, one, other, sum)));
  }

  /** To the precision of distances. */
  rounded(value: number): number {
    return this.#isDouble ? value : Math.fround(value);
  }

  /** Returns the sum of their squares. */
  #writeElements(view: DataView, address: number, vector: Vector): number {
    const { bytes, set } = this.#elements;
    let squares = 0;
    for (let at = 0; at < vector.length; at++) {
      set(view, address + at * bytes, vector[at]!);
      squares += vector[at]! * vector[at]!;
    }
    return squares;
  }

  /** From -1 to 1, and exactly one of them for parallel vectors. 0 if one has no length. */
  #cosine(view: DataView, one: number, other: number, products: number): number {
    const offset = this.#elementBytes;
    const lengths = view.getFloat64(one + offset, true) * view.getFloat64(other + offset, true);
    if (lengths === 0) return 0;
    // Both bounds exceed the rounding errors of the sum: first the kernel's, then those of doubles.
    const errorCount = this.#dimensions + 64;
    if (1 - Math.abs(products / lengths) > errorCount * 2 ** -26) return products / lengths;
    const { bytes, get } = this.#elements;
    let sum = 0;
    for (let at = 0; at < this.#dimensions * bytes; at += bytes)
      sum += get(view, one + at) * get(view, other + at);
    return 1 - Math.abs(sum / lengths) > errorCount * 2 ** -51 ? sum / lengths : Math.sign(sum);
  }
}

/** Multiplied by powers of two, which changes no digit, until its largest element is near 1. */
function scaled(vector: Vector, { nearest }: Elements): Vector {
  const result = Float64Array.from(vector);
  let largest = result.reduce((most, element) => Math.max(most, Math.abs(element)), 0);
  while (largest > 2 ** 20 || (largest > 0 && largest < 2 ** -20)) {
    const factor = largest > 1 ? 2 ** -32 : 2 ** 32;
    for (let at = 0; at < result.length; at++) result[at]! *= factor;
    largest *= factor;
  }
  return result.map(nearest);
}
