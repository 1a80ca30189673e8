// The tokens of a query. The parser says which one it expects, since the same bytes mean different things in texts, tag lists and ranges.

import { numberOf, shown } from "../arguments.ts";
import { queryBytesMax, SearchError } from "../limits.ts";
import { isWordByte, unescaped } from "../words.ts";
import type { Pattern } from "./syntax.ts";

const number = /[+-]?(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?/iy;
/** In a parameter and in a quoted tag, a backslash escapes only punctuation and spaces. */
const escapes = /\\([\t-\r -/:-@[-`{-~])/g;
const infinity = /[+-]?inf(?:inity)?\b/iy;

/** Methods throw SearchError. */
export class Scanner {
  readonly dialect: number;
  readonly #text: string;
  readonly #parameters: ReadonlyMap<string, string>;
  /** May be set back to an earlier value. */
  offset = 0;
  /** Of the text, and of a parameter each time that it is used. */
  #bytes = 0;
  readonly #lastApostrophe: number;
  /** As in Redis, an error at punctuation names it. */
  #lastWord = "";

  constructor(text: string, dialect: number, parameters: ReadonlyMap<string, string>) {
    this.#text = text;
    this.dialect = dialect;
    this.#parameters = parameters;
    this.#count(text);
    this.#lastApostrophe = text.lastIndexOf("'");
  }

  /** The first byte of the next token; "" at the end. As in Redis, punctuation without a meaning separates tokens as spaces do. */
  peek(): string {
    const text = this.#text;
    const ignored = this.dialect === 1 ? "!#&'+,./<>?^`\x7f" : "!#&+,./<>?^`\x7f";
    for (; this.offset < text.length; this.offset++) {
      const next = text[this.offset]!;
      // An apostrophe is a quote only if another follows.
      const isIgnored =
        (next === "\\" && !this.#isEscape(this.offset)) ||
        (next === "'" && this.offset === this.#lastApostrophe) ||
        next <= " " ||
        ignored.includes(next) ||
        (next === "=" && text[this.offset + 1] !== ">");
      if (!isIgnored || this.#matchEnd(number) > 0) return next;
    }
    return "";
  }

  /** Passes `token` if it follows, after spaces at most. */
  take(token: string): boolean {
    let at = this.offset;
    while (at < this.#text.length && this.#text[at]! <= " ") at++;
    if (!this.#text.startsWith(token, at)) return false;
    this.offset = at + token.length;
    return true;
  }

  expect(token: string): void {
    this.peek();
    if (!this.take(token)) throw this.syntaxError();
  }

  /** Whether `pattern`, which is sticky, matches here. */
  isAt(pattern: RegExp): boolean {
    return this.#matchEnd(pattern) > 0;
  }

  /** Passes a word that is `keyword` in any case. */
  takeKeyword(keyword: string): boolean {
    const { offset } = this;
    if (this.word()?.toUpperCase() === keyword) return true;
    this.offset = offset;
    return false;
  }

  /** A word or a number; null if none follows. */
  word(): string | null {
    this.peek();
    return this.#wordHere();
  }

  /** The same, or the value of a parameter. */
  value(): string | null {
    this.peek();
    return this.#valueHere();
  }

  /** The name after `sign`, which is `@` or `$`. */
  name(sign: string): string {
    this.expect(sign);
    const end = this.#wordEnd();
    if (end === this.offset) throw this.syntaxError();
    return this.#passTo(end);
  }

  parameter(): string {
    if (this.dialect === 1) throw this.syntaxError();
    return this.parameterNamed(this.name("$"));
  }

  parameterNamed(name: string): string {
    const value = this.#parameters.get(name);
    if (value === undefined)
      throw new SearchError(`SEARCH_PARAM_NOT_FOUND Parameter not found \`${shown(name)}\``);
    this.#count(value);
    return value;
  }

  /** A number, an infinity or a parameter, which may have a sign. */
  number(): number {
    this.peek();
    const end = Math.max(this.#matchEnd(number), this.#matchEnd(infinity));
    if (end > 0) return numberOf(this.#passTo(end))!;
    if (this.take("-")) return -this.#unsignedNumber();
    return this.#numberParameter();
  }

  /** The text between quotes, with its escapes; null if no quote follows. */
  quoted(): string | null {
    const quote = this.peek();
    if (quote !== '"' && quote !== "'") return null;
    const text = this.#text;
    let end = this.offset + 1;
    while (end < text.length && text[end] !== quote) end += text[end] === "\\" ? 2 : 1;
    if (end >= text.length) throw this.syntaxError();
    const inner = text.slice(this.offset + 1, end);
    this.offset = end + 1;
    return inner;
  }

  /** `word`, `word*`, `*word`, `*word*` or `w'pattern'`; null if none follows. With `mayBeQuoted` the word can be in quotes. */
  pattern(mayBeQuoted: boolean = false): Pattern | null {
    const text = this.#text;
    const first = this.peek();
    const start = this.offset;
    if (
      this.dialect > 1 &&
      first === "w" &&
      start + 1 !== this.#lastApostrophe &&
      /["']/.test(text.charAt(start + 1))
    ) {
      this.offset++;
      const inner = this.quoted()!;
      return { kind: "wildcard", text: inner.startsWith("$") ? this.parameterNamed(inner.slice(1)) : inner };
    }
    if (first === "*") this.offset++;
    const isQuoted =
      mayBeQuoted &&
      (text[this.offset] === '"' ||
        (text[this.offset] === "'" && this.dialect > 1 && this.offset < this.#lastApostrophe));
    const word = isQuoted ? this.quoted()!.replace(escapes, "$1") : this.#valueHere();
    if (word === null) {
      this.offset = start;
      return null;
    }
    if (text[this.offset] !== "*") return { kind: first === "*" ? "suffix" : "exact", text: word };
    this.offset++;
    return { kind: first === "*" ? "infix" : "prefix", text: word };
  }

  /** What has been passed since `offset`, with its escapes. */
  textFrom(offset: number): string {
    return this.#text.slice(offset, this.offset);
  }

  syntaxError(): SearchError {
    this.peek();
    const near =
      this.#text.slice(this.offset, this.#wordEnd()) || this.#lastWord || this.#text.charAt(this.offset);
    const hint = this.dialect === 1 && /[$<>=]/.test(this.#text) ? ". It may need DIALECT 2" : "";
    return new SearchError(`SEARCH_SYNTAX Syntax error at offset ${this.offset} near ${shown(near)}${hint}`);
  }

  #unsignedNumber(): number {
    if (this.peek() === "-") throw this.syntaxError();
    return this.number();
  }

  #numberParameter(): number {
    const start = this.offset;
    const text = this.parameter();
    const value = numberOf(text);
    if (value !== null && (Number.isFinite(value) || !/\d/.test(text))) return value;
    const name = shown(this.#text.slice(start + 1, this.offset));
    throw new SearchError(
      `SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value (${shown(text)}) for parameter \`${name}\``,
    );
  }

  #count(text: string): void {
    this.#bytes += text.length;
    if (this.#bytes > queryBytesMax)
      throw new SearchError(`ERR a query with its parameters is limited to ${queryBytesMax} bytes`);
  }

  #valueHere(): string | null {
    return this.#text[this.offset] === "$" ? this.parameter().replace(escapes, "$1") : this.#wordHere();
  }

  #wordHere(): string | null {
    const end = Math.max(this.#wordEnd(), this.#matchEnd(number));
    return end === this.offset ? null : this.#passTo(end);
  }

  #wordEnd(): number {
    const text = this.#text;
    let end = this.offset;
    while (end < text.length) {
      if (this.#isEscape(end)) end += 2;
      else if (isWordByte(text.charCodeAt(end))) end++;
      else break;
    }
    return end;
  }

  /** As in Redis, a backslash before a letter or a digit only separates words. */
  #isEscape(at: number): boolean {
    return this.#text[at] === "\\" && /[^A-Za-z\d]/.test(this.#text.charAt(at + 1));
  }

  /** 0 if it does not match here. */
  #matchEnd(expression: RegExp): number {
    expression.lastIndex = this.offset;
    return expression.test(this.#text) ? expression.lastIndex : 0;
  }

  #passTo(end: number): string {
    const text = unescaped(this.#text.slice(this.offset, end));
    this.offset = end;
    return (this.#lastWord = text);
  }
}
