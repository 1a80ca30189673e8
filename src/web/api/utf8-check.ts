// Checks whether texts that come in parts are valid UTF-8, without decoding them (Unicode Standard, table 3-7).

const continuationMin = 0x80;
const continuationMax = 0xbf;

/** The number of bytes in a valid character that begins with this one. */
export function characterLengthOf(byte: number): number {
  return byte < 0x80 ? 1 : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
}

/** For one text after the other: `add` its parts, then `end`. */
export class Utf8Check {
  #isValid = true;
  /** How many bytes the current character lacks, and the range of the next one. */
  #missingCount = 0;
  #min = continuationMin;
  #max = continuationMax;

  /** While it is false, ASCII need not be added. */
  get isInCharacter(): boolean {
    return this.#missingCount > 0;
  }

  /** The next part of a text is `[from, to)`. */
  add(bytes: Uint8Array, from: number, to: number): void {
    for (let at = from; at < to; at++) {
      const byte = bytes[at]!;
      if (this.#missingCount > 0) {
        if (byte < this.#min || byte > this.#max) this.#isValid = false;
        this.#missingCount--;
        this.#min = continuationMin;
        this.#max = continuationMax;
      } else if (byte >= 0x80) this.#beginCharacter(byte);
    }
  }

  /** Whether the text was valid. The next part begins a new one. */
  end(): boolean {
    const isValid = this.#isValid && this.#missingCount === 0;
    this.#isValid = true;
    this.#missingCount = 0;
    return isValid;
  }

  #beginCharacter(byte: number): void {
    if (byte < 0xc2 || byte > 0xf4) this.#isValid = false;
    this.#missingCount = characterLengthOf(byte) - 1;
    // These exclude overlong forms, surrogates, and code points above U+10FFFF.
    this.#min = byte === 0xe0 ? 0xa0 : byte === 0xf0 ? 0x90 : continuationMin;
    this.#max = byte === 0xed ? 0x9f : byte === 0xf4 ? 0x8f : continuationMax;
  }
}
