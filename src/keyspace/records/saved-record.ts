// The record of a key outside its database, as a savepoint keeps it: a copy of its bytes, or the record itself once no row refers to it.

import { classOfForm } from "../../values/collections/packed-collection.ts";
import type { Value } from "../../values/value.ts";
import {
  headBytes,
  integerKind,
  isPackedKind,
  kindMask,
  nameLengthOf,
  numberBytes,
  textKind,
  textShift,
} from "./record-layout.ts";

/** Whether a record with this head has its value in its own bytes. */
export function hasOwnValue(head: number): boolean {
  return (head & kindMask) <= textKind || (head & kindMask) === integerKind;
}

/** The bytes of a record up to the end of its name, and of its value if that is in it. */
export function lengthOfRecord(head: number): number {
  const valueBytes = (head & kindMask) >= integerKind ? numberBytes : head >>> textShift;
  return headBytes + nameLengthOf(head) + valueBytes;
}

/** The head of the record at `from`. */
export function headIn(bytes: Buffer, from: number): number {
  return bytes.readInt32LE(from + 4);
}

/** The name in the record at `from`; empty for one that is kept apart. */
export function nameIn(bytes: Buffer, from: number): string {
  const head = headIn(bytes, from);
  const at = from + headBytes + ((head & kindMask) >= integerKind ? numberBytes : 0);
  return bytes.latin1Slice(at, at + nameLengthOf(head));
}

/** A copy of the value in the record at `from`, for which `hasOwnValue` holds. */
export function valueIn(bytes: Buffer, from: number): Value {
  const head = headIn(bytes, from);
  const kind = head & kindMask;
  if (kind === integerKind) return bytes.readDoubleLE(from + headBytes);
  const at = from + headBytes + nameLengthOf(head);
  const length = head >>> textShift;
  if (!isPackedKind(kind)) return bytes.latin1Slice(at, at + length);
  const packed = Buffer.allocUnsafeSlow(length);
  const value = new (classOfForm(kind))();
  value.load(packed, bytes.copy(packed, 0, at, at + length), kind);
  return value;
}
