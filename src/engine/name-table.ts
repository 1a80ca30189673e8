// Finds a command by the bytes of its name, in any case, without making a string of them.

import { byteAt, type ByteString } from "../base/byte-range.ts";

const upperA = 0x41;
const letterCount = 26;
const lowerCaseBit = 0x20;

/** Open addressing, filled to a quarter at most. */
export class NameTable<Value> {
  readonly #names: string[];
  readonly #values: (Value | undefined)[];
  readonly #lengthMax: number;

  /** The names are in lower case, and differ. */
  constructor(entries: readonly (readonly [name: string, value: Value])[]) {
    const size = 2 ** Math.ceil(Math.log2(4 * entries.length + 1));
    this.#names = new Array<string>(size).fill("");
    this.#values = new Array<Value | undefined>(size).fill(undefined);
    this.#lengthMax = Math.max(0, ...entries.map(([name]) => name.length));
    for (const [name, value] of entries) {
      const place = this.#placeOf(name);
      this.#names[place] = name;
      this.#values[place] = value;
    }
  }

  get(name: ByteString): Value | undefined {
    return name.length > this.#lengthMax ? undefined : this.#values[this.#placeOf(name)];
  }

  /** Where the name is, or the free place where it belongs. */
  #placeOf(name: ByteString): number {
    const names = this.#names;
    const mask = names.length - 1;
    let hash = 0;
    for (let at = 0; at < name.length; at++)
      hash = (Math.imul(hash, 31) + (byteAt(name, at) | lowerCaseBit)) | 0;
    let place = hash & mask;
    while (names[place]!.length > 0 && !isSpellingOf(name, names[place]!)) place = (place + 1) & mask;
    return place;
  }
}

function isSpellingOf(text: ByteString, name: string): boolean {
  if (text.length !== name.length) return false;
  for (let at = 0; at < name.length; at++) {
    const byte = byteAt(text, at);
    const isUpperCase = (byte - upperA) >>> 0 < letterCount;
    if ((isUpperCase ? byte | lowerCaseBit : byte) !== name.charCodeAt(at)) return false;
  }
  return true;
}
