// The small head of a frame: a msgpack array of at most 15 numbers and booleans. It knows neither frames nor messages.
//
//   fixarray (0x9n), then n of: positive fixint, uint 8/16/32 (0xcc 0xcd 0xce), float 64 (0xcb), false, true (0xc2 0xc3)
//
// That is all of msgpack there is here: what else it can say (records that outlive the call, typed arrays, arrays that claim
// four thousand million elements) nobody has to defend against, and an idle node, most of whose work is heartbeats, spends half
// as much on them as with a whole msgpack library, whose code is in no cache then.

import { assert } from "../base/assert.ts";

export type HeaderField = number | boolean;

const fieldsMax = 15;
/** The longest header there can be: every field a float. */
export const headerBytesMax = 1 + fieldsMax * 9;

/** Encodes `fields` between `reserve` and `bodyBytes` bytes whose content is arbitrary. The result is the caller's. */
export function packHeader(fields: readonly HeaderField[], reserve: number, bodyBytes: number = 0): Buffer {
  const count = fields.length;
  assert(count <= fieldsMax, "a frame header has at most 15 fields");
  let sizeBytes = reserve + 1 + bodyBytes;
  for (let i = 0; i < count; i++) sizeBytes += fieldBytes(fields[i] as HeaderField);
  const bytes = Buffer.allocUnsafe(sizeBytes);
  bytes[reserve] = 0x90 | count;
  let offset = reserve + 1;
  for (let i = 0; i < count; i++) offset = writeField(bytes, offset, fields[i] as HeaderField);
  return bytes;
}

function fieldBytes(field: HeaderField): number {
  if (typeof field === "boolean" || isBelow(field, 0x80)) return 1;
  if (isBelow(field, 0x1_00)) return 2;
  if (isBelow(field, 0x1_0000)) return 3;
  return isBelow(field, 0x1_0000_0000) ? 5 : 9;
}

/** Whether `field` is one of the whole numbers from 0 to `limit`, which is left out. */
function isBelow(field: number, limit: number): boolean {
  return field >= 0 && field < limit && Number.isInteger(field);
}

/** Writes a field and returns where the next one goes. */
function writeField(bytes: Buffer, offset: number, field: HeaderField): number {
  if (typeof field === "boolean") {
    bytes[offset] = field ? 0xc3 : 0xc2;
    return offset + 1;
  }
  switch (fieldBytes(field)) {
    case 1:
      bytes[offset] = field;
      return offset + 1;
    case 2:
      bytes[offset] = 0xcc;
      bytes[offset + 1] = field;
      return offset + 2;
    case 3:
      bytes[offset] = 0xcd;
      return bytes.writeUInt16BE(field, offset + 1);
    case 5:
      bytes[offset] = 0xce;
      return bytes.writeUInt32BE(field, offset + 1);
    default:
      bytes[offset] = 0xcb;
      return bytes.writeDoubleBE(field, offset + 1);
  }
}

/** The fields in `[from, to)` of `bytes`, or null when they are not exactly one header. Never throws. */
export function unpackHeader(bytes: Uint8Array, from = 0, to = bytes.length): readonly HeaderField[] | null {
  const head = bytes[from];
  if (head === undefined || (head & 0xf0) !== 0x90) return null;
  const count = head & 0x0f;
  if (count === 0) return to === from + 1 ? noFields : null;
  const fields: HeaderField[] = [];
  let offset = from + 1;
  while (fields.length < count) {
    const marker = bytes[offset];
    const sizeBytes = sizeAfter(marker);
    if (marker === undefined || offset + sizeBytes > to) return null;
    fields.push(marker < 0x80 ? marker : readField(bytes, offset, marker));
    offset += sizeBytes;
  }
  return offset === to ? fields : null;
}

const noFields: readonly HeaderField[] = [];

/** How many bytes the field takes that starts with `marker`; Infinity when it is none of ours. */
function sizeAfter(marker: number | undefined): number {
  if (marker === undefined || marker < 0x80) return 1;
  switch (marker) {
    case 0xc2:
    case 0xc3:
      return 1;
    case 0xcc:
      return 2;
    case 0xcd:
      return 3;
    case 0xce:
      return 5;
    case 0xcb:
      return 9;
    default:
      return Infinity;
  }
}

function readField(bytes: Uint8Array, offset: number, marker: number): HeaderField {
  switch (marker) {
    case 0xc2:
      return false;
    case 0xc3:
      return true;
    case 0xcb:
      return new DataView(bytes.buffer, bytes.byteOffset + offset + 1, 8).getFloat64(0);
    default:
      return readInteger(bytes, offset + 1, offset + sizeAfter(marker));
  }
}

/** The big-endian number in `[from, to)`. */
function readInteger(bytes: Uint8Array, from: number, to: number): number {
  let value = 0;
  for (let i = from; i < to; i++) value = value * 0x1_00 + (bytes[i] as number);
  return value;
}

/**
 * Reads fields one after the other and checks each. The first one that is wrong sets `error`; from then on every read
 * answers an arbitrary value of its type, so a decoder reads all and looks at `error` once.
 */
export class FieldReader {
  readonly #fields: readonly HeaderField[];
  #next = 0;
  error: string | null = null;

  constructor(fields: readonly HeaderField[]) {
    this.#fields = fields;
  }

  /** An integer in `[min, max]`. */
  integer(name: string, min: number, max: number): number {
    const value = this.#fields[this.#next++];
    if (typeof value === "number" && Number.isSafeInteger(value) && value >= min && value <= max)
      return value;
    this.fail(`${name} is not an integer in [${min}, ${max}]`);
    return min;
  }

  /** A term, an index or any other safe integer from `min` on. */
  count(name: string, min = 0): number {
    return this.integer(name, min, Number.MAX_SAFE_INTEGER);
  }

  boolean(name: string): boolean {
    const value = this.#fields[this.#next++];
    if (typeof value === "boolean") return value;
    this.fail(`${name} is not a boolean`);
    return false;
  }

  /** Whether fields follow that may be left out. */
  get hasMore(): boolean {
    return this.#next < this.#fields.length;
  }

  /** Says that all fields have been read: more is an error. */
  end(): void {
    if (this.#next !== this.#fields.length)
      this.fail(`${this.#fields.length} fields instead of ${this.#next}`);
  }

  /** Ends a frame that has no body: `message`, or what is wrong. */
  result<Message>(message: Message, bodyBytes: number): Message | string {
    this.end();
    if (bodyBytes > 0) this.fail("unexpected frame body");
    return this.error ?? message;
  }

  fail(error: string): void {
    this.error ??= error;
  }
}
