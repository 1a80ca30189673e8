// The forms in which a string is kept. One that spells a safe integer canonically is a JS number: it takes no memory of its own
// and needs no parsing when it is counted up. One whose bytes are changed in place (SETBIT, SETRANGE, PFADD) is a
// buffer, so that a change costs as much as what it changes and not as much as the string. Any other is a byte string.

import { asString, type ByteRange, type ByteString } from "../../base/byte-range.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";

/** A byte string (one char per byte), or a safe integer that stands for its decimal digits. */
export type StoredString = string | number;

export type StringValue = StoredString | StringBuffer;

/** The bytes that a string value stands for. O(n) for a buffer. */
export function stringOf(value: StringValue): string {
  if (typeof value === "string") return value;
  return typeof value === "number" ? String(value) : value.text;
}

/** The form in which `bytes` are kept. */
export function storedString(bytes: string): StoredString {
  const integer = parseSafeInteger(bytes);
  return integer === null ? bytes : integer;
}

/** A longer value is kept as a string, which replies and snapshots refer to without copying it. */
export const copiedBytesMax = 1024 * 1024 - 1;

/** As {@link storedString} for an argument. The keyspace copies a range. */
export function storedArgument(bytes: ByteString): StoredString | ByteRange {
  return bytes.length > copiedBytesMax ? asString(bytes) : (parseSafeInteger(bytes) ?? bytes);
}

/** How many bytes a string value has. */
export function lengthOf(value: StringValue): number {
  return typeof value === "number" ? String(value).length : value.length;
}

/** The bytes `[from, to)` of a string value, as far as it has them. */
export function sliceOf(value: StringValue, from: number, to: number): string {
  return typeof value === "object" ? value.slice(from, to) : stringOf(value).slice(from, to);
}

/**
 * A string that changes in place. Redis has it as `raw` from the first change on, so the entry that holds one is `rawEncoded`:
 * it stays so when a snapshot brings the string back as text.
 */
export class StringBuffer {
  /** Those behind the string are zero, so it grows without being written to. */
  #bytes: Buffer;
  #length: number;

  /** Holds `text` and zero bytes behind it, `length` in all. */
  constructor(text: string, length: number = text.length) {
    const isGrowing = text.length > 0 && length > text.length;
    this.#bytes = Buffer.alloc(isGrowing ? roomFor(length) : length);
    this.#bytes.latin1Write(text, 0, text.length);
    this.#length = length;
  }

  get length(): number {
    return this.#length;
  }

  /** An empty string is a value like any other, where an empty collection takes its key along. */
  get isSpent(): false {
    return false;
  }

  get text(): string {
    return this.#bytes.latin1Slice(0, this.#length);
  }

  /** The bytes themselves, to be read and changed; good until the string grows. */
  get bytes(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  /** 0 behind the end. */
  byteAt(offset: number): number {
    return this.#bytes[offset] ?? 0;
  }

  /** `offset` is below the length. */
  setByte(offset: number, value: number): void {
    this.#bytes[offset] = value;
  }

  /** Makes the string at least `length` bytes long, with zero bytes behind what there was. */
  extend(length: number): void {
    if (length <= this.#length) return;
    if (length > this.#bytes.length) {
      const larger = Buffer.alloc(roomFor(length));
      this.#bytes.copy(larger, 0, 0, this.#length);
      this.#bytes = larger;
    }
    this.#length = length;
  }

  /** Overwrites the bytes from `offset` on, extending the string if need be. */
  write(offset: number, text: string): void {
    this.extend(offset + text.length);
    this.#bytes.latin1Write(text, offset, text.length);
  }

  /** The bytes `[from, to)`, as far as there are any. */
  slice(from: number, to: number): string {
    const end = Math.min(to, this.#length);
    return from < end ? this.#bytes.latin1Slice(from, end) : "";
  }

  /** Puts `bytes` in the place of those in `[from, to)`; what is behind them moves. */
  replace(from: number, to: number, bytes: ArrayLike<number>): void {
    const oldLength = this.#length;
    const length = oldLength + bytes.length - (to - from);
    this.extend(length);
    this.#bytes.copyWithin(from + bytes.length, to, oldLength);
    this.#bytes.set(bytes, from);
    if (length < oldLength) this.#bytes.fill(0, length, oldLength);
    this.#length = length;
  }

  /** Holds `text` and zero bytes behind it, `length` in all, and nothing of what it held. */
  assign(text: string, length: number): void {
    this.#bytes.fill(0, 0, this.#length);
    this.#length = 0;
    this.extend(length);
    this.#bytes.latin1Write(text, 0, text.length);
  }
}

/** Bytes for a string that grows to `length`: grown byte by byte, each of its bytes is copied a few times only. */
function roomFor(length: number): number {
  return length + (length >>> 2);
}
