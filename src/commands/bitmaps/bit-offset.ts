// Where a bit lies in a string, as SETBIT, GETBIT and BITFIELD take it: bit 0 is the highest of the first byte.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { stringBytesMax } from "../../values/value.ts";

const offsetMax = stringBytesMax * 8 - 1;

/** The offset; null if no string can have that bit. */
export function parseBitOffset(text: string): number | null {
  const offset = parseInteger(text);
  return typeof offset !== "number" || offset < 0 || offset > offsetMax ? null : offset;
}

/** As {@link parseBitOffset}; `#3` is where the fourth of many fields of `width` bits begins. */
export function parseFieldOffset(text: string, width: number): number | null {
  if (!text.startsWith("#")) return parseBitOffset(text);
  const index = parseBitOffset(text.slice(1));
  return index === null || index * width > offsetMax ? null : index * width;
}
