// Small collections as mere bytes: a listpack, or a row of integers. An object takes hundreds of bytes, and the garbage collector
// looks at each, so between commands the keyspace stores only the bytes (keyspace/records/open-collections.ts).

import { HashValue } from "../hash/hash-value.ts";
import { ListValue } from "../list/list-value.ts";
import { SetValue } from "../set/set-value.ts";
import { SortedSetValue } from "../sorted-set/sorted-set-value.ts";
import type { Value } from "../value.ts";
import type { CollectionType } from "../table.ts";
import type { Collection, PackedForm } from "./collection.ts";

/** A type whose small values can be packed. */
export interface Packable extends Collection {
  readonly packedForm: PackedForm;
  /** A buffer whose first `dataBytes` bytes are the whole value, not to be changed; null when the value is more than that. */
  readonly packed: Buffer | null;
  /** Becomes the value packed in the first `length` bytes of `bytes`, or an empty one if that is 0. It changes `bytes` from then on. */
  load(bytes: Buffer, length: number, form: PackedForm): void;
  /** Copies what it has in `bytes`, which it has loaded, and uses that buffer no more. */
  unload(bytes: Buffer): void;
}

export type PackableClass<Type extends Packable = Packable> = new () => Type;

/** By `PackedForm`. */
const forms: readonly { readonly type: CollectionType; readonly of: PackableClass }[] = [
  { type: "set", of: SetValue },
  { type: "list", of: ListValue },
  { type: "set", of: SetValue },
  { type: "set", of: SetValue },
  { type: "hash", of: HashValue },
  { type: "zset", of: SortedSetValue },
];

export const packedFormMax = forms.length - 1;

/** The class whose `load` takes that form. */
export function classOfForm(form: PackedForm): PackableClass {
  return forms[form]!.of;
}

/** As TYPE names it. */
export function typeOfPackedForm(form: PackedForm): CollectionType {
  return forms[form]!.type;
}

/** Whether `value` can be packed as it is now. */
export function isPacked(value: Value): value is Packable & { readonly packed: Buffer } {
  return typeof value === "object" && (value as Partial<Packable>).packed != null;
}
