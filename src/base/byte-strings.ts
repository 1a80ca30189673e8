// Byte strings: a key, field, value or argument is a JavaScript string with one char per byte, each below 256. The runtime
// stores such a string in one byte per char, and hashes, compares and joins it faster than a Uint8Array.
//
// Node's and Bun's Buffer have a pair of methods for the change of form that the published types leave out; they are
// declared here. Measured: `latin1Slice` 28-56 ns for 3 to 128 bytes (`toString("latin1", …)` 37-61 ns), `latin1Write`
// 15-23 ns (`write(…, "latin1")` 41-47 ns).

import { asString, ByteRange, type ByteString } from "./byte-range.ts";

declare global {
  interface Buffer {
    /** The bytes `[from, to)` as a byte string; a copy. */
    latin1Slice(from?: number, to?: number): string;
    /** Writes the first `length` chars at `offset`; a char's upper bits are lost. Returns the bytes written. */
    latin1Write(text: string, offset?: number, length?: number): number;
  }
}

/** The byte string of all `bytes`; a copy. */
export function byteStringOf(bytes: Uint8Array): string {
  return bufferOf(bytes).latin1Slice();
}

/** The same memory as a Buffer. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** The bytes of a byte string, in a buffer of their own. */
export function bytesOf(text: string): Buffer {
  const bytes = Buffer.allocUnsafeSlow(text.length);
  bytes.latin1Write(text, 0, text.length);
  return bytes;
}

const scratch = Buffer.allocUnsafeSlow(16 * 1024);

/** An equal byte string in memory of its own. A slice keeps the whole string that it was cut from, and a concatenation all its parts. */
export function flatCopyOf(text: string): string {
  if (text.length > scratch.length) return bytesOf(text).latin1Slice();
  return scratch.latin1Slice(0, scratch.latin1Write(text, 0, text.length));
}

/** Whether a text is its own byte string in UTF-8. */
export function isAscii(text: string): boolean {
  return !/[\u0080-\uffff]/.test(text);
}

/** The UTF-8 of a text, as a byte string. */
export function utf8Of(text: string): string {
  return Buffer.from(text).toString("latin1");
}

/** The text that a byte string holds as UTF-8, for messages. */
export function textOf(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("utf8");
}

/** `text`, or of a longer one the first `bytesMax` bytes with a word on how many are missing; those are not kept in memory. */
export function shortened(text: ByteString, bytesMax: number): string {
  const isRange = text instanceof ByteRange;
  if (text.length <= bytesMax) return isRange ? asString(text) : text;
  const start = isRange
    ? asString(new ByteRange().set(text.bytes, text.from, bytesMax))
    : flatCopyOf(text.slice(0, bytesMax));
  return `${start}... (${text.length - bytesMax} more bytes)`;
}

/** The first `bytesMax` bytes as printable ASCII, to stand between double quotes in a message. */
export function escapedBytes(bytes: string, bytesMax: number): string {
  const shown = bytes
    .slice(0, bytesMax)
    .replace(/[^ -~]|["\\]/g, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return bytes.length > bytesMax ? `${shown}...` : shown;
}
