// A JSON value in memory. Strings and member names are byte strings in UTF-8. Objects keep their order. Integers have 64 bits, and a float
// stays one when it is whole:
//
//   integer   a safe integer as a number, any other as a bigint
//   float     a number that is no safe integer, or else a WholeFloat
//
// The limits decide the results of log entries: changing one needs a new feature level.

import { JsonObject } from "./json-object.ts";

export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject;
export type JsonNumber = number | bigint | WholeFloat;

/** A float such as 1.0. */
export class WholeFloat {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** Input that is no JSON or no path, or is beyond a limit. The message is the error reply. Nothing has been changed when it is thrown. */
export class JsonError extends Error {
  /** The error reply of a JSON command from feature level 15 on. */
  readonly laterMessage: string;

  constructor(message: string, laterMessage: string = message) {
    super(message);
    this.laterMessage = laterMessage;
  }
}

/** The input is beyond a limit that Redis does not have, or needs a feature that only Redis has. As `BudgetError`, it stops the whole operation. */
export class JsonLimitError extends JsonError {}

/** Arrays and objects nest to less than this depth, as in Redis. */
export const depthLimit = 128;
/** Of a document, by `sizeOf`. */
export const documentBytesMax = 64 * 1024 * 1024;

export const tooDeep = "ERR recursion limit exceeded";
export const tooLarge = `ERR JSON document would exceed the limit of ${documentBytesMax / 1024 / 1024} MB`;

/** The JSON form of a finite float. */
export function floatOf(value: number): JsonNumber {
  return Number.isSafeInteger(value) ? new WholeFloat(value) : value;
}

/** The JSON form of an integer of up to 64 bits. */
export function integerOf(value: bigint): JsonNumber {
  const near = Number(value);
  return Number.isSafeInteger(near) ? near : value;
}

/** Whether it is an integer or a float. */
export function isNumber(value: Json): value is JsonNumber {
  return typeof value === "number" || typeof value === "bigint" || value instanceof WholeFloat;
}

/** Whether it is a number that was written without a fraction or an exponent. */
export function isInteger(value: Json): value is number | bigint {
  return typeof value === "bigint" || Number.isSafeInteger(value);
}

/** What can be compared with `<` and `>`, exactly. */
export function numericOf(value: JsonNumber): number | bigint {
  return value instanceof WholeFloat ? value.value : value;
}

/** As JSON.TYPE names it. */
export function typeNameOf(value: Json): string {
  if (value === null) return "null";
  if (typeof value === "string" || typeof value === "boolean") return typeof value;
  if (isNumber(value)) return isInteger(value) ? "integer" : "number";
  return Array.isArray(value) ? "array" : "object";
}

/** Whether it is an array or an object. */
export function isContainer(value: Json): value is Json[] | JsonObject {
  return Array.isArray(value) || value instanceof JsonObject;
}

/** How many containers its deepest value is in, itself included. O(values). */
export function depthOf(value: Json): number {
  if (!isContainer(value)) return 0;
  // A name has depth 0.
  const children = Array.isArray(value) ? value : value.members();
  let depth = 0;
  for (let at = 0; at < children.length; at++) depth = Math.max(depth, depthOf(children[at]!));
  return depth + 1;
}

/** An equal value that shares no container with `value`. */
export function copyOf(value: Json): Json {
  if (Array.isArray(value)) return value.map(copyOf);
  return value instanceof JsonObject ? new JsonObject(value.members().map(copyOf)) : value;
}

/** The order of members does not matter. Numbers are compared by value, but with `isStrict` no integer equals a float. O(the smaller one). */
export function areEqual(one: Json, other: Json, isStrict: boolean = false): boolean {
  if (isStrict && isInteger(one) !== isInteger(other)) return false;
  if (isNumber(one))
    return isNumber(other) && numericOf(one) <= numericOf(other) && numericOf(one) >= numericOf(other);
  if (Array.isArray(one))
    return (
      Array.isArray(other) &&
      one.length === other.length &&
      one.every((each, at) => areEqual(each, other[at]!, isStrict))
    );
  if (!(one instanceof JsonObject)) return one === other;
  if (!(other instanceof JsonObject) || one.size !== other.size) return false;
  const members = one.members();
  for (let at = 0; at < members.length; at += 2) {
    const counterpart = other.get(members[at] as string);
    if (counterpart === undefined || !areEqual(members[at + 1]!, counterpart, isStrict)) return false;
  }
  return true;
}
