// Finds a command by its name in any case, without making a string of its bytes.

import type { ByteString } from "../base/byte-range.ts";

const upperA = 0x41;
const letterCount = 26;
const lowerCaseBit = 0x20;

interface Entry<Value> {
  /** In lower case. */
  readonly name: Uint8Array;
  readonly value: Value;
}

/** For bytes, a table with open addressing that is filled to a quarter at most. */
export class NameTable<Value> {
  readonly #entries: (Entry<Value> | null)[];
  /** Each name in lower case and in upper case. */
  readonly #byText = new Map<string, Value>();
  readonly #lengthMax: number;

  /** The names are in lower case, and differ. */
  constructor(entries: readonly (readonly [name: string, value: Value])[]) {
    this.#entries = new Array<null>(2 ** Math.ceil(Math.log2(4 * entries.length + 1))).fill(null);
    this.#lengthMax = Math.max(0, ...entries.map(([name]) => name.length));
    for (const [text, value] of entries) {
      const name = new TextEncoder().encode(text);
      this.#entries[this.#placeOf(name, 0, name.length)] = { name, value };
      this.#byText.set(text, value).set(text.toUpperCase(), value);
    }
  }

  get(name: ByteString): Value | undefined {
    if (typeof name === "string")
      return name.length > this.#lengthMax
        ? undefined
        : (this.#byText.get(name) ?? this.#byText.get(name.toLowerCase()));
    const { bytes, from, length } = name;
    return length > this.#lengthMax ? undefined : this.#entries[this.#placeOf(bytes, from, length)]?.value;
  }

  /** Where the name is, or the free place where it belongs. */
  #placeOf(bytes: Uint8Array, from: number, length: number): number {
    const entries = this.#entries;
    const mask = entries.length - 1;
    let hash = 0;
    for (let at = 0; at < length; at++) hash = (Math.imul(hash, 31) + (bytes[from + at]! | lowerCaseBit)) | 0;
    for (let place = hash & mask; ; place = (place + 1) & mask) {
      const entry = entries[place]!;
      if (entry === null || (entry.name.length === length && isSpellingOf(bytes, from, entry.name)))
        return place;
    }
  }
}

function isSpellingOf(bytes: Uint8Array, from: number, name: Uint8Array): boolean {
  for (let at = 0; at < name.length; at++) {
    const byte = bytes[from + at]!;
    const isUpperCase = (byte - upperA) >>> 0 < letterCount;
    if ((isUpperCase ? byte | lowerCaseBit : byte) !== name[at]) return false;
  }
  return true;
}
