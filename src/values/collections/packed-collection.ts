// Small collections as mere bytes. Objects in use take hundreds of bytes, and the garbage collector looks at each of them: the many that
// nobody uses are packed as the listpack that they are inside, and sets of integers as a row of those.

import { assert } from "../../base/assert.ts";
import type { Value } from "../value.ts";
import type { Collection } from "./collection.ts";
import { HashValue } from "../hash/hash-value.ts";
import { integerRow, integerRowBytes, integersIn } from "../set/integer-row.ts";
import { ListValue } from "../list/list-value.ts";
import { bytesOfPack, type Listpack } from "./listpack.ts";
import { SetValue } from "../set/set-value.ts";
import { SortedSetValue } from "../sorted-set/sorted-set-value.ts";
import type { CollectionType } from "../table.ts";

/** By number, from 1 on. */
export const packedForms = ["list", "set", "integers", "hash", "zset"] as const;

/** The form in which a value can be packed, as a number; 0 when it cannot, as it is more than one piece of bytes. */
export function packedFormOf(value: Value): number {
  if (value instanceof SetValue && value.integers !== null) return 3;
  if (packOf(value) === null) return 0;
  if (value instanceof HashValue) return 4;
  if (value instanceof ListValue) return 1;
  return value instanceof SortedSetValue ? 5 : 2;
}

/** The bytes of a collection that can be packed, not to be changed; behind the first {@link packedSizeOf} there may be others. */
export function packedBytesOf(value: Value): Buffer {
  if (value instanceof SetValue && value.integers !== null) return integerRow(value.integers);
  const pack = packOf(value);
  assert(pack !== null, "a collection that can be packed");
  return pack;
}

/** How many bytes a collection has when it is packed. */
export function packedSizeOf(value: Value): number {
  if (value instanceof SetValue && value.integers !== null) return integerRowBytes(value.integers);
  return bytesOfPack(packedBytesOf(value));
}

/** Unpacks `bytes` of a form into a collection, which keeps them. */
export function unpacked(form: number, bytes: Buffer): Collection {
  switch (packedForms[form - 1]) {
    case "list":
      return ListValue.of(bytes);
    case "set":
      return SetValue.of(bytes);
    case "integers":
      return SetValue.ofIntegers(integersIn(bytes));
    case "hash":
      return new HashValue(bytes);
    case "zset":
      return new SortedSetValue(bytes);
    default:
      throw new Error("a form of packed collections");
  }
}

/** The type of a packed form, as TYPE names it. */
export function typeOfPackedForm(form: number): CollectionType {
  const name = packedForms[form - 1] ?? "set";
  return name === "integers" ? "set" : name;
}

function packOf(value: Value): Listpack | null {
  const mayBeOne =
    value instanceof HashValue ||
    value instanceof ListValue ||
    value instanceof SortedSetValue ||
    value instanceof SetValue;
  return mayBeOne ? value.pack : null;
}
