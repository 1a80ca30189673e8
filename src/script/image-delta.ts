// A machine's state as its difference from a reference state. After compiling a short script, about 500 words of the 70 kB in use
// differ from the state after compiling an empty one, and the heap has grown by a few kB.

import { assert } from "../base/assert.ts";
import { luaBuild } from "./lua-build.ts";

/** A copy of a machine's state, or a view of it. Both parts are whole 32-bit words. */
export interface Image {
  readonly variables: Uint8Array;
  readonly heap: Uint8Array;
}

/** Writing more words one by one takes longer than copying the whole heap. */
const changedWordsMax = 2500;
const noBytes = new Uint8Array(0);

export class ImageDelta {
  /** Size of what is stored beside the reference. */
  readonly sizeBytes: number;
  readonly #reference: Image;
  /** Pairs: the index of a word in memory, and its value. */
  readonly #words: Int32Array<ArrayBuffer>;
  /** The heap beyond the end of the reference's. */
  readonly #tail: Uint8Array<ArrayBuffer>;
  #isReleased = false;

  /** Copies what it needs of `state`, and keeps `reference`. */
  constructor(state: Image, reference: Image) {
    const inVariables = changedWords(state.variables, reference.variables, luaBuild.variablesAddress);
    const inHeap = changedWords(state.heap, reference.heap, luaBuild.heapAddress);
    const isSimilar = inHeap.length / 2 <= changedWordsMax;
    this.#reference = isSimilar ? reference : { variables: reference.variables, heap: noBytes };
    const words = isSimilar ? inVariables.concat(inHeap) : inVariables;
    const tail = state.heap.subarray(this.#reference.heap.length);
    const buffer = new ArrayBuffer(words.length * 4 + tail.length);
    this.sizeBytes = buffer.byteLength;
    this.#words = new Int32Array(buffer, 0, words.length);
    this.#words.set(words);
    this.#tail = new Uint8Array(buffer, words.length * 4);
    this.#tail.set(tail);
  }

  /** Writes the state into a machine's memory, of which `bytes` and `words` are views. */
  restore(bytes: Uint8Array, words: Int32Array): void {
    assert(!this.#isReleased, "a state that has not been released");
    const { variables, heap } = this.#reference;
    bytes.set(variables, luaBuild.variablesAddress);
    bytes.set(heap, luaBuild.heapAddress);
    bytes.set(this.#tail, luaBuild.heapAddress + heap.length);
    const changed = this.#words;
    for (let at = 0; at < changed.length; at += 2) words[changed[at]!] = changed[at + 1]!;
  }

  /** Frees the memory now. The garbage collector would do so only in a full collection, which may be hundreds of megabytes away. */
  release(): void {
    this.#isReleased = true;
    this.#tail.buffer.transfer(0);
  }
}

/** Index and value of each word of `part`, which lies at `address`, that differs from `reference`, as far as both go. */
function changedWords(part: Uint8Array, reference: Uint8Array, address: number): number[] {
  const count = Math.min(part.length, reference.length) / 4;
  const words = new Int32Array(part.buffer, part.byteOffset, count);
  const referenceWords = new Int32Array(reference.buffer, reference.byteOffset, count);
  const changed: number[] = [];
  for (let at = 0; at < count; at++) {
    if (words[at] !== referenceWords[at]) changed.push(address / 4 + at, words[at]!);
  }
  return changed;
}
