// Parses JSONPath in Redis' dialect, and the legacy paths that do not begin with `$`.
//
//   path      = "$" [name | "*"] segment*
//   segment   = "." (name | "*") | ["."] "[" selectors "]" | ".." (name | "*" | "[" selectors "]")
//   selectors = "?" filter | selector ("," selector)*
//   selector  = "*" | string | index | [index] ":" [index] [":" [step]]
//   filter    = conjunction ("||" conjunction)*          conjunction = test ("&&" test)*
//   test      = "!" test | "(" filter ")" | operand [("==" | "!=" | "<" | "<=" | ">" | ">=" | "=~") operand]
//   operand   = ("@" | "$") … | string | number | "true" | "false" | "null"

import type { Budget } from "../../base/budget.ts";
import { flatCopyOf, shortened } from "../../base/byte-strings.ts";
import { type Json, JsonError, JsonLimitError } from "./json.ts";
import { parseJson } from "./parse.ts";
import { isUtf8 } from "./utf8.ts";

export interface JsonPath {
  /** It selects one value in replies, and its absence is an error. */
  readonly isLegacy: boolean;
  readonly segments: readonly Segment[];
  /** Its names and indexes, if it has nothing else and so selects one value at most. */
  readonly steps: readonly (string | number)[] | null;
  /** About the memory that it takes. */
  readonly bytes: number;
}

export interface Segment {
  /** The selectors apply to the value and all its descendants. */
  readonly isDeep: boolean;
  readonly selectors: readonly Selector[];
}

export type Selector =
  | { readonly kind: "child"; readonly key: string | number }
  | { readonly kind: "all" }
  | { readonly kind: "slice"; readonly start: number; readonly end: number; readonly step: number }
  | { readonly kind: "filter"; readonly filter: Filter };

export type Comparison = "==" | "!=" | "<" | "<=" | ">" | ">=" | "=~";

export type Filter =
  | { readonly kind: "and" | "or"; readonly parts: readonly Filter[] }
  | { readonly kind: "not"; readonly part: Filter }
  | { readonly kind: "exists"; readonly operand: Operand }
  | {
      readonly kind: "compare";
      readonly left: Operand;
      readonly operator: Comparison;
      readonly right: Operand;
    };

export type Operand =
  | { readonly kind: "literal"; readonly value: Json }
  | ({ readonly kind: "current" | "root" } & Pick<JsonPath, "segments" | "steps">);

const pathBytesMax = 16 * 1024;
const nestingMax = 32;
const cachedPathsMax = 1000;
const cachedBytesMax = 4096;
/** For a selector, or an operand of a filter. */
const bytesPerPart = 160;
const comparisons: readonly Comparison[] = ["==", "!=", "<=", ">=", "=~", "<", ">"];
const names = /[\w\-`~+#%$^/:\x80-\xff]+/y;
const integers = /-?\d+/y;
const literals = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;

const cached = new Map<string, JsonPath>();

/** For a command that may have many paths: reserves the path's memory. Throws JsonError or BudgetError. */
export function parsePathWithin(budget: Budget, text: string): JsonPath {
  const path = parseCommandPath(text);
  budget.reserve(path.bytes);
  return path;
}

/** The path of a search field or query. There `$c` is the member `c`. Throws JsonError. */
export function parsePath(text: string): JsonPath {
  names.lastIndex = 1;
  const hasFirstName = text[0] === "$" && text[1] !== "." && text.length < pathBytesMax && names.test(text);
  return parseCommandPath(hasFirstName ? `$.${text.slice(1)}` : text);
}

/** The path of a JSON command. There `$c` is a legacy path, to the member `$c`. Throws JsonError. */
export function parseCommandPath(text: string): JsonPath {
  const known = cached.get(text);
  if (known !== undefined) return known;
  if (text.length > pathBytesMax)
    throw new JsonLimitError(`ERR JSONPath is longer than ${pathBytesMax} bytes`);
  if (!isUtf8(text)) throw new JsonError("ERR JSONPath is not valid UTF-8");
  const isLegacy = !/^\$(?:$|[.[])/.test(text);
  const rest = !isLegacy ? text.slice(1) : text === "." ? "" : text.startsWith(".") ? text : `.${text}`;
  const parser = new PathParser(`$${rest}`);
  const segments = parser.all();
  const bytes = 2 * text.length + parser.partCount * bytesPerPart;
  const path = { isLegacy, segments, steps: stepsOf(segments), bytes };
  if (cached.size >= cachedPathsMax) cached.clear();
  if (bytes <= cachedBytesMax) cached.set(flatCopyOf(text), path);
  return path;
}

function stepsOf(segments: readonly Segment[]): JsonPath["steps"] {
  const keys = segments.map(({ isDeep, selectors: [first, second] }) =>
    !isDeep && second === undefined && first?.kind === "child" ? first.key : null,
  );
  return keys.every((key) => key !== null) ? keys : null;
}

class PathParser {
  partCount = 0;
  readonly #text: string;
  #at = 1;
  #nesting = 0;

  constructor(text: string) {
    this.#text = text;
  }

  all(): readonly Segment[] {
    const segments = this.#segments();
    this.#skipSpaces();
    if (this.#at < this.#text.length) throw this.#error("'.' or '['");
    return segments;
  }

  #segments(): Segment[] {
    const first = this.#shorthand();
    const segments: Segment[] = first === null ? [] : [{ isDeep: false, selectors: [first] }];
    for (;;) {
      const isDeep = this.#take("..");
      const hasDot = isDeep || this.#take(".");
      if (this.#take("[")) segments.push({ isDeep, selectors: this.#selectors() });
      else if (!hasDot) return segments;
      else {
        const selector = this.#shorthand();
        if (selector === null) throw this.#error("a name, '*' or '['");
        segments.push({ isDeep, selectors: [selector] });
      }
    }
  }

  #shorthand(): Selector | null {
    const key = this.#match(names);
    if (key === null && this.#text[this.#at] !== "*") return null;
    this.partCount++;
    // A name may become a member of a document.
    if (key !== null) return { kind: "child", key: flatCopyOf(key) };
    this.#at++;
    return { kind: "all" };
  }

  #selectors(): Selector[] {
    const selectors: Selector[] = [];
    do selectors.push(this.#selector());
    while (this.#take(","));
    if (!this.#take("]")) throw this.#error("']'");
    return selectors;
  }

  #selector(): Selector {
    this.partCount++;
    if (this.#take("?")) return { kind: "filter", filter: this.#filter() };
    if (this.#take("*")) return { kind: "all" };
    const key = this.#string();
    if (key !== null) return { kind: "child", key };
    const start = this.#integer();
    if (!this.#take(":")) {
      if (start === null) throw this.#error("a string, an index, a slice, '*' or '?'");
      return { kind: "child", key: start };
    }
    const end = this.#integer() ?? Infinity;
    const step = (this.#take(":") ? this.#integer() : null) ?? 1;
    if (step <= 0) throw this.#error("a step above 0");
    return { kind: "slice", start: start ?? 0, end, step };
  }

  #filter(): Filter {
    const alternatives: Filter[] = [];
    do {
      const parts = [this.#test()];
      while (this.#take("&&")) parts.push(this.#test());
      alternatives.push(parts.length === 1 ? parts[0]! : { kind: "and", parts });
    } while (this.#take("||"));
    return alternatives.length === 1 ? alternatives[0]! : { kind: "or", parts: alternatives };
  }

  #test(): Filter {
    if (++this.#nesting > nestingMax)
      throw new JsonLimitError(`ERR JSONPath filters nest deeper than ${nestingMax}`);
    let filter: Filter;
    if (this.#take("!")) filter = { kind: "not", part: this.#test() };
    else if (this.#take("(")) {
      filter = this.#filter();
      if (!this.#take(")")) throw this.#error("')'");
    } else {
      const left = this.#operand();
      const operator = comparisons.find((each) => this.#take(each));
      filter =
        operator === undefined
          ? { kind: "exists", operand: left }
          : { kind: "compare", left, operator, right: this.#operand() };
    }
    this.#nesting--;
    return filter;
  }

  #operand(): Operand {
    this.partCount++;
    const kind = this.#take("@") ? "current" : this.#take("$") ? "root" : null;
    if (kind !== null) {
      const segments = this.#segments();
      return { kind, segments, steps: stepsOf(segments) };
    }
    const value = this.#string();
    if (value !== null) return { kind: "literal", value };
    const literal = this.#match(literals);
    if (literal === null) throw this.#error("'@', '$', a string, a number, true, false or null");
    return { kind: "literal", value: parseJson(literal) };
  }

  /** A backslash escapes the quote and itself; before anything else it stays, as regular expressions need it. */
  #string(): string | null {
    this.#skipSpaces();
    const text = this.#text;
    const quote = text[this.#at];
    if (quote !== '"' && quote !== "'") return null;
    let value = "";
    for (this.#at++; text[this.#at] !== quote; this.#at++) {
      if (this.#at >= text.length) throw this.#error("the end of the string");
      const next = text[this.#at + 1];
      if (text[this.#at] === "\\" && (next === quote || next === "\\")) this.#at++;
      value += text[this.#at];
    }
    this.#at++;
    return flatCopyOf(value);
  }

  #integer(): number | null {
    this.#skipSpaces();
    const digits = this.#match(integers);
    return digits === null ? null : Number(digits) + 0;
  }

  #match(pattern: RegExp): string | null {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0] ?? null;
    this.#at += found?.length ?? 0;
    return found;
  }

  #take(token: string): boolean {
    this.#skipSpaces();
    const isThere = this.#text.startsWith(token, this.#at);
    if (isThere) this.#at += token.length;
    return isThere;
  }

  #skipSpaces(): void {
    while (this.#text[this.#at] === " ") this.#at++;
  }

  #error(expected: string): JsonError {
    const text = this.#text;
    const position = this.#at + 1;
    const marked = `${shortened(text.slice(0, this.#at), 128)} ---->>>> ${shortened(text.slice(this.#at), 128)}`;
    return new JsonError(
      `ERR JSONPath syntax error at position ${position} of "${shortened(text, 128)}": expected ${expected}`,
      `ERR Error occurred on position ${position}, "${marked}", expected one of the following: ${expected}.`,
    );
  }
}
