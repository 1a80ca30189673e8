// Consecutive places for vectors, and the kernel that compares two of them. Creating a WebAssembly memory can cost a full garbage
// collection, so a small bank is a plain buffer: its two vectors are copied to a shared memory, for the same kernel and the same result.

import { type ElementType, type Kernel, kernelFor, type Sum } from "./kernels.ts";

export type Elements = Float32Array | Float64Array;

const pageBytes = 65_536;
const smallBytesMax = 4 * pageBytes;

interface Shared {
  readonly kernel: Kernel;
  readonly bytes: Uint8Array;
}

const sharedByKernel = new Map<string, Shared>();

export class VectorBank {
  /** Replaced by `reserve`. */
  elements: Elements;
  kernel: Kernel;
  readonly #type: ElementType;
  readonly #sum: Sum;
  #memory: WebAssembly.Memory | null = null;

  constructor(type: ElementType, sum: Sum) {
    this.#type = type;
    this.#sum = sum;
    this.elements = this.#viewOf(new ArrayBuffer(0));
    const shared = sharedFor(type, sum);
    this.kernel = (one, other, bytes) => {
      shared.bytes.set(new Uint8Array(this.elements.buffer, one, bytes), 0);
      shared.bytes.set(new Uint8Array(this.elements.buffer, other, bytes), bytes);
      return shared.kernel(0, bytes, bytes);
    };
  }

  /** Grows the bank to at least `bytes`, with zeros. */
  reserve(bytes: number): void {
    const old = this.elements;
    const missingBytes = bytes - old.byteLength;
    if (missingBytes <= 0) return;
    if (this.#memory !== null) {
      this.#memory.grow(Math.ceil(Math.max(missingBytes, old.byteLength / 8) / pageBytes));
      this.elements = this.#viewOf(this.#memory.buffer);
      return;
    }
    if (bytes > smallBytesMax) {
      this.#memory = new WebAssembly.Memory({ initial: Math.ceil(bytes / pageBytes) });
      this.kernel = kernelFor(this.#memory, this.#type, this.#sum);
    }
    this.elements = this.#viewOf(this.#memory?.buffer ?? new ArrayBuffer(Math.min(2 * bytes, smallBytesMax)));
    this.elements.set(old);
  }

  #viewOf(buffer: ArrayBuffer): Elements {
    return this.#type === "FLOAT32" ? new Float32Array(buffer) : new Float64Array(buffer);
  }
}

function sharedFor(type: ElementType, sum: Sum): Shared {
  let shared = sharedByKernel.get(`${type} ${sum}`);
  if (shared === undefined) {
    const memory = new WebAssembly.Memory({ initial: smallBytesMax / pageBytes });
    shared = { kernel: kernelFor(memory, type, sum), bytes: new Uint8Array(memory.buffer) };
    sharedByKernel.set(`${type} ${sum}`, shared);
  }
  return shared;
}
