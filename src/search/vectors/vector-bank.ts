// Consecutive places for vectors, and the kernels that compare two of them. Creating a WebAssembly memory can cost a full garbage
// collection, so a small bank is a plain buffer: its two vectors are copied to a common memory, for the same kernel and the same result.
//
// A large bank is a shared memory, because that grows in place. Of the other kind, the runtime copies all but the first few of a process
// when they grow: 500 ms for 400 MB.

import { platform } from "../../platform/platform.ts";
import type { ElementType } from "./element-types.ts";
import { type Kernel, kernelFor, type Sum } from "./kernels.ts";

const pageBytes = 65_536;
const smallBytesMax = 4 * pageBytes;
const growthBytesMax = 64 * pageBytes;
/** From this size on, a bank asks for large pages. It then grows early, because only an untouched range of 2 MB can become one. */
const largeBytesMin = 256 * pageBytes;
const largePageBytes = 32 * pageBytes;

let common: { readonly memory: WebAssembly.Memory; readonly kernels: Map<string, Kernel> } | undefined;

/** `reserve` replaces all public fields. */
export class VectorBank {
  bytes: Uint8Array = new Uint8Array(0);
  view: DataView = new DataView(this.bytes.buffer);
  kernel: Kernel;
  /** The sum of products of INT8 elements. */
  byteKernel: Kernel;
  readonly #type: ElementType;
  readonly #sum: Sum;
  readonly #bytesMax: number;
  #memory: WebAssembly.Memory | null = null;

  constructor(type: ElementType, sum: Sum, bytesMax: number) {
    this.#type = type;
    this.#sum = sum;
    this.#bytesMax = bytesMax;
    this.kernel = this.#copyingKernel(type, sum);
    this.byteKernel = this.#copyingKernel("INT8", "products");
  }

  /** Grows the bank to at least `usedBytes`, with zeros. */
  reserve(usedBytes: number): void {
    const old = this.bytes;
    const size = usedBytes < largeBytesMin ? usedBytes : Math.min(usedBytes + largePageBytes, this.#bytesMax);
    if (size <= old.length) return;
    if (this.#memory !== null) {
      const wanted = Math.min(this.#bytesMax, old.length + Math.min(old.length / 8, growthBytesMax));
      this.#memory.grow(Math.ceil((Math.max(size, wanted) - old.length) / pageBytes));
      return this.#use(this.#memory.buffer);
    }
    if (size > smallBytesMax) {
      this.#memory = newMemory(size, this.#bytesMax);
      this.kernel = kernelFor(this.#memory, this.#type, this.#sum);
      this.byteKernel = kernelFor(this.#memory, "INT8", "products");
    }
    this.#use(this.#memory?.buffer ?? new ArrayBuffer(Math.min(2 * size, smallBytesMax)));
    this.bytes.set(old);
  }

  #use(buffer: ArrayBufferLike): void {
    this.bytes = new Uint8Array(buffer);
    this.view = new DataView(buffer);
    if (buffer.byteLength >= largeBytesMin) platform.preferLargePages(this.bytes);
  }

  #copyingKernel(type: ElementType, sum: Sum): Kernel {
    common ??= { memory: newMemory(smallBytesMax, smallBytesMax), kernels: new Map() };
    const kernel = common.kernels.get(`${type} ${sum}`) ?? kernelFor(common.memory, type, sum);
    common.kernels.set(`${type} ${sum}`, kernel);
    const target = new Uint8Array(common.memory.buffer);
    return (one, other, size) => {
      target.set(this.bytes.subarray(one, one + size), 0);
      target.set(this.bytes.subarray(other, other + size), size);
      return kernel(0, size, size);
    };
  }
}

function newMemory(bytes: number, bytesMax: number): WebAssembly.Memory {
  const [initial, maximum] = [Math.ceil(bytes / pageBytes), Math.ceil(bytesMax / pageBytes)];
  return new WebAssembly.Memory({ initial, maximum, shared: true });
}
