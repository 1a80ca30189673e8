// Redis' small forms of collections, made by hand: as byte strings, to be put into a file or a payload as its strings.

import { byteStringOf } from "../../src/base/byte-strings.ts";
import { parseInteger } from "../../src/base/numbers/parse-integer.ts";
import { bytesOfPack, emptyListpack, endOf, insertEntry } from "../../src/values/collections/listpack.ts";

/** Numbers of `width` bytes, lowest byte first. */
function littleEndian(width: 1 | 2 | 3 | 4 | 8, value: number | bigint): string {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(value));
  return byteStringOf(bytes.subarray(0, width));
}

export function listpack(...texts: readonly string[]): string {
  let pack = emptyListpack();
  for (const text of texts) pack = insertEntry(pack, endOf(pack), text);
  return byteStringOf(pack.subarray(0, bytesOfPack(pack)));
}

/** Integers are written as such, as Redis does. */
export function ziplist(...texts: readonly string[]): string {
  let entries = "";
  let last = 10;
  let before = 0;
  for (const text of texts) {
    last = 10 + entries.length;
    const length = before < 254 ? littleEndian(1, before) : `\xfe${littleEndian(4, before)}`;
    const entry = length + ziplistData(text);
    entries += entry;
    before = entry.length;
  }
  const size = littleEndian(4, 10 + entries.length + 1);
  return `${size}${littleEndian(4, last)}${littleEndian(2, texts.length)}${entries}\xff`;
}

function ziplistData(text: string): string {
  const integer = parseInteger(text);
  if (integer === null) {
    if (text.length < 0x40) return String.fromCharCode(text.length) + text;
    if (text.length < 0x4000)
      return String.fromCharCode(0x40 | (text.length >> 8), text.length & 0xff) + text;
    return `\x80${String.fromCharCode(...[24, 16, 8, 0].map((shift) => (text.length >>> shift) & 0xff))}${text}`;
  }
  if (integer >= 0 && integer <= 12) return String.fromCharCode(0xf1 + Number(integer));
  const widths = [1, 2, 3, 4, 8] as const;
  const width = widths.find((bytes) => BigInt.asIntN(bytes * 8, BigInt(integer)) === BigInt(integer)) ?? 8;
  return { 1: "\xfe", 2: "\xc0", 3: "\xf0", 4: "\xd0", 8: "\xe0" }[width] + littleEndian(width, integer);
}

/** Fields and values in turn; every value has `freeBytes` behind it. */
export function zipmap(texts: readonly string[], freeBytes = 0): string {
  const parts = texts.map((text, at) => {
    const length = text.length < 254 ? littleEndian(1, text.length) : `\xfe${littleEndian(4, text.length)}`;
    return at % 2 === 0 ? length + text : length + littleEndian(1, freeBytes) + text + "-".repeat(freeBytes);
  });
  return `${littleEndian(1, Math.min(254, texts.length / 2))}${parts.join("")}\xff`;
}

/** `integers` are ascending and fit into `width` bytes. */
export function intset(width: 2 | 4 | 8, ...integers: readonly (number | bigint)[]): string {
  const content = integers.map((integer) => littleEndian(width, integer)).join("");
  return `${littleEndian(4, width)}${littleEndian(4, integers.length)}${content}`;
}
