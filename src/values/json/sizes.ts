// The size of JSON values. It has two parts. `bytes` is what the limit on documents and JSON.DEBUG MEMORY count. `overheadBytes` is what a
// tree takes beyond that; it counts towards maxmemory from feature level 15 on. Both follow from the value alone, and decide the results of
// log entries: changing a term needs a new feature level.

import { JsonObject, listedMembersMax } from "./json-object.ts";
import { type Json, WholeFloat } from "./json.ts";

/** Terms of `bytes`: any value's place in its parent; a string, a member name or a container beside its contents. */
export const valueBytes = 8;
export const textBytes = 24;
export const containerBytes = 64;

/** Terms of `overheadBytes`: a string's header, a number that is an object, and a member of a small and of a large object. */
const stringOverhead = 16;
const boxOverhead = 32;
const listedMemberOverhead = 16;
const mappedMemberOverhead = 64;

/** A total of values. */
export class Size {
  bytes: number;
  overheadBytes: number;

  constructor(bytes = 0, overheadBytes = 0) {
    this.bytes = bytes;
    this.overheadBytes = overheadBytes;
  }

  /** O(values). */
  static of(value: Json): Size {
    const size = new Size();
    size.add(value);
    return size;
  }

  /** About what the values take as trees. */
  get memoryBytes(): number {
    return this.bytes + this.overheadBytes;
  }

  /** With `times` -1 it subtracts. O(values). */
  add(value: Json, times = 1): void {
    this.bytes += times * valueBytes;
    if (typeof value === "string") {
      this.bytes += times * (textBytes + value.length);
      this.overheadBytes += times * stringOverhead;
    } else if (Array.isArray(value)) {
      this.bytes += times * containerBytes;
      for (let at = 0; at < value.length; at++) this.add(value[at]!, times);
    } else if (value instanceof JsonObject) this.#addObject(value, times);
    else if (typeof value === "bigint" || value instanceof WholeFloat)
      this.overheadBytes += times * boxOverhead;
  }

  /** Adds the name of the member that has brought an object to `memberCount` members; with `times` -1 it subtracts. */
  addName(name: string, memberCount: number, times = 1): void {
    this.bytes += times * nameSizeOf(name);
    this.overheadBytes += times * (overheadOfMembers(memberCount) - overheadOfMembers(memberCount - 1));
  }

  #addObject(object: JsonObject, times: number): void {
    this.bytes += times * containerBytes;
    this.overheadBytes += times * overheadOfMembers(object.size);
    object.forEach((member, name) => {
      this.bytes += times * nameSizeOf(name);
      this.add(member, times);
    });
  }
}

/** `Size.bytes` of one value. */
export function sizeOf(value: Json): number {
  return Size.of(value).bytes;
}

/** What the name of a member adds to `Size.bytes`. */
export function nameSizeOf(name: string): number {
  return textBytes + name.length;
}

function overheadOfMembers(count: number): number {
  return count * (count > listedMembersMax ? mappedMemberOverhead : listedMemberOverhead);
}

/** About the size of the value that a JSON text stands for, or would if it were valid. O(length), and it allocates nothing. */
export function estimatedSizeOf(text: string): Size {
  const size = new Size(valueBytes);
  let digitCount = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code >= 0x30 && code <= 0x39) {
      digitCount++;
      continue;
    }
    if (code === 0x22) {
      const end = stringEnd(text, at + 1);
      size.bytes += textBytes + end - at - 1;
      size.overheadBytes += stringOverhead;
      at = end;
    } else if (code === 0x2c) size.bytes += valueBytes;
    else if (code === 0x5b || code === 0x7b) size.bytes += containerBytes + valueBytes;
    else if (code === 0x2e) at = fractionEnd(text, at + 1, size) - 1;
    if (digitCount > 15 || (digitCount > 0 && (code | 0x20) === 0x65)) size.overheadBytes += boxOverhead;
    digitCount = 0;
  }
  return size;
}

/** Where the closing quote is of the JSON string whose contents begin at `from`; the text's end or beyond if there is none. */
export function stringEnd(text: string, from: number): number {
  let at = from;
  for (let code = text.charCodeAt(at); code !== 0x22 && at < text.length; code = text.charCodeAt(at))
    at += code === 0x5c ? 2 : 1;
  return at;
}

/** A fraction of zeros makes a `WholeFloat`. */
function fractionEnd(text: string, from: number, size: Size): number {
  let at = from;
  while (text.charCodeAt(at) === 0x30) at++;
  const zerosEnd = at;
  while (text.charCodeAt(at) >= 0x30 && text.charCodeAt(at) <= 0x39) at++;
  if (at === zerosEnd) size.overheadBytes += boxOverhead;
  return at;
}
