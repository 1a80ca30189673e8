// The tokens of a query. The parser says which one it expects, since the same bytes mean different things in texts, tag lists and ranges.
//
// Redis reads three things in another way than vlot 0.14 did. Unless a query is strict, such a word or tag stands for both readings:
//
//                              vlot                    Redis
//   x\y                        the word xy             the words x and y; in a quoted tag, x\y
//   $p with the value a\-b     a\-b                    a-b
//   w'$p'                      the pattern $p          the value of the parameter

import { numberOf, shown } from "../arguments.ts";
import { queryBytesMax, SearchError } from "../limits.ts";
import { isWordByte, unescaped } from "../words.ts";
import type { Pattern } from "./syntax.ts";

const number = /[+-]?(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?/iy;
/** In a parameter and in a quoted tag, a backslash escapes only punctuation and spaces. */
const escapes = /\\([\t-\r -/:-@[-`{-~])/g;
const infinity = /[+-]?inf(?:inity)?\b/iy;

/** What decides how the text of a query is read. */
export interface QuerySyntax {
  readonly dialect: number;
  readonly parameters: ReadonlyMap<string, string>;
  /** `strict-redis-modules`. */
  readonly isStrict: boolean;
}

/** Methods throw SearchError. */
export class Scanner {
  readonly dialect: number;
  readonly isStrict: boolean;
  readonly #text: string;
  readonly #parameters: ReadonlyMap<string, string>;
  /** May be set back to an earlier value. */
  offset = 0;
  /** The size of the query text, plus that of a parameter each time that it is used. */
  #bytes = 0;
  readonly #lastApostrophe: number;
  /** As in Redis, an error at punctuation names it. */
  #lastWord = "";
  /** Where the last token ends that Redis reads in another way. */
  #ambiguousEnd = 0;

  constructor(text: string, { dialect, isStrict, parameters }: QuerySyntax) {
    this.isStrict = isStrict;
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
      const isParameter = inner.startsWith("$") && this.#readsAsRedis();
      return { kind: "wildcard", text: isParameter ? this.parameterNamed(inner.slice(1)) : inner };
    }
    if (first === "*") this.offset++;
    const isQuoted =
      mayBeQuoted &&
      (text[this.offset] === '"' ||
        (text[this.offset] === "'" && this.dialect > 1 && this.offset < this.#lastApostrophe));
    const word = isQuoted ? this.#quotedTag() : this.#valueHere();
    if (word === null) {
      this.offset = start;
      return null;
    }
    if (text[this.offset] !== "*") return { kind: first === "*" ? "suffix" : "exact", text: word };
    this.offset++;
    return { kind: first === "*" ? "infix" : "prefix", text: word };
  }

  /** What `parse` makes of Redis' reading of all that has been passed since `offset`; null if that is the same, or an error. */
  redisReading<Result>(offset: number, parse: (scanner: Scanner) => Result): Result | null {
    if (this.#ambiguousEnd <= offset) return null;
    try {
      const syntax = { dialect: this.dialect, parameters: this.#parameters, isStrict: true };
      const scanner = new Scanner(this.textFrom(offset), syntax);
      const result = parse(scanner);
      return scanner.peek() === "" ? result : null;
    } catch (error) {
      if (error instanceof SearchError) return null;
      throw error;
    }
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
    if (value !== null && (Number.isFinite(value) || !/\d/.test(text) || !this.isStrict)) return value;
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

  /** To be called after a token with two readings. */
  #readsAsRedis(): boolean {
    if (!this.isStrict) this.#ambiguousEnd = this.offset;
    return this.isStrict;
  }

  #quotedTag(): string {
    const inner = this.quoted()!;
    const text = inner.replace(escapes, "$1");
    return text === unescaped(inner) || this.#readsAsRedis() ? text : unescaped(inner);
  }

  #valueHere(): string | null {
    if (this.#text[this.offset] !== "$") return this.#wordHere();
    const value = this.parameter();
    const text = value.replace(escapes, "$1");
    return text === value || this.#readsAsRedis() ? text : value;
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

  /** In Redis, a backslash before a letter or a digit only separates words. */
  #isEscape(at: number): boolean {
    if (this.#text[at] !== "\\" || at + 1 === this.#text.length) return false;
    return !this.isStrict || /[^A-Za-z\d]/.test(this.#text.charAt(at + 1));
  }

  /** 0 if it does not match here. */
  #matchEnd(expression: RegExp): number {
    expression.lastIndex = this.offset;
    return expression.test(this.#text) ? expression.lastIndex : 0;
  }

  #passTo(end: number): string {
    const written = this.#text.slice(this.offset, end);
    const text = unescaped(written);
    this.offset = end;
    if (text !== written && text !== written.replace(escapes, "$1")) this.#readsAsRedis();
    return (this.#lastWord = text);
  }
}
