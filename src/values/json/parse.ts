// Reads JSON text (RFC 8259). `JSON.parse` would lose the order of numeric member names, 64-bit integers, and the fraction of 1.0.

import type { Budget } from "../../base/budget.ts";
import { byteStringOf, flatCopyOf } from "../../base/byte-strings.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { JsonObject, listedMembersMax } from "./json-object.ts";
import {
  depthLimit,
  documentBytesMax,
  floatOf,
  integerOf,
  type Json,
  JsonError,
  JsonLimitError,
  type JsonNumber,
  tooLarge,
} from "./json.ts";
import { containerBytes, estimatedSizeOf, Size, stringEnd, valueBytes } from "./sizes.ts";
import { isUtf8, utf8End } from "./utf8.ts";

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
const notUtf8 = "ERR Couldn't parse as UTF-8 string";
const valuesMax = documentBytesMax / valueBytes;

/** A shorter text cannot stand for more than 2 MB. */
const estimatedLengthMin = 64 * 1024;

const valuesPerRecord = 1024;
const garbagePerValue = 256;

/** Recent member names by their hash, so that objects of one shape share them. */
const sharedNames: string[] = Array.from({ length: 1024 }, () => "");
const sharedLengthMax = 64;
const shortDecoded = Buffer.allocUnsafeSlow(4096);

export interface Parsed {
  readonly value: Json;
  readonly size: Size;
}

/** Parses text from outside, and reserves the memory of its value. Throws JsonError or BudgetError. The caller checks the exact size. */
export function parseWithin(budget: Budget, text: string): Parsed {
  if (text.length >= estimatedLengthMin && budget.isLimited) {
    const estimate = estimatedSizeOf(text);
    // Escapes and empty containers are counted too high, by less than the text's length and an eighth.
    if ((estimate.bytes - text.length) * 0.875 > documentBytesMax) throw new JsonLimitError(tooLarge);
    budget.borrow(estimate.memoryBytes);
  }
  const value = parseArgument(text);
  const size = Size.of(value);
  budget.reserve(size.memoryBytes);
  return { value, size };
}

/** To be called for each value that is read, with their count so far. A container grows in steps and is then copied. */
export function recordValueGarbage(count: number): void {
  if (count % valuesPerRecord === 0) recordGarbage(valuesPerRecord * garbagePerValue);
}

function parseArgument(text: string): Json {
  try {
    return parseJson(text);
  } catch (error) {
    throw error instanceof JsonError && !isUtf8(text) ? new JsonError(error.message, notUtf8) : error;
  }
}

/** The value of a byte string whose size is known to be acceptable. It keeps nothing of `text` in memory. Throws JsonError. */
export function parseJson(text: string): Json {
  const parser = new Parser(text);
  const value = parser.value(0);
  parser.end();
  return value;
}

/** A container that has not ended. */
interface Open {
  readonly isArray: boolean;
  /** In its parent, if that is an object. */
  readonly name: string;
  /** Of an object: names and values in turn, until there are too many for a list. */
  children: Json[] | JsonObject;
  count: number;
}

/** Reads a text without recursion, in pieces that end where those of `jsonPieces` do. Its methods throw JsonError. */
export class PieceParser {
  /** Of what has been read. */
  readonly size = new Size();
  /** The innermost last. */
  readonly #open: Open[] = [];
  #root: Json | undefined;

  add(piece: string): void {
    const parser = new Parser(piece);
    while (this.#root === undefined && !parser.isAtEnd) this.#step(parser);
    parser.end();
  }

  /** To be called after the last piece. */
  end(): Json {
    if (this.#root === undefined) throw new JsonError("ERR EOF while parsing a value");
    return this.#root;
  }

  #step(parser: Parser): void {
    const open = this.#open.at(-1);
    if (open !== undefined && !parser.hasChild(open.isArray, open.count++ === 0)) return this.#close();
    const name = open?.isArray === false ? parser.name() : "";
    if (open?.isArray === false) this.size.addName(name, open.count);
    const bracket = parser.openingBracket(this.#open.length);
    if (bracket === null) {
      const value = parser.value(this.#open.length);
      this.size.add(value);
      return this.#put(name, value);
    }
    this.size.bytes += valueBytes + containerBytes;
    this.#open.push({ isArray: bracket === openArray, name, children: [], count: 0 });
  }

  #close(): void {
    const { children, isArray, name } = this.#open.pop()!;
    if (!Array.isArray(children)) return this.#put(name, children);
    // A copy has no spare capacity.
    this.#put(name, isArray ? children.slice() : new JsonObject(children.slice()));
  }

  #put(name: string, value: Json): void {
    const open = this.#open.at(-1);
    if (open === undefined) this.#root = value;
    else if (!Array.isArray(open.children)) open.children.set(name, value);
    else if (open.isArray) open.children.push(value);
    else if (open.children.push(name, value) > 2 * listedMembersMax)
      open.children = new JsonObject(open.children);
  }
}

class Parser {
  readonly #text: string;
  #at = 0;
  #valueCount = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return Number.isNaN(this.#peek());
  }

  end(): void {
    if (!this.isAtEnd) throw this.#error("trailing characters");
  }

  /** Takes the bracket that begins a container; null if there is none. */
  openingBracket(depth: number): number | null {
    const code = this.#peek();
    if (code !== openArray && code !== openObject) return null;
    if (depth + 1 >= depthLimit) throw this.#error("recursion limit exceeded");
    this.#at++;
    return code;
  }

  /** Takes the comma before a child, or the bracket that ends the container. */
  hasChild(isArray: boolean, isFirst: boolean): boolean {
    if (this.#take(isArray ? closeArray : closeObject)) return false;
    if (isFirst || this.#take(comma)) return true;
    throw this.#expected("`,`", "a container");
  }

  /** Of a member, with its colon. */
  name(): string {
    if (this.#peek() !== quote) throw this.#error("key must be a string");
    const name = shared(this.#string());
    if (!this.#take(colon)) throw this.#expected("`:`", "an object");
    return name;
  }

  value(depth: number): Json {
    if (++this.#valueCount > valuesMax) throw new JsonLimitError(tooLarge);
    recordValueGarbage(this.#valueCount);
    const code = this.#peek();
    if (code === quote) return this.#ownString();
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
    if (this.#take(closeArray)) return [];
    const array: Json[] = [];
    do array.push(this.value(depth));
    while (this.#take(comma));
    if (!this.#take(closeArray)) throw this.#expected("`,` or `]`", "a list");
    // A copy has no spare capacity.
    return array.slice();
  }

  #object(depth: number): JsonObject {
    if (this.#take(closeObject)) return new JsonObject();
    const members: Json[] = [];
    do members.push(this.name(), this.value(depth));
    while (this.#take(comma));
    if (!this.#take(closeObject)) throw this.#expected("`,` or `}`", "an object");
    return new JsonObject(members.slice());
  }

  #ownString(): string {
    const text = this.#string();
    // Nearly all of the text: a copy would take more memory than it frees.
    return text.length >= estimatedLengthMin && text.length > 0.9 * this.#text.length
      ? text
      : flatCopyOf(text);
  }

  #string(): string {
    const text = this.#text;
    const from = this.#at + 1;
    /** The string so far, from its first escape on. It is never longer than its text. */
    let decoded: Buffer | null = null;
    let length = 0;
    let plainFrom = from;
    for (let at = from; ;) {
      const code = text.charCodeAt(at);
      if (code >= 0x20 && code < 0x80 && code !== quote && code !== backslash) {
        at++;
        continue;
      }
      this.#at = at;
      if (code === quote) {
        this.#at++;
        if (decoded === null) return text.slice(from, at);
        return decoded.latin1Slice(0, length + decoded.latin1Write(text.slice(plainFrom, at), length));
      }
      if (code === backslash) {
        decoded ??= bufferFor(stringEnd(text, from) - from);
        if (at > plainFrom) length += decoded.latin1Write(text.slice(plainFrom, at), length);
        length += decoded.latin1Write(this.#escape(), length);
        plainFrom = at = this.#at;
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

function shared(name: string): string {
  if (name.length > sharedLengthMax) return flatCopyOf(name);
  let hash = name.length;
  for (let at = 0; at < name.length; at++) hash = (Math.imul(hash, 31) + name.charCodeAt(at)) | 0;
  const place = hash & (sharedNames.length - 1);
  return sharedNames[place] === name ? sharedNames[place]! : (sharedNames[place] = flatCopyOf(name));
}

/** Valid until the next call. */
function bufferFor(length: number): Buffer {
  return length < shortDecoded.length ? shortDecoded : Buffer.allocUnsafeSlow(length + 1);
}

function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39;
}
