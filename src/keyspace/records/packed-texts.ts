// String values that are too long for a block, each in a buffer outside the JavaScript heap. Its memory is freed as soon as the value is
// replaced or removed; a JavaScript string would stay until the next full collection. No buffer leaves this file for longer than an operation.

import { ByteRange, type ByteString, writeBytes } from "../../base/byte-range.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { Objects } from "./objects.ts";

/** The long strings of one database, by number. */
export class PackedTexts {
  readonly #buffers = new Objects<Buffer>({ sizeOf: (bytes) => bytes.length });
  /** Those of them that a savepoint holds too. */
  readonly #lent = new Set<Uint8Array>();

  /** The sum of their lengths. */
  get totalBytes(): number {
    return this.#buffers.dataBytes;
  }

  /** Copies `text`, and returns its number. */
  add(text: ByteString): number {
    const bytes = Buffer.allocUnsafeSlow(text.length);
    writeBytes(bytes, 0, text);
    const at = this.#buffers.add(bytes);
    this.#buffers.measure();
    return at;
  }

  /** Overwrites a text with another of the same length. Returns false, and changes nothing, if the lengths differ or the text is lent. */
  overwrite(at: number, text: ByteString): boolean {
    const bytes = this.#buffers.get(at);
    if (bytes.length !== text.length || this.#lent.has(bytes)) return false;
    writeBytes(bytes, 0, text);
    return true;
  }

  lengthOf(at: number): number {
    return this.#buffers.get(at).length;
  }

  /** A new string each time. O(n). */
  textOf(at: number): string {
    return this.#buffers.get(at).latin1Slice();
  }

  /** Valid until the text changes. */
  bytesOf(at: number): ByteRange {
    const bytes = this.#buffers.get(at);
    return new ByteRange().set(bytes, 0, bytes.length);
  }

  write(at: number, output: TextOutput): void {
    const bytes = this.#buffers.get(at);
    output.bulkSlice(bytes, 0, bytes.length);
  }

  /** As `bytesOf`, and valid until `giveBack`. */
  lend(at: number): ByteRange {
    this.#lent.add(this.#buffers.get(at));
    return this.bytesOf(at);
  }

  /** Frees the bytes if their text has been deleted. */
  giveBack({ bytes }: ByteRange): void {
    if (!this.#lent.delete(bytes)) freeBytes(bytes);
  }

  delete(at: number): void {
    const bytes = this.#buffers.delete(at);
    if (!this.#lent.delete(bytes)) freeBytes(bytes);
  }

  /** See `Objects.discard`. */
  discard(): boolean {
    return this.#buffers.discard(freeBytes);
  }
}
