// String values that are too long for a block, each in a buffer outside the JavaScript heap. Its memory is freed as soon as the value is
// replaced or removed; a JavaScript string would stay until the next full collection. No buffer leaves this file for longer than a call.

import { giveBack } from "../base/give-back.ts";
import type { TextOutput } from "./collections/listpack-entry.ts";
import { Objects } from "./objects.ts";

/** Longer values stay strings, which replies and snapshots refer to without copying them. */
export const longTextBytesMax = 1024 * 1024 - 1;

/** The long strings of one database, by number. */
export class PackedTexts {
  readonly #buffers = new Objects<Buffer>((bytes) => bytes.length);

  /** The sum of their lengths. */
  get totalBytes(): number {
    return this.#buffers.dataBytes;
  }

  /** Copies `text`, and returns its number. */
  add(text: string): number {
    const bytes = Buffer.allocUnsafeSlow(text.length);
    bytes.latin1Write(text, 0, text.length);
    const at = this.#buffers.add(bytes);
    this.#buffers.measure();
    return at;
  }

  /** Overwrites a text with another of the same length. Returns false, and changes nothing, if the lengths differ. */
  overwrite(at: number, text: string): boolean {
    const bytes = this.#buffers.get(at);
    if (bytes.length !== text.length) return false;
    bytes.latin1Write(text, 0, text.length);
    return true;
  }

  lengthOf(at: number): number {
    return this.#buffers.get(at).length;
  }

  /** A new string each time. O(n). */
  textOf(at: number): string {
    return this.#buffers.get(at).latin1Slice();
  }

  write(at: number, output: TextOutput): void {
    const bytes = this.#buffers.get(at);
    output.bulkSlice(bytes, 0, bytes.length);
  }

  delete(at: number): void {
    giveBack(this.#buffers.delete(at));
  }

  /** See `Objects.discard`. */
  discard(): boolean {
    return this.#buffers.discard(giveBack);
  }
}
