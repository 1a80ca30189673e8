// What the record of a key holds in place of a value that is in the tier: where that is, and what can be asked without reading it.
//
//   0 number in the store: 4   4 data bytes: 4   8 overhead bytes: 4   12 stamp: 4   16 form, plus 1 if it has pages: 1
//
// A *lost* value is a cold one with the number 0: no member had its bytes when an entry needed them. It is replicated state, needs no tier,
// and has a type but no size.

import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import type { Forkable } from "../../values/pages/forkable.ts";
import type { Value } from "../../values/value.ts";
import { type Blocks, placeBits, placeMask } from "./blocks.ts";
import type { KeyRows } from "./key-rows.ts";
import { coldKind, headBytes, kindMask, nameLengthOf } from "./record-layout.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";

const coldValueBytes = 17;

export interface ColdValue {
  /** Its number in the store, of which the record is a user. */
  readonly stored: number;
  /** What is stored there are the value's tables, which name its pages. */
  readonly hasPages: boolean;
  /** As `dataBytesOf` and `overheadBytesOf` the value. */
  readonly dataBytes: number;
  readonly overheadBytes: number;
  /** When it was last in use, by `Tier.stamp`. */
  readonly stamp: number;
  /** As in a snapshot. */
  readonly form: number;
}

/** A lost value of the type that has this form. */
export function lostValue(form: number): ColdValue {
  return { stored: 0, hasPages: false, dataBytes: 0, overheadBytes: 0, stamp: 0, form };
}

/** Whether `lostValue` has made it. */
export function isLost(cold: ColdValue | null | undefined): boolean {
  return cold?.stored === 0;
}

/** What the records of a database ask of the tier. */
export interface ColdValues {
  /** Puts the value back into its record. */
  load(row: number): void;
  /** A copy of the value, which stays cold. */
  copyOf(row: number): Value;
  writeString(row: number, output: TextOutput, isSeenOnly: boolean): void;
  /** The record does not refer to `cold` any more. */
  dropped(cold: ColdValue): void;
  /** The record has another value that is not cold, or the same in another size. */
  rewritten(row: number): void;
  /** The value is large enough to move by pages. */
  attach(value: Forkable): void;
}

/** The part of `KeyRecords` for records of the cold kind. */
export class ColdRecords {
  /** Null until a tier looks at these keys. */
  values: ColdValues | null = null;
  /** The sums of all cold values. */
  dataBytes = 0;
  overheadBytes = 0;
  /** The rows with a lost value. */
  readonly lostRows = new Set<number>();
  readonly #nameOf: (row: number) => string;
  readonly #rows: KeyRows;
  readonly #blocks: Blocks;

  constructor(rows: KeyRows, blocks: Blocks, nameOf: (row: number) => string) {
    this.#nameOf = nameOf;
    this.#rows = rows;
    this.#blocks = blocks;
  }

  get totalBytes(): number {
    return this.dataBytes + this.overheadBytes;
  }

  /** Null unless the key's value is cold. */
  of(row: number): ColdValue | null {
    const record = this.#rows.recordOf(row);
    return (this.#headOf(record) & kindMask) === coldKind ? this.#read(record) : null;
  }

  /** The tier that has the cold value of `row`. Throws CorruptValueError if that is lost. */
  valuesFor(row: number): ColdValues {
    if (this.lostRows.has(row)) throw new CorruptValueError(0).of(this.#nameOf(row));
    return this.values!;
  }

  /** Puts the value back into its record, and returns `row`. */
  loaded(row: number): number {
    this.valuesFor(row).load(row);
    return row;
  }

  /** Changes `ColdValue.stamp`. */
  setStamp(row: number, stamp: number): void {
    const record = this.#rows.recordOf(row);
    this.#blocks.bytes[record >>> placeBits]!.writeUInt32LE(stamp, this.#valueFrom(record) + 12);
  }

  /** Gives `row` a new record, without its name. `head` is that of its old one. */
  add(row: number, head: number, cold: ColdValue): number {
    const record = this.#blocks.allocate(headBytes + nameLengthOf(head) + coldValueBytes);
    const words = this.#blocks.words[record >>> placeBits]!;
    words[(record & placeMask) << 2] = row;
    words[((record & placeMask) << 2) + 1] = (head & 0xffff & ~kindMask) | coldKind;
    const bytes = this.#blocks.bytes[record >>> placeBits]!;
    const at = this.#valueFrom(record);
    bytes.writeUInt32LE(cold.stored, at);
    bytes.writeUInt32LE(cold.dataBytes, at + 4);
    bytes.writeUInt32LE(cold.overheadBytes, at + 8);
    bytes.writeUInt32LE(cold.stamp, at + 12);
    bytes[at + 16] = cold.form + Number(cold.hasPages);
    this.dataBytes += cold.dataBytes;
    this.overheadBytes += cold.overheadBytes;
    if (isLost(cold)) this.lostRows.add(row);
    this.#rows.setRecord(row, record);
    return record;
  }

  /** The record is about to be freed. */
  drop(row: number, record: number): void {
    const cold = this.#read(record);
    this.dataBytes -= cold.dataBytes;
    this.overheadBytes -= cold.overheadBytes;
    if (isLost(cold)) this.lostRows.delete(row);
    else this.values!.dropped(cold);
  }

  #read(record: number): ColdValue {
    const bytes = this.#blocks.bytes[record >>> placeBits]!;
    const at = this.#valueFrom(record);
    return {
      stored: bytes.readUInt32LE(at),
      dataBytes: bytes.readUInt32LE(at + 4),
      overheadBytes: bytes.readUInt32LE(at + 8),
      stamp: bytes.readUInt32LE(at + 12),
      form: bytes[at + 16]! & ~1,
      hasPages: (bytes[at + 16]! & 1) === 1,
    };
  }

  #headOf(record: number): number {
    return this.#blocks.words[record >>> placeBits]![((record & placeMask) << 2) + 1]!;
  }

  #valueFrom(record: number): number {
    return ((record & placeMask) << 4) + headBytes + nameLengthOf(this.#headOf(record));
  }
}
