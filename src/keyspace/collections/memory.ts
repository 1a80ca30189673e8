// What MEMORY USAGE tells below feature level 9, beside the bytes that collections count themselves. Scripts in the log may have stored
// its answers, so these figures stay as they are. From that level on it answers by data-size.ts.

import type { StoredString } from "../string-value.ts";

/** A collection's own object with an array of bytes. */
const packObjectBytes = 180;
/** A collection's own objects when its elements are in tables, which count their bytes themselves. */
export const tableObjectBytes = 600;
/** A place in an array that has grown, for an integer. */
const integerBytes = 12;
/** A string beside its chars. */
const stringObjectBytes = 40;

/** What a block of bytes takes with the object that holds it: a string that changes in place, or a collection in one listpack. */
export function packMemory(pack: Buffer): number {
  return packObjectBytes + pack.length;
}

/** What a collection takes that is an array of `size` integers. */
export function integersMemory(size: number): number {
  return packObjectBytes + size * integerBytes;
}

/** What a text takes beside its place; an integer takes nothing. */
export function textMemory(text: StoredString): number {
  return typeof text === "number" ? 0 : stringObjectBytes + text.length;
}
