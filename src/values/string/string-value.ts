// The forms in which a string is kept. One that spells a safe integer canonically is a JS number: it takes no memory of its own
// and needs no parsing when it is counted up. One whose bytes are changed in place (SETBIT, SETRANGE, PFADD) is a
// buffer, so that a change costs as much as what it changes and not as much as the string. Any other is a byte string.

import { asString, type ByteRange, type ByteString } from "../../base/byte-range.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { StringBuffer } from "./string-buffer.ts";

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
