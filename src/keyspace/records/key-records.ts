// The names and values of a database's keys, side by side in blocks:
//
//   0 row: 4   4 kind: 4 bits, raw: 1, length of the name: 11, of the text: 16   8 name, text
//   0 row: 4   4 as above                                                        8 number: 8   16 name
//
// A small collection is stored packed, as bytes, while it is not in use. Reading it unpacks it into an object, which stays the same until the
// database packs it again. That happens between commands, oldest first.
//
// A text that is too long for a block is packed too, in `packed-texts.ts`, by the command that stores it. GET reads it there. A command that needs
// it as a string unpacks it for good, so that GETRANGE or RENAME copy it at most once for each time it was stored.
//
// An integer is a double. The first half of it may be the number of an object or of a long text. A long name is kept apart as well,
// and its length given as 2047. Kind 0 marks a free place. The record at reference 0 belongs to nobody.

import { LargeMap } from "../../base/large-map.ts";
import { ValueBytes, valueBytesMax } from "../../base/value-bytes.ts";
import { Blocks, placeBits, placeMask, type Residents } from "./blocks.ts";
import {
  unpacked,
  packedSizeOf,
  packedBytesOf,
  packedFormOf,
  packedForms,
  typeOfPackedForm,
} from "../../values/collections/packed-collection.ts";
import { integerBytes, keyBytes } from "../../values/collections/data-size.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { KeyRows } from "./key-rows.ts";
import { leaveValue } from "../left-behind.ts";
import { PackedTexts } from "./packed-texts.ts";
import { Objects } from "./objects.ts";
import { RowQueue } from "./row-queue.ts";
import { classFor, placeBytesMax } from "./size-classes.ts";
import {
  lengthOf,
  type StoredString,
  StringBuffer,
  type StringValue,
} from "../../values/string/string-value.ts";
import {
  dataBytesOf,
  type NewValue,
  overheadBytesOf,
  type Value,
  type ValueType,
  valueType,
} from "../../values/value.ts";

/** A value that is no text or number. */
export type ObjectValue = Exclude<Value, string | number>;

/** Kinds up to `packedKinds` are packed collections, by their form. */
const packedKinds = packedForms.length;
const textKind = packedKinds + 1;
const integerKind = packedKinds + 2;
const objectKind = packedKinds + 3;
const longTextKind = packedKinds + 4;
const kindMask = 15;
const rawFlag = 16;
const nameShift = 5;
const nameMask = 0x7ff;
const textShift = 16;

/** So many small collections are kept as objects: work that always uses the same is as quick as if there were no others. */
const unpackedMax = 130_000;

const headBytes = 8;
const numberBytes = 8;
/** A longer name is kept apart. */
const nameBytesMax = 1024;
/** A shorter text fits into a block with any name. */
const longTextBytesMin = placeBytesMax - headBytes - nameBytesMax;
/** Stands for the length of such a name. */
const isApart = nameMask;
/** Shorter texts are written char by char, longer ones by the runtime's own function. */
const loopCharsMax = 16;

export class KeyRecords {
  readonly rows = new KeyRows();
  readonly #blocks = new Blocks();
  readonly #objects = new Objects<Value>(dataBytesOf, overheadBytesOf);
  readonly #packedTexts = new PackedTexts();
  /** By row. */
  readonly #longNames = new LargeMap<number, string>();
  /** Rows of collections that can perhaps be packed. */
  readonly #unpacked = new RowQueue(unpackedMax);
  /** The part of `dataBytes` that is in the records. */
  #recordBytes = 0;

  /** The sum of {@link dataBytesOf} all keys. Not to be read while a command is changing a value. */
  get dataBytes(): number {
    return this.#recordBytes + this.#objects.dataBytes + this.#packedTexts.totalBytes;
  }

  /** The same for {@link overheadBytesOf}. */
  get overheadBytes(): number {
    return this.#objects.overheadBytes;
  }

  /** What names and values take, but for objects. */
  get totalBytes(): number {
    return this.#blocks.totalBytes + this.#packedTexts.totalBytes;
  }

  /** More of them are objects than shall be. */
  get hasManyUnpacked(): boolean {
    return this.#unpacked.isLong;
  }

  /** See `Blocks.isScarce`; of names, values and rows. */
  get isScarce(): boolean {
    return this.#blocks.isScarce || this.rows.isScarce;
  }

  /** See `Blocks.isFull`. */
  get isFull(): boolean {
    return this.#blocks.isFull || this.rows.isFull;
  }

  /** How many collections are objects that can perhaps be packed. */
  get unpackedCount(): number {
    return this.#unpacked.length;
  }

  /** Gives a row without one its record. `mayPack`: nobody uses the value any more. */
  create(row: number, name: string, value: NewValue, mayPack = false): void {
    const isLong = name.length > nameBytesMax;
    if (isLong) this.#longNames.set(row, name);
    this.#recordBytes += keyBytes + name.length;
    const record = this.#write(row, isLong ? isApart : name.length, value, mayPack);
    if (!isLong) writeText(this.#blocks.bytes[record >>> placeBits]!, this.#nameFrom(record), name);
  }

  /** Gives the key another value, which is not raw. */
  replace(row: number, value: NewValue): void {
    const record = this.rows.recordOf(row);
    const words = this.#blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    const head = words[at + 1]!;
    const kind = head & kindMask;
    if (typeof value === "number" && kind === integerKind) {
      this.#blocks.doubles[record >>> placeBits]![(at >> 1) + 1] = value;
      words[at + 1] = head & ~rawFlag;
    } else if (kind === textKind && isNewText(value) && staysInPlace(head, value)) {
      const from = (at << 2) + headBytes + nameLengthOf(head);
      writeText(this.#blocks.bytes[record >>> placeBits]!, from, value);
      this.#recordBytes += value.length - (head >>> textShift);
      words[at + 1] = (head & 0xffff & ~rawFlag) | (value.length << textShift);
    } else this.#rewrite(row, value);
  }

  /** As {@link replace} followed by {@link packText}. */
  replacePacked(row: number, value: StoredString | ValueBytes): void {
    if (typeof value === "number" || value.length < longTextBytesMin) return this.replace(row, value);
    const record = this.rows.recordOf(row);
    const isLongText = (this.#headOf(record) & kindMask) === longTextKind;
    if (isLongText && this.#packedTexts.overwrite(this.#objectPlaceOf(record), value))
      return this.setRaw(row, false);
    this.replace(row, value);
    this.packText(row);
  }

  /** Moves the value out of the JavaScript heap if it is a long string. O(n). */
  packText(row: number): void {
    const record = this.rows.recordOf(row);
    if ((this.#headOf(record) & kindMask) !== objectKind) return;
    const place = this.#objectPlaceOf(record);
    const value = this.#objects.get(place);
    if (typeof value !== "string" || value.length > valueBytesMax) return;
    this.#objects.delete(place);
    this.#point(record, longTextKind, this.#packedTexts.add(value));
  }

  /** Frees the record of a key that is gone. */
  delete(row: number): void {
    const record = this.rows.recordOf(row);
    const head = this.#headOf(record);
    this.#recordBytes -= this.#bytesInRecord(row, head);
    this.#dropValue(record, head & kindMask);
    if (((head >>> nameShift) & nameMask) === isApart) this.#longNames.delete(row);
    this.#blocks.free(record);
  }

  /** Compares four chars at a time: half as fast one by one. */
  isNamed(row: number, name: string): boolean {
    const record = this.rows.recordOf(row);
    const at = (record & placeMask) << 2;
    const words = this.#blocks.words[record >>> placeBits]!;
    const head = words[at + 1]!;
    const { length } = name;
    if (((head >>> nameShift) & nameMask) !== length || length === isApart)
      return length > nameBytesMax && this.#longNames.get(row) === name;
    let word = at + ((head & kindMask) < integerKind ? headBytes / 4 : (headBytes + numberBytes) / 4);
    let index = 0;
    for (; index + 4 <= length; index += 4) if (words[word++] !== fourChars(name, index)) return false;
    for (let shift = 0; index < length; index++, shift += 8)
      if (((words[word]! >>> shift) & 0xff) !== name.charCodeAt(index)) return false;
    return true;
  }

  nameOf(row: number): string {
    const record = this.rows.recordOf(row);
    const length = (this.#headOf(record) >>> nameShift) & nameMask;
    if (length === isApart) return this.#longNames.get(row)!;
    const from = this.#nameFrom(record);
    return this.#blocks.bytes[record >>> placeBits]!.latin1Slice(from, from + length);
  }

  /** The value: a string anew each time, a collection the same as long as commands use it. */
  valueOf(row: number): Value {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (kind === objectKind) return this.#objects.use(this.#objectPlaceOf(record));
    if (kind === textKind) return this.#textOf(record);
    if (kind === integerKind)
      return this.#blocks.doubles[record >>> placeBits]![((record & placeMask) << 1) + 1]!;
    if (kind === longTextKind) return this.#unpackText(record);
    // The key may be gone.
    return kind === 0 ? "" : this.#unpack(row, record, kind);
  }

  /** As {@link valueOf}, to be looked at and not to be changed: what is packed stays packed. */
  seenValueOf(row: number): Value {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (kind === objectKind) return this.#objects.get(this.#objectPlaceOf(record));
    if (kind === longTextKind) return this.#packedTexts.textOf(this.#objectPlaceOf(record));
    return kind > 0 && kind <= packedKinds ? unpacked(kind, this.#packOf(record)) : this.valueOf(row);
  }

  /** The value if it is a packed long text, valid until the key changes; null for any other. */
  longTextOf(row: number): ValueBytes | null {
    const record = this.rows.recordOf(row);
    if ((this.#headOf(record) & kindMask) !== longTextKind) return null;
    return this.#packedTexts.bytesOf(this.#objectPlaceOf(record));
  }

  /** The value if it is an object, to be used and changed; null for any other. */
  objectOf(row: number): ObjectValue | null {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (kind > 0 && kind <= packedKinds) return this.#unpack(row, record, kind);
    return kind === objectKind ? this.#objectAt(record) : null;
  }

  /** The value if it is an object now; null for any other, and for a packed collection. */
  heldObjectOf(row: number): ObjectValue | null {
    const record = this.rows.recordOf(row);
    return (this.#headOf(record) & kindMask) === objectKind ? this.#objectAt(record) : null;
  }

  typeOf(row: number): ValueType {
    const kind = this.#headOf(this.rows.recordOf(row)) & kindMask;
    if (kind <= packedKinds) return typeOfPackedForm(kind);
    const object = this.heldObjectOf(row);
    return object === null ? "string" : valueType(object);
  }

  /** Whether the value is a string, and no integer. */
  isText(row: number): boolean {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (kind !== objectKind) return kind === textKind || kind === longTextKind;
    const value = this.#objects.get(this.#objectPlaceOf(record));
    return typeof value === "string" || value instanceof StringBuffer;
  }

  writeName(row: number, output: TextOutput): void {
    const record = this.rows.recordOf(row);
    const length = (this.#headOf(record) >>> nameShift) & nameMask;
    if (length === isApart) return output.bulk(this.nameOf(row));
    const from = this.#nameFrom(record);
    output.bulkSlice(this.#blocks.bytes[record >>> placeBits]!, from, from + length);
  }

  /** Writes the bytes of a string, without making one of them where they are packed or in a block. */
  writeString(row: number, output: TextOutput): void {
    const record = this.rows.recordOf(row);
    const at = (record & placeMask) << 2;
    const head = this.#blocks.words[record >>> placeBits]![at + 1]!;
    if ((head & kindMask) === longTextKind)
      return this.#packedTexts.write(this.#objectPlaceOf(record), output);
    if ((head & kindMask) !== textKind) return output.bulk(textOf(this.valueOf(row)));
    const from = (at << 2) + headBytes + nameLengthOf(head);
    output.bulkSlice(this.#blocks.bytes[record >>> placeBits]!, from, from + (head >>> textShift));
  }

  /** How many bytes a string has. */
  stringLengthOf(row: number): number {
    const record = this.rows.recordOf(row);
    const head = this.#headOf(record);
    if ((head & kindMask) === longTextKind) return this.#packedTexts.lengthOf(this.#objectPlaceOf(record));
    return (head & kindMask) === textKind ? head >>> textShift : lengthOf(this.valueOf(row) as StringValue);
  }

  isRaw(row: number): boolean {
    return (this.#headOf(this.rows.recordOf(row)) & rawFlag) !== 0;
  }

  setRaw(row: number, isRaw: boolean): void {
    const record = this.rows.recordOf(row);
    const words = this.#blocks.words[record >>> placeBits]!;
    const at = ((record & placeMask) << 2) + 1;
    words[at] = isRaw ? words[at]! | rawFlag : words[at]! & ~rawFlag;
  }

  /** The key's share of `Keyspace.dataBytes`, without its expiry time. */
  dataBytesOf(row: number): number {
    const record = this.rows.recordOf(row);
    const head = this.#headOf(record);
    const bytes = this.#bytesInRecord(row, head);
    if ((head & kindMask) === longTextKind) return bytes + this.stringLengthOf(row);
    if ((head & kindMask) !== objectKind) return bytes;
    return bytes + dataBytesOf(this.#objects.get(this.#objectPlaceOf(record)));
  }

  overheadBytesOf(row: number): number {
    const record = this.rows.recordOf(row);
    if ((this.#headOf(record) & kindMask) !== objectKind) return 0;
    return overheadBytesOf(this.#objects.get(this.#objectPlaceOf(record)));
  }

  /** Measures the objects that were used since `dataBytes` was last read, so that no single read has many to measure. */
  measure(): void {
    this.#objects.measure();
  }

  /** A word from each of the record's first three cache lines: whoever has read them finds all of a small one in the processor's cache. */
  touch(row: number): number {
    const record = this.rows.recordOf(row);
    const words = this.#blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    const last = words.length - 1;
    return words[at + 1]! | words[Math.min(at + 17, last)]! | words[Math.min(at + 33, last)]!;
  }

  /** Packs up to `countMax` collections, those that have been in use the longest. */
  pack(countMax: number): void {
    for (let left = Math.min(countMax, this.#unpacked.length); left > 0; left--) {
      const row = this.#unpacked.shift();
      const object = this.heldObjectOf(row);
      // It may be another key's by now, and in the queue once more.
      if (object === null) continue;
      const nameLength = nameLengthOf(this.#headOf(this.rows.recordOf(row)));
      if (packedRecordBytesOf(nameLength, object) > 0) this.#rewrite(row, object, true);
    }
  }

  /** Goes on with giving back what is no longer needed: see `Blocks.defragment`. */
  defragment(countMax: number): boolean {
    return this.#blocks.defragment(countMax, this.#residents);
  }

  /** See `Blocks.discard`. */
  discard(countMax: number): boolean {
    this.#unpacked.clear();
    return this.#blocks.discard(countMax) || this.#objects.discard(leaveValue) || this.#packedTexts.discard();
  }

  /** A row has another number. */
  rowMoved(from: number, to: number): void {
    const record = this.rows.recordOf(to);
    this.#blocks.words[record >>> placeBits]![(record & placeMask) << 2] = to;
    const longName = this.#longNames.get(from);
    if (longName !== undefined) {
      this.#longNames.delete(from);
      this.#longNames.set(to, longName);
    }
    if ((this.#headOf(record) & kindMask) === objectKind) this.#unpacked.push(to);
  }

  readonly #residents: Residents = {
    isUsed: (record) => (this.#headOf(record) & kindMask) !== 0,
    move: (record) => {
      const row = this.#blocks.words[record >>> placeBits]![(record & placeMask) << 2]!;
      this.rows.setRecord(row, this.#blocks.move(record));
    },
  };

  /** Writes a record for `row`, in a new place and without its name. */
  #write(row: number, nameLength: number, value: NewValue, mayPack = false): number {
    const named = nameLength === isApart ? 0 : nameLength;
    const packed = mayPack && !isNewText(value) && packedRecordBytesOf(named, value) > 0 ? value : null;
    const pack = packed === null ? null : packedBytesOf(packed);
    const textLength = packed === null ? textLengthOf(named, value) : packedSizeOf(packed);
    const record = this.#blocks.allocate(headBytes + named + (textLength < 0 ? numberBytes : textLength));
    const words = this.#blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    const name = nameLength << nameShift;
    words[at] = row;
    if (textLength >= 0) {
      words[at + 1] = (packed === null ? textKind : packedFormOf(packed)) | name | (textLength << textShift);
      const bytes = this.#blocks.bytes[record >>> placeBits]!;
      const from = (at << 2) + headBytes + named;
      if (pack !== null) pack.copy(bytes, from, 0, textLength);
      else writeText(bytes, from, value as string | ValueBytes);
    } else if (value instanceof ValueBytes) {
      words[at + 1] = longTextKind | name;
      words[at + 2] = this.#packedTexts.add(value);
    } else {
      words[at + 1] = (typeof value === "number" ? integerKind : objectKind) | name;
      if (typeof value === "number") this.#blocks.doubles[record >>> placeBits]![(at >> 1) + 1] = value;
      else words[at + 2] = this.#objects.add(value);
      if (typeof value === "object" && !(value instanceof StringBuffer)) this.#unpacked.push(row);
    }
    this.#recordBytes += valueBytesIn(words[at + 1]!);
    this.rows.setRecord(row, record);
    return record;
  }

  /** Writes the record of a row anew, with another value or the same in another form. */
  #rewrite(row: number, value: NewValue, mayPack = false): void {
    const old = this.rows.recordOf(row);
    const head = this.#headOf(old);
    this.#recordBytes -= valueBytesIn(head);
    this.#dropValue(old, head & kindMask);
    const record = this.#write(row, (head >>> nameShift) & nameMask, value, mayPack);
    const from = this.#nameFrom(old);
    this.#blocks.bytes[old >>> placeBits]!.copy(
      this.#blocks.bytes[record >>> placeBits]!,
      this.#nameFrom(record),
      from,
      from + nameLengthOf(head),
    );
    this.#blocks.free(old);
  }

  /** Frees what a record of this kind keeps outside of its block. */
  #dropValue(record: number, kind: number): void {
    if (kind === objectKind) leaveValue(this.#objects.delete(this.#objectPlaceOf(record)));
    else if (kind === longTextKind) this.#packedTexts.delete(this.#objectPlaceOf(record));
  }

  #unpackText(record: number): string {
    const place = this.#objectPlaceOf(record);
    const text = this.#packedTexts.textOf(place);
    this.#packedTexts.delete(place);
    this.#point(record, objectKind, this.#objects.add(text));
    return text;
  }

  /** Changes a record from an object to a long text, or back. */
  #point(record: number, kind: number, place: number): void {
    const words = this.#blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    words[at + 1] = (words[at + 1]! & ~kindMask) | kind;
    words[at + 2] = place;
  }

  /** What a key adds to `#recordBytes`. */
  #bytesInRecord(row: number, head: number): number {
    const length = (head >>> nameShift) & nameMask;
    return keyBytes + (length === isApart ? this.#longNames.get(row)!.length : length) + valueBytesIn(head);
  }

  #headOf(record: number): number {
    return this.#blocks.words[record >>> placeBits]![((record & placeMask) << 2) + 1]!;
  }

  #objectPlaceOf(record: number): number {
    return this.#blocks.words[record >>> placeBits]![((record & placeMask) << 2) + 2]!;
  }

  #objectAt(record: number): ObjectValue | null {
    const value = this.#objects.use(this.#objectPlaceOf(record));
    return typeof value === "object" ? value : null;
  }

  #unpack(row: number, record: number, kind: number): ObjectValue {
    const value = unpacked(kind, this.#packOf(record));
    this.#rewrite(row, value);
    return value;
  }

  /** Where in its block the name of a record begins. */
  #nameFrom(record: number): number {
    const hasNumber = (this.#headOf(record) & kindMask) >= integerKind;
    return ((record & placeMask) << 4) + (hasNumber ? headBytes + numberBytes : headBytes);
  }

  #textOf(record: number): string {
    const head = this.#headOf(record);
    const from = ((record & placeMask) << 4) + headBytes + nameLengthOf(head);
    return this.#blocks.bytes[record >>> placeBits]!.latin1Slice(from, from + (head >>> textShift));
  }

  /** The bytes of a packed collection, in a buffer of its own. */
  #packOf(record: number): Buffer {
    const head = this.#headOf(record);
    const from = ((record & placeMask) << 4) + headBytes + nameLengthOf(head);
    const pack = Buffer.allocUnsafeSlow(head >>> textShift);
    this.#blocks.bytes[record >>> placeBits]!.copy(pack, 0, from, from + pack.length);
    return pack;
  }
}

function fourChars(text: string, at: number): number {
  return (
    text.charCodeAt(at) |
    (text.charCodeAt(at + 1) << 8) |
    (text.charCodeAt(at + 2) << 16) |
    (text.charCodeAt(at + 3) << 24)
  );
}

/** How many bytes of the name lie in the record. */
function nameLengthOf(head: number): number {
  const length = (head >>> nameShift) & nameMask;
  return length === isApart ? 0 : length;
}

/** `dataBytesOf` a value that is in its record; 0 for an object. */
function valueBytesIn(head: number): number {
  return (head & kindMask) === integerKind ? integerBytes : head >>> textShift;
}

/** The size of a record with the packed value; 0 if it cannot be packed. */
function packedRecordBytesOf(nameLength: number, value: Value): number {
  if (typeof value !== "object" || packedFormOf(value) === 0) return 0;
  const bytes = headBytes + nameLength + packedSizeOf(value);
  return bytes > placeBytesMax ? 0 : bytes;
}

/** Whether the place of a record with a text has room for another text, and no other place would do better. */
function staysInPlace(head: number, text: string | ValueBytes): boolean {
  const others = headBytes + nameLengthOf(head);
  const bytes = others + text.length;
  return bytes <= placeBytesMax && classFor(bytes) === classFor(others + (head >>> textShift));
}

/** How long a text is that has room in a record; -1 for any other value. */
function textLengthOf(nameLength: number, value: NewValue): number {
  return isNewText(value) && headBytes + nameLength + value.length <= placeBytesMax ? value.length : -1;
}

function isNewText(value: NewValue): value is string | ValueBytes {
  return typeof value === "string" || value instanceof ValueBytes;
}

function textOf(value: Value): string {
  return value instanceof StringBuffer ? value.text : String(value);
}

function writeText(bytes: Buffer, offset: number, text: string | ValueBytes): void {
  if (typeof text !== "string") return text.copyTo(bytes, offset);
  const { length } = text;
  if (length > loopCharsMax) bytes.latin1Write(text, offset, length);
  else for (let at = 0; at < length; at++) bytes[offset + at] = text.charCodeAt(at);
}
