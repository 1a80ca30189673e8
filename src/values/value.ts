// What a key may hold, and the questions every type answers: its name for TYPE, its encoding for OBJECT ENCODING, a
// fork. Each type has a folder beside this file.

import { ByteRange } from "../base/byte-range.ts";
import { parseInt64, parseSafeInteger } from "../base/numbers/parse-integer.ts";
import type { Collection, CollectionEncoding } from "./collections/collection.ts";
import { integerBytes } from "./collections/data-size.ts";
import { pagedBytesMin } from "./pages/page-sizes.ts";
import { StringBuffer } from "./string/string-buffer.ts";
import { type StringValue } from "./string/string-value.ts";
import type { CollectionType } from "./table.ts";

/**
 * Text that was stored through `storedString` is a number whenever it can be; a string of such digits is one that was built
 * as text (INCRBYFLOAT), which OBJECT ENCODING tells apart, as in Redis.
 */
export type Value = StringValue | Collection;

/** What a key can be given. Bytes are copied, and become a string value. */
export type NewValue = Value | ByteRange;

/** Names as TYPE and SCAN's TYPE option spell them. */
export type ValueType = "string" | CollectionType;

export type Encoding = "int" | "embstr" | "raw" | CollectionEncoding;

/** What of a key decides how its value is called. */
type ValueForm = { readonly value: Value; readonly rawEncoded: boolean };

/** Redis embeds strings up to this length in their object. */
const embeddedLengthMax = 44;

/** Redis keeps one shared object for each integer from 0 to below this. */
const sharedIntegers = 10_000;

/** Whether string commands take it. */
export function isString(value: Value): value is StringValue {
  return typeof value !== "object" || value instanceof StringBuffer;
}

/** As TYPE names it. */
export function valueType(value: NewValue): ValueType {
  return value instanceof ByteRange || isString(value) ? "string" : value.type;
}

/** Its share of `Keyspace.dataBytes`. A string counts its length, whether it is a text or a buffer at the moment. O(1). */
export function dataBytesOf(value: Value): number {
  if (typeof value === "number") return integerBytes;
  return typeof value === "string" || value instanceof StringBuffer ? value.length : value.dataBytes;
}

/** What it adds to that from feature level 15 on. O(1). */
export function overheadBytesOf(value: Value): number {
  return isString(value) ? 0 : (value.overheadBytes ?? 0);
}

/** The part of its size that is in pages, if that is enough to move by pages; otherwise 0. O(1). */
export function pagedBytesOf(value: Value): number {
  const bytes = typeof value === "object" ? value.pagedBytes : 0;
  return bytes >= pagedBytesMin ? bytes : 0;
}

/** An equal value; see `Forkable.fork`. */
export function forkOf(value: Value): Value {
  return typeof value === "object" ? value.fork() : value;
}

/** As OBJECT ENCODING names it. */
export function encodingOf({ value, rawEncoded }: ValueForm): Encoding {
  if (!isString(value)) return value.encoding;
  if (rawEncoded || typeof value === "object") return "raw";
  if (typeof value === "number") return "int";
  if (value.length > embeddedLengthMax) return "raw";
  // Integers between 2^53 and 2^63 are kept as text; safe ones are text only when they were built as text.
  return parseSafeInteger(value) === null && parseInt64(value) !== null ? "int" : "embstr";
}

/** As OBJECT REFCOUNT counts: values are not shared here, but small integers answer as Redis' shared ones do. */
export function referenceCount({ value, rawEncoded }: ValueForm): number {
  const shared = typeof value === "number" && !rawEncoded && value >= 0 && value < sharedIntegers;
  return shared ? 0x7fff_ffff : 1;
}

/**
 * The longest string that a command may build, in bytes: what proto-max-bulk-len allows at most. A constant, because the
 * option may differ between nodes, and all must do the same when they apply the log.
 */
export const stringBytesMax = 512 * 1024 * 1024;
