// CBOR (RFC 8949) of definite lengths. Redis 8.8 stores documents in it, with little-endian typed arrays (RFC 8746). vlot packs small
// documents in it whose text would be longer than what they count.

import { Budget } from "../../base/budget.ts";
import { JsonObject } from "./json-object.ts";
import {
  depthLimit,
  documentBytesMax,
  floatOf,
  integerOf,
  isInteger,
  isNumber,
  type Json,
  JsonError,
  JsonLimitError,
  numericOf,
  tooDeep,
  tooLarge,
} from "./json.ts";
import { recordValueGarbage } from "./parse.ts";
import { containerBytes, valueBytes } from "./sizes.ts";
import { isUtf8 } from "./utf8.ts";

type ElementReader = readonly [width: number, read: (view: DataView, at: number) => Json];

const typedArrays: Readonly<Record<number, ElementReader>> = {
  64: [1, (view, at) => view.getUint8(at)],
  69: [2, (view, at) => view.getUint16(at, true)],
  70: [4, (view, at) => view.getUint32(at, true)],
  71: [8, (view, at) => integerOf(view.getBigUint64(at, true))],
  72: [1, (view, at) => view.getInt8(at)],
  77: [2, (view, at) => view.getInt16(at, true)],
  78: [4, (view, at) => view.getInt32(at, true)],
  79: [8, (view, at) => integerOf(view.getBigInt64(at, true))],
  84: [2, (view, at) => finite(view.getFloat16(at, true))],
  85: [4, (view, at) => finite(view.getFloat32(at, true))],
  86: [8, (view, at) => finite(view.getFloat64(at, true))],
  // Redis' own tag, for the upper halves of 32-bit floats.
  0x1_0000: [
    2,
    (view, at) => finite(new Float32Array(Uint32Array.of(view.getUint16(at, true) << 16).buffer)[0]!),
  ],
};

const major = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6, simple: 7 } as const;

/** Throws JsonError or BudgetError. The caller checks its size. */
export function decodeCbor(bytes: Buffer, budget: Budget = new Budget()): Json {
  return new Decoder(bytes, budget).value(0);
}

/** Writes `value` at `at`, and returns where it ends. It takes at most 9/8 of `sizeOf(value)` bytes. */
export function encodeCbor(value: Json, bytes: Buffer, at: number): number {
  if (typeof value === "string") {
    const from = writeHead(major.text, value.length, bytes, at);
    return from + bytes.latin1Write(value, from, value.length);
  }
  if (value === null || typeof value === "boolean")
    return bytes.writeUInt8(value === null ? 0xf6 : value ? 0xf5 : 0xf4, at);
  if (isInteger(value)) {
    if (value >= 0) return writeHead(major.unsigned, value, bytes, at);
    return writeHead(major.negative, -1n - BigInt(value), bytes, at);
  }
  if (isNumber(value)) return bytes.writeDoubleBE(Number(numericOf(value)), bytes.writeUInt8(0xfb, at));
  const isObject = value instanceof JsonObject;
  let end = isObject
    ? writeHead(major.map, value.size, bytes, at)
    : writeHead(major.array, value.length, bytes, at);
  for (const child of isObject ? value.members() : value) end = encodeCbor(child, bytes, end);
  return end;
}

function writeHead(kind: number, argument: number | bigint, bytes: Buffer, at: number): number {
  if (argument < 24) return bytes.writeUInt8((kind << 5) | Number(argument), at);
  if (argument < 2 ** 32)
    return bytes.writeUInt32BE(Number(argument), bytes.writeUInt8((kind << 5) | 26, at));
  return bytes.writeBigUInt64BE(BigInt(argument), bytes.writeUInt8((kind << 5) | 27, at));
}

function finite(float: number): Json {
  return Number.isFinite(float) ? floatOf(float) : null;
}

function malformed(): JsonError {
  return new JsonError("ERR malformed CBOR document");
}

class Decoder {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  readonly #budget: Budget;
  #at = 0;
  #valuesLeft = documentBytesMax / valueBytes;
  #valueCount = 0;

  constructor(bytes: Buffer, budget: Budget) {
    this.#budget = budget;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  value(depth: number): Json {
    this.#count(1, valueBytes);
    recordValueGarbage(++this.#valueCount);
    const head = this.#bytes[this.#advance(1)]!;
    const kind = head >> 5;
    if (kind === major.simple) return this.#simple(head & 31);
    const argument = this.#argument(head & 31);
    if (kind === major.unsigned) return integerOf(argument);
    if (kind === major.negative && argument < 2n ** 63n) return integerOf(-1n - argument);
    const count = Number(argument);
    this.#budget.reserve(containerBytes);
    if (kind === major.text) return this.#text(count);
    if (depth + 1 >= depthLimit) throw new JsonError(tooDeep);
    if (kind === major.tag) return this.#typedArray(count);
    if (count > this.#bytes.length - this.#at) throw malformed();
    if (kind === major.map) return this.#object(count, depth + 1);
    if (kind !== major.array) throw malformed();
    const array: Json[] = [];
    while (array.length < count) array.push(this.value(depth + 1));
    return array.slice();
  }

  #object(count: number, depth: number): JsonObject {
    const members: Json[] = [];
    for (let left = count; left > 0; left--) {
      const name = this.value(depth);
      if (typeof name !== "string") throw malformed();
      members.push(name, this.value(depth));
    }
    return new JsonObject(members.slice());
  }

  #typedArray(tag: number): Json[] {
    const head = this.#bytes[this.#advance(1)]!;
    const length = Number(this.#argument(head & 31));
    const [width, read] = typedArrays[tag] ?? [];
    if (head >> 5 !== major.bytes || width === undefined || read === undefined || length % width !== 0)
      throw malformed();
    const from = this.#advance(length);
    this.#count(length / width, (tag >= 84 || width === 8 ? 5 : 1) * valueBytes);
    return Array.from({ length: length / width }, (_, at) => read(this.#view, from + at * width));
  }

  #text(length: number): string {
    const text = this.#bytes.toString("latin1", this.#advance(length), this.#at);
    if (!isUtf8(text)) throw malformed();
    return text;
  }

  #simple(info: number): Json {
    if (info === 20 || info === 21) return info === 21;
    if (info === 22) return null;
    if (info === 25) return finite(this.#view.getFloat16(this.#advance(2)));
    if (info === 26) return finite(this.#view.getFloat32(this.#advance(4)));
    if (info === 27) return finite(this.#view.getFloat64(this.#advance(8)));
    throw malformed();
  }

  #argument(info: number): bigint {
    if (info < 24) return BigInt(info);
    if (info === 27) return this.#view.getBigUint64(this.#advance(8));
    if (info > 27) throw malformed();
    const width = 1 << (info - 24);
    return BigInt(this.#bytes.readUIntBE(this.#advance(width), width));
  }

  #count(values: number, bytesEach: number): void {
    this.#budget.reserve(values * bytesEach);
    this.#valuesLeft -= values;
    if (this.#valuesLeft < 0) throw new JsonLimitError(tooLarge);
  }

  /** Passes `length` bytes, and returns where they begin. */
  #advance(length: number): number {
    if (length > this.#bytes.length - this.#at) throw malformed();
    this.#at += length;
    return this.#at - length;
  }
}
