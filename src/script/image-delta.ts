// A machine's state as its difference from a reference state. After compiling a short script, about 500 words of the 70 kB in use
// differ from the state after compiling an empty one, and the heap has grown by a few kB.

import { assert } from "../base/assert.ts";
import { luaBuild } from "./lua-build.ts";
import { lineShift, marksAddress } from "./write-marks.ts";

/** A copy of a machine's state, or a view of it. Both parts are whole 32-bit words. */
export interface Image {
  readonly variables: Uint8Array;
  readonly heap: Uint8Array;
}

/** Writing more words one by one takes longer than copying the whole heap. */
const changedWordsMax = 3000;
const noBytes = new Uint8Array(0);

export class ImageDelta {
  /** Size of what is stored beside the reference. */
  readonly sizeBytes: number;
  readonly reference: Image;
  /** Runs of words that differ: the index of the first in memory, their count, and their values. */
  readonly #words: Int32Array<ArrayBuffer>;
  /** The heap beyond the end of the reference's. */
  readonly #tail: Uint8Array<ArrayBuffer>;
  #isReleased = false;

  /** Copies what it needs of `state`, and keeps `reference`. */
  constructor(state: Image, reference: Image) {
    const inVariables = changedWords(state.variables, reference.variables, luaBuild.variablesAddress);
    const inHeap = changedWords(state.heap, reference.heap, luaBuild.heapAddress);
    const isSimilar = inHeap.length <= changedWordsMax;
    this.reference = isSimilar ? reference : { variables: reference.variables, heap: noBytes };
    const words = isSimilar ? inVariables.concat(inHeap) : inVariables;
    const tail = state.heap.subarray(this.reference.heap.length);
    const buffer = new ArrayBuffer(words.length * 4 + tail.length);
    this.sizeBytes = buffer.byteLength;
    this.#words = new Int32Array(buffer, 0, words.length);
    this.#words.set(words);
    this.#tail = new Uint8Array(buffer, words.length * 4);
    this.#tail.set(tail);
  }

  /** Turns the reference in a machine's memory, of which `bytes` and `words` are views, into the state. Marks the lines that it changes. */
  apply(bytes: Uint8Array, words: Int32Array): void {
    assert(!this.#isReleased, "a state that has not been released");
    bytes.set(this.#tail, luaBuild.heapAddress + this.reference.heap.length);
    const changed = this.#words;
    for (let at = 0; at < changed.length;) {
      let index = changed[at++]!;
      for (let left = changed[at++]!; left > 0; left--) {
        bytes[marksAddress + (index >> (lineShift - 2))] = 1;
        words[index++] = changed[at++]!;
      }
    }
  }

  /** Frees the memory now. The garbage collector would do so only in a full collection, which may be hundreds of megabytes away. */
  release(): void {
    this.#isReleased = true;
    this.#tail.buffer.transfer(0);
  }
}

/** The runs of words in `part`, which lies at `address`, that differ from `reference`, as far as both go. */
function changedWords(part: Uint8Array, reference: Uint8Array, address: number): number[] {
  const count = Math.min(part.length, reference.length) / 4;
  const words = new Int32Array(part.buffer, part.byteOffset, count);
  const referenceWords = new Int32Array(reference.buffer, reference.byteOffset, count);
  const changed: number[] = [];
  // A run goes on over two equal words, which take no more space than the head of another.
  const differs = (at: number): boolean => at < count && words[at] !== referenceWords[at];
  for (let at = 0; at < count; at++) {
    if (words[at] === referenceWords[at]) continue;
    const first = changed.push(address / 4 + at, 0);
    while (differs(at) || differs(at + 1) || differs(at + 2)) changed.push(words[at++]!);
    changed[first - 1] = changed.length - first;
  }
  return changed;
}
