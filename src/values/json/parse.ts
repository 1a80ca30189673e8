// Reads JSON text (RFC 8259). `JSON.parse` would lose the order of numeric member names, 64-bit integers, and the fraction of 1.0.

import { byteStringOf } from "../../base/byte-strings.ts";
import {
  depthLimit,
  documentBytesMax,
  floatOf,
  integerOf,
  type Json,
  JsonError,
  type JsonNumber,
  type JsonObject,
  tooLarge,
  valueBytes,
} from "./json.ts";
import { utf8End } from "./utf8.ts";

const [quote, backslash, comma, colon] = [0x22, 0x5c, 0x2c, 0x3a];
const [openArray, closeArray, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];
const escapes: Readonly<Record<string, string>> = {
  '"': '"',
  "\\": "\\",
  "/": "/",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
};
/** An integer with so many characters is safe. */
const safeLengthMax = 15;
const integerLengthMax = 20;
const valuesMax = documentBytesMax / valueBytes;

/** The value of a byte string; throws JsonError. The caller checks its size. */
export function parseJson(text: string): Json {
  const parser = new Parser(text);
  const value = parser.value(0);
  parser.end();
  return value;
}

class Parser {
  readonly #text: string;
  #at = 0;
  #valueCount = 0;

  constructor(text: string) {
    this.#text = text;
  }

  end(): void {
    if (!Number.isNaN(this.#peek())) throw this.#error("trailing characters");
  }

  value(depth: number): Json {
    if (++this.#valueCount > valuesMax) throw new JsonError(tooLarge);
    const code = this.#peek();
    if (code === quote) return this.#string();
    if (code === 0x2d || isDigit(code)) return this.#number();
    if (code === openArray || code === openObject) {
      if (depth + 1 >= depthLimit) throw this.#error("recursion limit exceeded");
      this.#at++;
      return code === openArray ? this.#array(depth + 1) : this.#object(depth + 1);
    }
    if (this.#word("true")) return true;
    if (this.#word("false")) return false;
    if (this.#word("null")) return null;
    throw this.#error(Number.isNaN(code) ? "EOF while parsing a value" : "expected value");
  }

  #array(depth: number): Json[] {
    const array: Json[] = [];
    if (this.#take(closeArray)) return array;
    do array.push(this.value(depth));
    while (this.#take(comma));
    if (!this.#take(closeArray)) throw this.#expected("`,` or `]`", "a list");
    return array;
  }

  #object(depth: number): JsonObject {
    const object: JsonObject = new Map();
    if (this.#take(closeObject)) return object;
    do {
      if (this.#peek() !== quote) throw this.#error("key must be a string");
      const name = this.#string();
      if (!this.#take(colon)) throw this.#expected("`:`", "an object");
      object.set(name, this.value(depth));
    } while (this.#take(comma));
    if (!this.#take(closeObject)) throw this.#expected("`,` or `}`", "an object");
    return object;
  }

  #string(): string {
    const text = this.#text;
    const pieces: string[] = [];
    let from = this.#at + 1;
    for (let at = from; ;) {
      const code = text.charCodeAt(at);
      if (code >= 0x20 && code < 0x80 && code !== quote && code !== backslash) {
        at++;
        continue;
      }
      this.#at = at;
      if (code === quote) {
        this.#at++;
        return pieces.length === 0 ? text.slice(from, at) : pieces.join("") + text.slice(from, at);
      }
      if (code === backslash) {
        pieces.push(text.slice(from, at), this.#escape());
        from = at = this.#at;
      } else if (code >= 0x80) {
        at = utf8End(text, at);
        if (at < 0) throw this.#error("invalid UTF-8");
      } else if (Number.isNaN(code)) throw this.#error("EOF while parsing a string");
      else throw this.#error("control character (\\u0000-\\u001F) found while parsing a string");
    }
  }

  #escape(): string {
    const letter = this.#text[this.#at + 1] ?? "";
    if (letter !== "u") {
      const escaped = escapes[letter];
      if (escaped === undefined) throw this.#error("invalid escape");
      this.#at += 2;
      return escaped;
    }
    let units = this.#codeUnit();
    if (!units.isWellFormed() && this.#text.startsWith("\\u", this.#at)) units += this.#codeUnit();
    if (!units.isWellFormed()) throw this.#error("lone surrogate in hex escape");
    return byteStringOf(Buffer.from(units, "utf8"));
  }

  #codeUnit(): string {
    const digits = this.#text.slice(this.#at + 2, this.#at + 6);
    if (!/^[\da-f]{4}$/i.test(digits)) throw this.#error("invalid escape");
    this.#at += 6;
    return String.fromCharCode(Number.parseInt(digits, 16));
  }

  #number(): JsonNumber {
    const text = this.#text;
    const from = this.#at;
    if (text.charCodeAt(from) === 0x2d) this.#at++;
    if (text.charCodeAt(this.#at) !== 0x30) this.#digits();
    else if (isDigit(text.charCodeAt(++this.#at))) throw this.#error("invalid number");
    const integerEnd = this.#at;
    if (text.charCodeAt(this.#at) === 0x2e) {
      this.#at++;
      this.#digits();
    }
    if ((text.charCodeAt(this.#at) | 0x20) === 0x65) {
      const sign = text[++this.#at];
      if (sign === "+" || sign === "-") this.#at++;
      this.#digits();
    }
    const digits = text.slice(from, this.#at);
    if (this.#at === integerEnd && digits !== "-0" && digits.length <= integerLengthMax) {
      if (digits.length <= safeLengthMax) return Number(digits);
      const integer = BigInt(digits);
      if (integer >= -(2n ** 63n) && integer < 2n ** 64n) return integerOf(integer);
    }
    const float = Number(digits);
    if (!Number.isFinite(float)) throw this.#error("number out of range");
    return floatOf(float);
  }

  #digits(): void {
    const from = this.#at;
    while (isDigit(this.#text.charCodeAt(this.#at))) this.#at++;
    if (this.#at === from) throw this.#error("invalid number");
  }

  #word(word: string): boolean {
    const isThere = this.#text.startsWith(word, this.#at);
    if (isThere) this.#at += word.length;
    return isThere;
  }

  #take(code: number): boolean {
    const isThere = this.#peek() === code;
    if (isThere) this.#at++;
    return isThere;
  }

  /** Skips white space; NaN at the end. */
  #peek(): number {
    for (; ; this.#at++) {
      const code = this.#text.charCodeAt(this.#at);
      if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return code;
    }
  }

  #expected(tokens: string, within: string): JsonError {
    return this.#error(this.#at >= this.#text.length ? `EOF while parsing ${within}` : `expected ${tokens}`);
  }

  #error(problem: string): JsonError {
    const text = this.#text;
    let line = 1;
    let lineStart = 0;
    for (let at = text.indexOf("\n"); at >= 0 && at < this.#at; at = text.indexOf("\n", at + 1)) {
      line++;
      lineStart = at + 1;
    }
    const column = Math.min(this.#at + 1, text.length) - lineStart;
    return new JsonError(`ERR ${problem} at line ${line} column ${column}`);
  }
}

function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39;
}
