// Checkpoints and differences are snapshots in which a key may have a reference in place of its value. A reference has a form like a value:
//
//   form   in a         numbers and texts
//   252    checkpoint   a cold value: its page in the tier, its form + 1 if that page has its tables, data bytes, overhead bytes
//   248    checkpoint   a value with pages that was in memory: its form, and its tables as one text (tier/value-codec.ts)
//   244    difference   unchanged keys, of which this one is the first and has no name: a count of runs; for each the sequences that it
//                       leaves out and those that it has; the checksum of the keys
//   240    any file     a lost value (records/cold-records.ts): the form of its type
//
// A chunk of the kind `keys-end` follows the keys, so that the rest can be copied without decoding it.

import type { PartWriter } from "../../values/collections/collection.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import type { Value } from "../../values/value.ts";
import type { EncodedValue, StoredKey, WrittenKey } from "../key-entry.ts";
import type { ObjectValue } from "../records/key-records.ts";
import type { ColdValue } from "../records/cold-records.ts";
import type { ChunkReader, LongText } from "./snapshot-chunk.ts";

export type Reference =
  | { readonly kind: "cold"; readonly cold: ColdValue }
  | { readonly kind: "tables"; readonly form: number; readonly bytes: Buffer }
  | { readonly kind: "lost"; readonly form: number }
  | { readonly kind: "unchanged"; readonly runs: readonly number[]; readonly checksum: number };

type ShortReference = Exclude<Reference, { readonly kind: "tables" }>;

/** All about a key but its value. */
export type KeyHead = Omit<StoredKey, "value">;

export const lostForm = 240;
const forms = { cold: 252, tables: 248, unchanged: 244, lost: lostForm } as const;
const uint32Max = 0xffff_ffff;
/** Of one reference to unchanged keys. */
export const unchangedKeysMax = 1024;

/** Whether `readReference` reads this form. */
export function isReference(form: number): boolean {
  return form === forms.cold || form === forms.tables || form === forms.unchanged || form === forms.lost;
}

/** Throws a SnapshotFormatError. */
export function readReference(form: number, reader: ChunkReader): Reference {
  if (form === forms.lost) return { kind: "lost", form: reader.integer("form", 0, 0xff) };
  if (form === forms.tables)
    return { kind: "tables", form: reader.integer("form", 0, 0xff), bytes: reader.bytes() };
  if (form === forms.unchanged) {
    const length = 2 * reader.integer("count of runs", 1, unchangedKeysMax);
    const runs = Array.from({ length }, () => reader.integer("length of a run", 0, Number.MAX_SAFE_INTEGER));
    return { kind: "unchanged", runs, checksum: reader.integer("checksum", 0, uint32Max) };
  }
  const stored = reader.integer("page", 1, uint32Max);
  const flagged = reader.integer("form", 0, 0xff);
  const dataBytes = reader.integer("size", 0, uint32Max);
  const overheadBytes = reader.integer("size", 0, uint32Max);
  const hasPages = (flagged & 1) === 1;
  return { kind: "cold", cold: { stored, dataBytes, overheadBytes, stamp: 0, form: flagged & ~1, hasPages } };
}

/** The key as it is written with the tables of its value. */
export function keyWithTables(head: KeyHead, form: number, tables: LongText): WrittenKey {
  return new DetachedKey(head, "", {
    form: forms.tables,
    *write(writer: Parameters<EncodedValue["write"]>[0]) {
      writer.number(form);
      writer.text(tables);
      yield* [];
    },
  });
}

/** The key as it is written with any other reference. */
export function referringKey(head: KeyHead, reference: ShortReference): WrittenKey {
  return new DetachedKey(head, "", {
    form: forms[reference.kind],
    write: (writer: PartWriter) => writeReference(reference, writer),
  });
}

function* writeReference(reference: ShortReference, writer: PartWriter): Generator<void, void, void> {
  if (reference.kind === "cold") {
    const { dataBytes, form, hasPages, overheadBytes, stored } = reference.cold;
    writer.number(stored);
    writer.number(form + Number(hasPages));
    writer.number(dataBytes);
    writer.number(overheadBytes);
  } else if (reference.kind === "lost") writer.number(reference.form);
  else
    for (const number of [reference.runs.length / 2, ...reference.runs, reference.checksum])
      writer.number(number);
  yield* [];
}

/** A key to be written that is in no database, and so stays valid across pauses. */
export class DetachedKey implements WrittenKey {
  readonly key: string;
  readonly expireAtMs: number;
  readonly version: number;
  readonly sequence: number;
  readonly rawEncoded: boolean;
  readonly value: Value;
  readonly encoded: EncodedValue | null;
  readonly #bytes: Buffer | null;

  /** `instead` is written in place of `value`, which is then "": an encoded value, or the bytes of a string. */
  constructor(head: KeyHead, value: Value, instead: EncodedValue | Buffer | null = null) {
    this.key = head.key;
    this.expireAtMs = head.expireAtMs;
    this.version = head.version;
    this.sequence = head.sequence;
    this.rawEncoded = head.rawEncoded;
    this.value = value;
    this.encoded = instead instanceof Uint8Array ? null : instead;
    this.#bytes = instead instanceof Uint8Array ? instead : null;
  }

  get isText(): boolean {
    return typeof this.value === "string" || this.value instanceof StringBuffer;
  }

  get textBuffer(): StringBuffer | null {
    return this.value instanceof StringBuffer ? this.value : null;
  }

  get seenObject(): ObjectValue | null {
    return typeof this.value === "object" ? this.value : null;
  }

  writeName(output: TextOutput): void {
    output.bulk(this.key);
  }

  writeString(output: TextOutput): void {
    if (this.#bytes !== null) output.bulkSlice(this.#bytes, 0, this.#bytes.length);
    else output.bulk(this.textBuffer?.text ?? (this.value as string));
  }
}
