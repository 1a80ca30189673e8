// The values in the rows of an aggregation: their conversions, their order, their size, and their encoding between nodes.

import { formatJson } from "../../values/json/format.ts";
import { isNumber, type Json, numericOf } from "../../values/json/json.ts";
import { numberOf } from "../arguments.ts";

/** Strings are byte strings. */
export type Value = null | number | string | readonly Value[];
/** Undefined where a document lacks the field. */
export type Cell = Value | undefined;

export interface Row {
  /** Decides between rows that are otherwise equal: the document's key, or after a sort or a grouping the row's position. */
  order: string | number;
  /** By column. */
  readonly cells: Cell[];
}

const significantDigits = 12;
const valueBytes = 16;

/** Unlike `Array.isArray`, it narrows a readonly array. */
export function isList(cell: Cell): cell is readonly Value[] {
  return Array.isArray(cell);
}

/** The cell as a number; null unless it is a number or the text of one. */
export function toNumber(cell: Cell): number | null {
  if (typeof cell === "number") return cell;
  return typeof cell === "string" ? numberOf(cell) : null;
}

/** Empty for null and for a list. */
export function toText(value: Value): string {
  if (typeof value === "number") return formatNumber(value);
  return typeof value === "string" ? value : "";
}

/** Integers in full, other numbers as C's `%.12g`. */
export function formatNumber(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : `${value < 0 ? "-" : ""}inf`;
  if (Number.isInteger(value) && Math.abs(value) < 2 ** 63) return BigInt(value).toString();
  const [mantissa = "", exponent = ""] = value.toExponential(significantDigits - 1).split("e");
  if (Number(exponent) >= -4 && Number(exponent) < significantDigits)
    return String(Number(`${mantissa}e${exponent}`));
  return `${Number(mantissa)}e${exponent[0]}${exponent.slice(1).padStart(2, "0")}`;
}

/** False for null, 0, and an empty string or list. */
export function isTrue(value: Value): boolean {
  return value !== null && (typeof value === "number" ? value !== 0 : value.length > 0);
}

/** A total order: numbers, NaN, strings by their bytes, lists, and last null and missing values, which are equal. */
export function compareCells(one: Cell, other: Cell): number {
  if (one === other) return 0;
  const rank = rankOf(one);
  if (rank !== rankOf(other)) return rank - rankOf(other);
  if (!isList(one) || !isList(other)) return one == null || Number.isNaN(one) ? 0 : one < other! ? -1 : 1;
  for (let at = 0; at < one.length && at < other.length; at++) {
    const order = compareCells(one[at], other[at]);
    if (order !== 0) return order;
  }
  return one.length - other.length;
}

function rankOf(cell: Cell): number {
  if (typeof cell === "number") return Number.isNaN(cell) ? 1 : 0;
  if (typeof cell === "string") return 2;
  return cell == null ? 4 : 3;
}

/** As `compareCells` in either direction, but null and missing values stay last. */
export function compareForSort(one: Cell, other: Cell, isDescending: boolean): number {
  return isDescending && one != null && other != null ? compareCells(other, one) : compareCells(one, other);
}

/** An estimate of its memory. */
export function bytesOf(cell: Cell | readonly Cell[]): number {
  if (typeof cell === "string") return valueBytes + cell.length;
  let bytes = valueBytes;
  if (typeof cell === "object" && cell !== null) for (const element of cell) bytes += bytesOf(element);
  return bytes;
}

/** JSON, with `false` for a missing value and `{"n": text}` for the numbers that JSON lacks. Equal cells give equal texts, except 0 and -0. */
export function encodeCells(cells: readonly Cell[]): string {
  return JSON.stringify(Array.from(cells, toJson));
}

function toJson(cell: Cell): unknown {
  if (cell === undefined) return false;
  if (isList(cell)) return cell.map(toJson);
  if (Object.is(cell, -0)) return { n: "-0" };
  return typeof cell === "number" && !Number.isFinite(cell) ? { n: String(cell) } : cell;
}

/** `text` is from `encodeCells`. */
export function decodeCells(text: string): Cell[] {
  return (JSON.parse(text) as unknown[]).map((json) => (json === false ? undefined : fromJson(json)));
}

function fromJson(json: unknown): Value {
  if (Array.isArray(json)) return json.map(fromJson);
  if (typeof json === "string" || typeof json === "number" || json === null) return json;
  return Number((json as { n: string }).n);
}

/** An integer that a double cannot hold stays a text. */
export function cellOf(value: Json | undefined, isNumeric: boolean): Cell {
  if (value === undefined || value === null) return value;
  if (typeof value === "string") return isNumeric ? (numberOf(value) ?? value) : value;
  if (typeof value === "boolean") return Number(value);
  if (!isNumber(value)) return formatJson(value);
  const number = numericOf(value);
  return typeof number === "number" || isNumeric ? Number(number) : String(number);
}
