// A copy of a vector with one byte an element, from which a walk through the graph estimates distances. The walk waits for main memory
// most of the time, and these copies have a quarter of the size of FLOAT32 vectors.
//
//   four FLOAT32: scale, length, error, unused │ INT8 elements, padded with zeros to whole blocks
//
// The elements times the scale have the vector's length, which for COSINE counts as 1. `error` is their distance from the vector.

import { elementTypes, type Vector } from "./element-types.ts";
import type { Metric, VectorSpace } from "./exact-form.ts";
import { blockBytes } from "./kernels.ts";
import type { VectorBank } from "./vector-bank.ts";

const headBytes = 16;
/** It covers the rounding of the scale and the length. */
const relativeErrorMin = 0.001;

/** Addresses count the bytes of a bank. */
export class ByteForm {
  readonly bytes: number;
  readonly #metric: Metric;
  /** With a squared distance of so many squared errors, an estimate is within about 2 %. */
  readonly #errorFactor: number;

  /** Null where the copies would save little time for their memory. */
  static of(space: VectorSpace): ByteForm | null {
    return space.dimensions >= 64 && elementTypes[space.type].bytes >= 4 ? new ByteForm(space) : null;
  }

  constructor({ dimensions, metric }: VectorSpace) {
    this.bytes = headBytes + Math.ceil(dimensions / blockBytes) * blockBytes;
    this.#metric = metric;
    this.#errorFactor = Math.max(8, 16_384 / dimensions);
  }

  write({ bytes, view }: VectorBank, address: number, vector: Vector): void {
    let largest = 0;
    for (let at = 0; at < vector.length; at++)
      if (Math.abs(vector[at]!) > largest) largest = Math.abs(vector[at]!);
    const factor = 127 / largest;
    let [squares, byteSquares, products] = [0, 0, 0];
    for (let at = 0; at < vector.length; at++) {
      const element = vector[at]! * factor;
      const byte = ((element + 128.5) | 0) - 128;
      bytes[address + headBytes + at] = byte;
      squares += element * element;
      byteSquares += byte * byte;
      products += element * byte;
    }
    const length = this.#metric === "COSINE" ? 1 : Math.sqrt(squares) / factor;
    const relativeError = Math.sqrt(Math.max(0, 2 - (2 * products) / Math.sqrt(squares * byteSquares)));
    const fits = length > 1e-30 && length < 1e30;
    view.setFloat32(address, length / Math.sqrt(byteSquares), true);
    view.setFloat32(address + 4, length, true);
    view.setFloat32(address + 8, fits ? length * Math.max(relativeError, relativeErrorMin) : NaN, true);
  }

  /** NaN if the vectors are too near each other for the precision of the copies, or if one has no usable copy. */
  estimate({ byteKernel, view }: VectorBank, one: number, other: number): number {
    const sum = byteKernel(one + headBytes, other + headBytes, this.bytes - headBytes);
    const products = sum * view.getFloat32(one, true) * view.getFloat32(other, true);
    const squares = squareAt(view, one + 4) + squareAt(view, other + 4) - 2 * products;
    if (!(squares > this.#errorFactor * (squareAt(view, one + 8) + squareAt(view, other + 8)))) return NaN;
    return this.#metric === "L2" ? squares : 1 - products;
  }
}

function squareAt(view: DataView, address: number): number {
  const value = view.getFloat32(address, true);
  return value * value;
}
