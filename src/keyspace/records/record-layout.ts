// The record of one key in a block:
//
//   0 row: 4   4 kind: 4 bits, raw: 1, length of the name: 11, of the text: 16   8 name, text
//   0 row: 4   4 as above                                                        8 number: 8   16 name
//
// An integer is a double. The first half of it may be the number of an object or of a long text. A long name is kept apart as well,
// and its length given as 2047. Kind 0 marks a free place. The record at reference 0 is never used.

import { ByteRange, type ByteString } from "../../base/byte-range.ts";
import { isPacked, type Packable, packedFormMax } from "../../values/collections/packed-collection.ts";
import { integerBytes } from "../../values/collections/data-size.ts";
import { placeMask } from "./blocks.ts";
import { classFor, placeBytesMax } from "./size-classes.ts";
import type { NewValue, Value } from "../../values/value.ts";

/** Kinds up to `packedKinds` are packed collections, by their form. */
export const packedKinds = packedFormMax;
export const textKind = packedKinds + 1;
/** Has a `ColdValue` in place of the text. */
export const coldKind = packedKinds + 2;
export const integerKind = packedKinds + 3;
export const objectKind = packedKinds + 4;
export const longTextKind = packedKinds + 5;
export const kindMask = 15;
export const rawFlag = 16;
export const nameShift = 5;
export const nameMask = 0x7ff;
export const textShift = 16;

export const headBytes = 8;
export const numberBytes = 8;
/** A longer name is kept apart. */
export const nameBytesMax = 1024;
/** A shorter text fits into a block with any name. */
export const longTextBytesMin = placeBytesMax - headBytes - nameBytesMax;
/** Stands for the length of such a name. */
export const isApart = nameMask;

/** Whether a record of this kind holds a packed collection. */
export function isPackedKind(kind: number): boolean {
  return kind > 0 && kind <= packedKinds;
}

/** How many bytes of the name lie in the record. */
export function nameLengthOf(head: number): number {
  const length = (head >>> nameShift) & nameMask;
  return length === isApart ? 0 : length;
}

/** `dataBytesOf` a value that is in its record; 0 for an object or a cold value. */
export function valueBytesIn(head: number): number {
  return (head & kindMask) === integerKind ? integerBytes : head >>> textShift;
}

/** Whether the value is a collection that can be packed into a record. */
export function fitsPacked(
  nameLength: number,
  value: Value,
): value is Packable & { readonly packed: Buffer } {
  return isPacked(value) && headBytes + nameLength + value.dataBytes <= placeBytesMax;
}

/** Whether the place of a record has space for a value of `length` bytes, and no other place would do better. */
export function staysInPlace(head: number, length: number): boolean {
  const others = headBytes + nameLengthOf(head);
  const bytes = others + length;
  return bytes <= placeBytesMax && classFor(bytes) === classFor(others + (head >>> textShift));
}

/** The length of a text that fits into a record; -1 for any other value. */
export function textLengthOf(nameLength: number, value: NewValue): number {
  return isNewText(value) && headBytes + nameLength + value.length <= placeBytesMax ? value.length : -1;
}

/** Whether the value is a string that is no integer and no buffer. */
export function isNewText(value: NewValue): value is ByteString {
  return typeof value === "string" || value instanceof ByteRange;
}

/** What the head of a record has as the length of this name. */
export function nameFieldOf({ length }: ByteString): number {
  return length > nameBytesMax ? isApart : length;
}

/** Where in its block the name of a record with this head begins. */
export function nameFrom(record: number, head: number): number {
  return (
    ((record & placeMask) << 4) + ((head & kindMask) >= integerKind ? headBytes + numberBytes : headBytes)
  );
}
