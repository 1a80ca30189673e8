// A JSON value in memory. Strings and member names are byte strings in UTF-8. Objects keep their order. Integers have 64 bits, and a float
// stays one when it is whole:
//
//   integer   a safe integer as a number, any other as a bigint
//   float     a number that is no safe integer, or else a WholeFloat
//
// The limits and the terms of the size decide the results of log entries: changing one needs a new feature level.

export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject;
export type JsonNumber = number | bigint | WholeFloat;
export type JsonObject = Map<string, Json>;

/** A float such as 1.0. */
export class WholeFloat {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** Input that is no JSON or no path, or is beyond a limit. The message is the error reply. Nothing has been changed when it is thrown. */
export class JsonError extends Error {}

/** Arrays and objects nest to less than this depth, as in Redis. */
export const depthLimit = 128;
/** Of a document, by `sizeOf`. */
export const documentBytesMax = 64 * 1024 * 1024;

export const tooDeep = "ERR recursion limit exceeded";
export const tooLarge = `ERR JSON document would exceed the limit of ${documentBytesMax / 1024 / 1024} MB`;

/** Terms of a size: any value's place in its parent; a string, a member name or a container beside its contents. */
export const valueBytes = 8;
export const textBytes = 24;
export const containerBytes = 64;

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

/** Its share of `Keyspace.dataBytes`. O(values). */
export function sizeOf(value: Json): number {
  if (typeof value === "string") return valueBytes + textBytes + value.length;
  if (typeof value !== "object" || value === null || value instanceof WholeFloat) return valueBytes;
  let bytes = valueBytes + containerBytes;
  if (Array.isArray(value)) for (let at = 0; at < value.length; at++) bytes += sizeOf(value[at]!);
  else for (const [name, member] of value) bytes += nameSizeOf(name) + sizeOf(member);
  return bytes;
}

/** What the name of a member adds to a size. */
export function nameSizeOf(name: string): number {
  return textBytes + name.length;
}

/** How many containers its deepest value is in, itself included. O(values). */
export function depthOf(value: Json): number {
  if (!Array.isArray(value) && !(value instanceof Map)) return 0;
  let depth = 0;
  for (const child of value.values()) depth = Math.max(depth, depthOf(child));
  return depth + 1;
}

/** An equal value that shares no container with `value`. */
export function copyOf(value: Json): Json {
  if (Array.isArray(value)) return value.map(copyOf);
  if (!(value instanceof Map)) return value;
  const copy: JsonObject = new Map();
  for (const [name, member] of value) copy.set(name, copyOf(member));
  return copy;
}

/** Numbers are compared by value, and the order of members does not matter. O(the smaller one). */
export function areEqual(one: Json, other: Json): boolean {
  if (isNumber(one))
    return isNumber(other) && numericOf(one) <= numericOf(other) && numericOf(one) >= numericOf(other);
  if (Array.isArray(one))
    return (
      Array.isArray(other) &&
      one.length === other.length &&
      one.every((each, at) => areEqual(each, other[at]!))
    );
  if (!(one instanceof Map)) return one === other;
  if (!(other instanceof Map) || one.size !== other.size) return false;
  for (const [name, member] of one) {
    const counterpart = other.get(name);
    if (counterpart === undefined || !areEqual(member, counterpart)) return false;
  }
  return true;
}
