// The functions of expressions, except those that need more than the values of their arguments (expression.ts). Strings are treated as bytes.

import type { Budget } from "../../base/budget.ts";
import { numberOf, shown } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import { metresBetween } from "../shapes/surface.ts";
import { lowerAscii, upperAscii } from "../words.ts";
import { builtTextBytesMax } from "./resources.ts";
import { dateOf, dayOfYear, formatTime, parseTime } from "./time-formats.ts";
import { isList, toNumber, toText, type Value } from "./values.ts";

export type Arity = readonly [min: number, max: number];

export interface ExpressionFunction {
  readonly arity: Arity;
  /** The caller has charged for the size of `args`. Throws SearchError. */
  run(args: readonly Value[], budget: Budget): Value;
}

const splitCountMax = 1024;
const isoFormat = "%FT%TZ";

/** By name in lower case. */
export const functions: ReadonlyMap<string, ExpressionFunction> = new Map<string, ExpressionFunction>([
  ["abs", numeric(Math.abs)],
  ["ceil", numeric(Math.ceil)],
  ["exp", numeric(Math.exp)],
  ["floor", numeric(Math.floor)],
  ["log", numeric(Math.log)],
  ["log2", numeric(Math.log2)],
  ["sqrt", numeric(Math.sqrt)],
  ["lower", changingCase(lowerAscii)],
  ["upper", changingCase(upperAscii)],
  ["strlen", { arity: [1, 1], run: (args) => textAt(args, 0, "strlen").length }],
  ["startswith", ofTwoTexts("startswith", (text, prefix) => Number(text.startsWith(prefix)))],
  ["contains", ofTwoTexts("contains", countOccurrences)],
  ["substr", { arity: [3, 3], run: substring }],
  ["format", { arity: [1, Infinity], run: format }],
  ["split", { arity: [1, 3], run: split }],
  ["to_number", { arity: [1, 1], run: ([value = null]) => numberFor(value) }],
  ["to_str", { arity: [1, 1], run: ([value = null]) => toText(value) }],
  ["timefmt", { arity: [1, 2], run: timeText }],
  ["parsetime", ofTwoTexts("parsetime", parseTime)],
  ["minute", ofTime((date) => date.setUTCSeconds(0) / 1000)],
  ["hour", ofTime((date) => date.setUTCMinutes(0, 0) / 1000)],
  ["day", ofTime((date) => date.setUTCHours(0, 0, 0) / 1000)],
  ["month", ofTime((date) => Date.UTC(date.getUTCFullYear(), date.getUTCMonth()) / 1000)],
  ["dayofweek", ofTime((date) => date.getUTCDay())],
  ["dayofmonth", ofTime((date) => date.getUTCDate())],
  ["dayofyear", ofTime(dayOfYear)],
  ["monthofyear", ofTime((date) => date.getUTCMonth())],
  ["year", ofTime((date) => date.getUTCFullYear())],
  ["geodistance", { arity: [2, 4], run: geoDistance }],
]);

/** The value as a number. Throws SearchError unless it is a number or the text of one. */
export function numberFor(value: Value): number {
  const number = toNumber(value);
  if (number !== null) return number;
  const what = typeof value === "string" ? `string '${shown(value)}'` : isList(value) ? "a list" : "NULL";
  throw new SearchError(`SEARCH_NUMERIC_VALUE_INVALID Error converting ${what} to a number`);
}

function textAt(args: readonly Value[], at: number, name: string): string {
  const value = args[at];
  if (typeof value === "string") return value;
  throw new SearchError(
    `SEARCH_PARSE_ARGS Invalid type for argument ${at} in function '${name}': expected a string`,
  );
}

function numeric(apply: (value: number) => number): ExpressionFunction {
  return { arity: [1, 1], run: ([value]) => apply(toNumber(value) ?? NaN) };
}

function changingCase(change: (text: string) => string): ExpressionFunction {
  return { arity: [1, 1], run: ([text]) => (typeof text === "string" ? change(text) : null) };
}

function ofTwoTexts(
  name: string,
  apply: (one: string, other: string, budget: Budget) => Value,
): ExpressionFunction {
  return {
    arity: [2, 2],
    run: (args, budget) => apply(textAt(args, 0, name), textAt(args, 1, name), budget),
  };
}

/** Null for what is no time from 1970 on. */
function ofTime(apply: (date: Date) => number): ExpressionFunction {
  return {
    arity: [1, 1],
    run([value]) {
      const seconds = toNumber(value) ?? -1;
      const date = seconds < 0 ? null : dateOf(seconds);
      return date === null ? null : apply(date);
    },
  };
}

/** Overlapping ones too. Knuth-Morris-Pratt, because `indexOf` can take time by the product of the lengths. */
function countOccurrences(text: string, part: string): number {
  if (part.length === 0) return text.length + 1;
  if (part.length > text.length) return 0;
  const borders = new Int32Array(part.length + 1);
  const extend = (matched: number, code: number): number => {
    let length = matched;
    while (length > 0 && part.charCodeAt(length) !== code) length = borders[length]!;
    return part.charCodeAt(length) === code ? length + 1 : 0;
  };
  for (let at = 1; at < part.length; at++) borders[at + 1] = extend(borders[at]!, part.charCodeAt(at));
  let count = 0;
  for (let at = 0, matched = 0; at < text.length; at++) {
    matched = extend(matched, text.charCodeAt(at));
    if (matched === part.length) count++;
  }
  return count;
}

/** A negative offset counts from the end, and a negative length leaves out so many bytes at the end. */
function substring(args: readonly Value[]): string {
  const rest = textAt(args, 0, "substr").slice(numberFor(args[1]!));
  return rest.slice(0, numberFor(args[2]!));
}

function format(args: readonly Value[], budget: Budget): string {
  const pattern = textAt(args, 0, "format");
  let bytes = pattern.length;
  let at = 1;
  return pattern.replace(/%[^]?/g, (specifier) => {
    budget.spend(5);
    if (specifier === "%%") return "%";
    if (specifier !== "%s") throw new SearchError("SEARCH_PARSE_ARGS Unknown format specifier passed");
    const value = args[at++];
    if (value === undefined) throw new SearchError("SEARCH_PARSE_ARGS Not enough arguments for format");
    const text = value === null ? "(null)" : toText(value);
    if ((bytes += text.length) > builtTextBytesMax)
      throw new SearchError(`ERR the result of format is limited to ${builtTextBytesMax} bytes`);
    return text;
  });
}

/** Splits the first argument at any byte of the second. Bytes of the third are trimmed from the parts, and empty parts are left out. */
function split(args: readonly Value[]): readonly Value[] {
  const text = textAt(args, 0, "split");
  const separators = tableOf(args.length > 1 ? textAt(args, 1, "split") : ",");
  const trimmed = tableOf(args.length > 2 ? textAt(args, 2, "split") : " ");
  const parts: string[] = [];
  for (let start = 0, end = 0; start < text.length && parts.length < splitCountMax; start = ++end) {
    while (end < text.length && separators[text.charCodeAt(end)] === 0) end++;
    let last = end;
    while (start < last && trimmed[text.charCodeAt(start)] === 1) start++;
    while (start < last && trimmed[text.charCodeAt(last - 1)] === 1) last--;
    if (start < last) parts.push(text.slice(start, last));
  }
  return parts;
}

/** A table by byte value, with 1 for the bytes that occur in the text. */
function tableOf(text: string): Uint8Array {
  const table = new Uint8Array(256);
  for (let at = 0; at < text.length; at++) table[text.charCodeAt(at)] = 1;
  return table;
}

function timeText(args: readonly Value[], budget: Budget): Value {
  const pattern = args.length > 1 ? textAt(args, 1, "timefmt") : isoFormat;
  const date = dateOf(toNumber(args[0]) ?? NaN);
  return date === null ? null : formatTime(date, pattern, budget);
}

/** In metres, to two decimals. Each of the two positions is a text `longitude,latitude` or two numbers. NaN for anything else. */
function geoDistance(args: readonly Value[]): number {
  const numbers = args.flatMap((arg) => {
    const number = toNumber(arg);
    if (number !== null || typeof arg !== "string") return number ?? NaN;
    const parts = arg.trim().split(/[, ]+/, 3);
    return parts.length === 2 ? parts.map((part) => numberOf(part) ?? NaN) : NaN;
  });
  if (numbers.length !== 4 || !numbers.every(Number.isFinite)) return NaN;
  const from = { longitude: numbers[0]!, latitude: numbers[1]! };
  return Math.round(100 * metresBetween(from, numbers[2]!, numbers[3]!)) / 100;
}
