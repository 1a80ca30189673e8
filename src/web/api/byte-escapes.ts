// Writes the JSON strings of a reply that has to be sent before it is known to be UTF-8. A byte that belongs to no valid character becomes
// the lone surrogate U+DC00 + byte, as in Python's `surrogateescape`. Valid UTF-8 has no surrogates, so the receiver can restore every byte.

import { isUtf8 } from "node:buffer";
import type { ResponseBytes } from "./response-bytes.ts";
import { characterLengthOf, Utf8Check } from "./utf8-check.ts";

const noBytes = Buffer.alloc(0);
/** Six characters for each byte from 0x80 on. */
const escapeLength = 6;
const escapes = Buffer.from(
  Array.from({ length: 0x80 }, (_, at) => `\\udc${(0x80 + at).toString(16)}`).join(""),
);

/** One for each such reply. */
export class ByteEscapes {
  hasEscaped = false;
  readonly #output: ResponseBytes;
  readonly #utf8 = new Utf8Check();
  /** The beginning of a character that may continue in the next part. */
  #unwritten: Buffer = noBytes;

  constructor(output: ResponseBytes) {
    this.#output = output;
  }

  /** Writes the next part of a string, without quotes. `part` is only lent. */
  write(part: Buffer, isLastPart: boolean): void {
    const output = this.#output;
    const bytes = this.#unwritten.length === 0 ? part : Buffer.concat([this.#unwritten, part]);
    let from = 0;
    let at = isUtf8(bytes) ? bytes.length : 0;
    while (at < bytes.length) {
      const end = at + characterLengthOf(bytes[at]!);
      if (end > bytes.length && !isLastPart) break;
      this.#utf8.add(bytes, at, Math.min(end, bytes.length));
      if (this.#utf8.end()) at = end;
      else {
        output.escaped(bytes, from, at);
        const escapeFrom = (bytes[at]! - 0x80) * escapeLength;
        output.copy(escapes, escapeFrom, escapeFrom + escapeLength);
        this.hasEscaped = true;
        from = ++at;
      }
    }
    output.escaped(bytes, from, at);
    this.#unwritten = at === bytes.length ? noBytes : Buffer.from(bytes.subarray(at));
  }
}
