// The names and values of a database's keys, side by side in blocks. record-layout.ts describes a record.
//
// A small collection is stored packed, as bytes. It is an object only while a command uses it (open-collections.ts).
//
// A text that is too long for a block is packed too, in `packed-texts.ts`, by the command that stores it. GET reads it there. A command that needs
// it as a string unpacks it for good, so that GETRANGE or RENAME copy it at most once for each time it was stored.

import { asString, ByteRange, type ByteString, commonBytes, writeBytes } from "../../base/byte-range.ts";
import { LargeMap } from "../../base/large-map.ts";
import { Blocks, placeBits, placeMask, type Residents } from "./blocks.ts";
import { classOfForm, type Packable, typeOfPackedForm } from "../../values/collections/packed-collection.ts";
import { keyBytes } from "../../values/collections/data-size.ts";
import { type TextOutput, writeDigits } from "../../values/collections/listpack-entry.ts";
import { KeyRows } from "./key-rows.ts";
import { PackedTexts } from "./packed-texts.ts";
import type { Objects } from "./objects.ts";
import { ValueObjects } from "./value-objects.ts";
import type { CollectionStore, OpenCollections } from "./open-collections.ts";
import { ColdRecords, type ColdValue, type ColdValues } from "./cold-records.ts";
import { typeOfForm } from "../../values/table.ts";
import {
  coldKind,
  fitsPacked,
  headBytes,
  integerKind,
  isApart,
  isNewText,
  isPackedKind,
  kindMask,
  longTextBytesMin,
  longTextKind,
  nameBytesMax,
  nameFieldOf,
  nameFrom,
  nameLengthOf,
  nameMask,
  nameShift,
  numberBytes,
  objectKind,
  packedKinds,
  rawFlag,
  staysInPlace,
  textKind,
  textLengthOf,
  textShift,
  valueBytesIn,
} from "./record-layout.ts";
import { copyOfPacked, copyPackedBytes, textIn } from "./record-contents.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import {
  copiedBytesMax,
  lengthOf,
  type StoredString,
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

export class KeyRecords implements CollectionStore {
  readonly rows = new KeyRows();
  readonly blocks = new Blocks();
  readonly cold = new ColdRecords(this.rows, this.blocks, (row) => this.nameOf(row));
  /** The row whose object was asked for last; 0 if it is gone. An error of one of its pages does not know the key. */
  lastUsedRow = 0;
  /** The row that is deleted next, if a savepoint keeps its record and frees that later; otherwise 0. */
  keptRow = 0;
  readonly #values: ValueObjects;
  readonly #objects: Objects<Value>;
  readonly packedTexts = new PackedTexts();
  /** By row. */
  readonly #longNames = new LargeMap<number, string>();
  /** Rows of collections that can perhaps be packed. */
  #unpacked: number[] = [];
  readonly #open: OpenCollections;
  /** The part of `dataBytes` that is in the records, and the part of that which counts for the keys themselves. */
  #recordBytes = 0;
  #keyBytes = 0;

  constructor(open: OpenCollections) {
    this.#open = open;
    this.#values = new ValueObjects(open);
    this.#objects = this.#values.all;
  }

  /** The sum of {@link dataBytesOf} all keys. Not to be read while a command is changing a value. */
  get dataBytes(): number {
    return (
      this.#recordBytes +
      this.#open.grownBytesOf(this) +
      this.#objects.dataBytes +
      this.packedTexts.totalBytes +
      this.cold.dataBytes
    );
  }

  /** The same for {@link overheadBytesOf}. */
  get overheadBytes(): number {
    return this.#objects.overheadBytes + this.cold.overheadBytes;
  }

  /** The part of `dataBytes` that is in the pages of large values, cold or not. */
  get pagedBytes(): number {
    return this.#objects.pagedBytes;
  }

  /** The part of `dataBytes` that counts for the keys themselves. */
  get keyBytes(): number {
    return this.#keyBytes;
  }

  /** What the values in memory take of a tier's budget, without their pages. */
  get hotBytes(): number {
    return this.dataBytes + this.#values.hotCorrectionBytes - this.#keyBytes - this.cold.dataBytes;
  }

  /** What names and values take, but for objects. */
  get totalBytes(): number {
    return this.blocks.totalBytes + this.packedTexts.totalBytes;
  }

  /** See `Blocks.isScarce`; of names, values and rows. */
  get isScarce(): boolean {
    return this.blocks.isScarce || this.rows.isScarce;
  }

  /** See `Blocks.isFull`. */
  get isFull(): boolean {
    return this.blocks.isFull || this.rows.isFull;
  }

  /** Creates the record of a new row. `mayPack`: the caller does not use the value afterwards. */
  create(row: number, name: ByteString, value: NewValue, mayPack = false): void {
    this.#addName(row, name, this.#write(row, nameFieldOf(name), value, mayPack));
  }

  /** As `create`, with a value that is in the tier. */
  createCold(row: number, name: ByteString, cold: ColdValue): void {
    this.#addName(row, name, this.cold.add(row, nameFieldOf(name) << nameShift, cold));
  }

  #addName(row: number, name: ByteString, record: number): void {
    this.#recordBytes += keyBytes + name.length;
    this.#keyBytes += keyBytes + name.length;
    if (name.length > nameBytesMax) this.#longNames.set(row, asString(name));
    else writeBytes(this.blocks.bytes[record >>> placeBits]!, nameFrom(record, this.#headOf(record)), name);
  }

  /** Gives the key another value, which is not raw. */
  replace(row: number, value: NewValue): void {
    const record = this.rows.recordOf(row);
    const words = this.blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    const head = words[at + 1]!;
    const kind = head & kindMask;
    if (typeof value === "number" && kind === integerKind) {
      this.blocks.doubles[record >>> placeBits]![(at >> 1) + 1] = value;
      words[at + 1] = head & ~rawFlag;
    } else if (kind === textKind && isNewText(value) && staysInPlace(head, value.length)) {
      const from = (at << 2) + headBytes + nameLengthOf(head);
      writeBytes(this.blocks.bytes[record >>> placeBits]!, from, value);
      this.#recordBytes += value.length - (head >>> textShift);
      words[at + 1] = (head & 0xffff & ~rawFlag) | (value.length << textShift);
    } else this.#rewrite(row, value);
  }

  /** As {@link replace} followed by {@link packText}. */
  replacePacked(row: number, value: StoredString | ByteRange): void {
    if (typeof value === "number" || value.length < longTextBytesMin) return this.replace(row, value);
    const record = this.rows.recordOf(row);
    const isLongText = (this.#headOf(record) & kindMask) === longTextKind;
    if (isLongText && this.packedTexts.overwrite(this.#objectPlaceOf(record), value))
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
    if (typeof value !== "string" || value.length > copiedBytesMax) return;
    this.#objects.delete(place);
    this.#point(record, longTextKind, this.packedTexts.add(value));
  }

  /** Frees the record of a key that is gone. */
  delete(row: number): void {
    const record = this.rows.recordOf(row);
    const head = this.#headOf(record);
    const bytes = this.#bytesInRecord(row, head);
    if (this.lastUsedRow === row) this.lastUsedRow = 0;
    this.#recordBytes -= bytes;
    this.#keyBytes -= bytes - valueBytesIn(head);
    this.#dropValue(row, record, head & kindMask);
    if (((head >>> nameShift) & nameMask) === isApart) this.#longNames.delete(row);
    if (row !== this.keptRow) this.blocks.free(record);
    this.keptRow = 0;
  }

  isNamed(row: number, name: ByteString): boolean {
    const record = this.rows.recordOf(row);
    const { length } = name;
    if (((this.#headOf(record) >>> nameShift) & nameMask) !== length || length === isApart)
      return length > nameBytesMax && this.#longNames.get(row) === asString(name);
    return (
      commonBytes(this.blocks.bytes[record >>> placeBits]!, nameFrom(record, this.#headOf(record)), name) ===
      length
    );
  }

  nameOf(row: number): string {
    const record = this.rows.recordOf(row);
    const length = (this.#headOf(record) >>> nameShift) & nameMask;
    if (length === isApart) return this.#longNames.get(row)!;
    const from = nameFrom(record, this.#headOf(record));
    return this.blocks.bytes[record >>> placeBits]!.latin1Slice(from, from + length);
  }

  /** The value. A string is created at each call; a collection is the same object until the command ends. */
  valueOf(row: number): Value {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (kind === objectKind) return this.#objects.use(this.#objectPlaceOf(this.#used(row, record)));
    if (kind === textKind) return textIn(this.blocks, record);
    if (kind === integerKind)
      return this.blocks.doubles[record >>> placeBits]![((record & placeMask) << 1) + 1]!;
    if (kind === longTextKind) return this.#unpackText(record);
    if (kind === coldKind) return this.valueOf(this.cold.loaded(row));
    // The key may be gone.
    return kind === 0 ? "" : this.#opened(row, record, kind);
  }

  /** As {@link valueOf}, to be looked at and not to be changed: what is packed stays packed. */
  seenValueOf(row: number): Value {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (kind === objectKind) return this.#objects.get(this.#objectPlaceOf(this.#used(row, record)));
    if (kind === longTextKind) return this.packedTexts.textOf(this.#objectPlaceOf(record));
    if (kind === coldKind) return this.cold.valuesFor(row).copyOf(row);
    if (!isPackedKind(kind)) return this.valueOf(row);
    return this.#open.slotOfRow(this, row)?.value ?? copyOfPacked(this.blocks, record, kind);
  }

  /** The value if it is a packed long text, valid until the key changes, or with `isLent` until `PackedTexts.giveBack`; null for any other. */
  longTextOf(row: number, isLent: boolean = false): ByteRange | null {
    const record = this.rows.recordOf(row);
    if ((this.#headOf(record) & kindMask) !== longTextKind) return null;
    const place = this.#objectPlaceOf(record);
    return isLent ? this.packedTexts.lend(place) : this.packedTexts.bytesOf(place);
  }

  /** The value if it is an object, to be used and changed; null for any other. */
  objectOf(row: number): ObjectValue | null {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (isPackedKind(kind)) return this.#opened(row, record, kind);
    if (kind === coldKind && !this.isText(row)) return this.objectOf(this.cold.loaded(row));
    return kind === objectKind ? this.#objectAt(this.#used(row, record)) : null;
  }

  /** The value if it is stored as an object, not to be changed; null for any other, and for a packed collection. */
  seenObjectOf(row: number): ObjectValue | null {
    const record = this.rows.recordOf(row);
    const value =
      (this.#headOf(record) & kindMask) === objectKind ? this.#objects.get(this.#objectPlaceOf(record)) : 0;
    return typeof value === "object" ? value : null;
  }

  /** The value if it is an object now; null for any other, and for a packed collection that is not open. */
  heldObjectOf(row: number): ObjectValue | null {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (isPackedKind(kind)) return this.#open.slotOfRow(this, row)?.value ?? null;
    return kind === objectKind ? this.#objectAt(record) : null;
  }

  typeOf(row: number): ValueType {
    const kind = this.#headOf(this.rows.recordOf(row)) & kindMask;
    if (kind <= packedKinds) return typeOfPackedForm(kind);
    if (kind === coldKind) return typeOfForm(this.cold.of(row)!.form);
    const object = this.heldObjectOf(row);
    return object === null ? "string" : valueType(object);
  }

  /** Whether the value is a string, and no integer. */
  isText(row: number): boolean {
    const record = this.rows.recordOf(row);
    const kind = this.#headOf(record) & kindMask;
    if (kind === coldKind) return this.typeOf(row) === "string";
    if (kind !== objectKind) return kind === textKind || kind === longTextKind;
    const value = this.#objects.get(this.#objectPlaceOf(record));
    return typeof value === "string" || value instanceof StringBuffer;
  }

  writeName(row: number, output: TextOutput): void {
    const record = this.rows.recordOf(row);
    const length = (this.#headOf(record) >>> nameShift) & nameMask;
    if (length === isApart) return output.bulk(this.nameOf(row));
    const from = nameFrom(record, this.#headOf(record));
    output.bulkSlice(this.blocks.bytes[record >>> placeBits]!, from, from + length);
  }

  /** Writes the bytes of a string, without making one of them where they are packed or in a block. `isSeenOnly`: a cold one stays cold. */
  writeString(row: number, output: TextOutput, isSeenOnly: boolean): void {
    const record = this.rows.recordOf(row);
    const at = (record & placeMask) << 2;
    const head = this.blocks.words[record >>> placeBits]![at + 1]!;
    if ((head & kindMask) === longTextKind)
      return this.packedTexts.write(this.#objectPlaceOf(record), output);
    if ((head & kindMask) !== textKind) return this.#writeUnpackedString(row, output, isSeenOnly);
    const from = (at << 2) + headBytes + nameLengthOf(head);
    output.bulkSlice(this.blocks.bytes[record >>> placeBits]!, from, from + (head >>> textShift));
  }

  /** How many bytes a string has. */
  stringLengthOf(row: number): number {
    const record = this.rows.recordOf(row);
    const head = this.#headOf(record);
    if ((head & kindMask) === longTextKind) return this.packedTexts.lengthOf(this.#objectPlaceOf(record));
    if ((head & kindMask) === coldKind && !this.cold.lostRows.has(row)) return this.cold.of(row)!.dataBytes;
    return (head & kindMask) === textKind ? head >>> textShift : lengthOf(this.valueOf(row) as StringValue);
  }

  isRaw(row: number): boolean {
    return (this.#headOf(this.rows.recordOf(row)) & rawFlag) !== 0;
  }

  setRaw(row: number, isRaw: boolean): void {
    const record = this.rows.recordOf(row);
    const words = this.blocks.words[record >>> placeBits]!;
    const at = ((record & placeMask) << 2) + 1;
    words[at] = isRaw ? words[at]! | rawFlag : words[at]! & ~rawFlag;
  }

  /** The key's share of `Keyspace.dataBytes`, without its expiry time. */
  dataBytesOf(row: number): number {
    const record = this.rows.recordOf(row);
    const head = this.#headOf(record);
    const bytes = this.#bytesInRecord(row, head);
    if ((head & kindMask) === longTextKind) return bytes + this.stringLengthOf(row);
    if ((head & kindMask) === coldKind) return bytes + this.cold.of(row)!.dataBytes;
    if ((head & kindMask) !== objectKind) return bytes + (this.#open.slotOfRow(this, row)?.grownBytes ?? 0);
    return bytes + dataBytesOf(this.#objects.get(this.#objectPlaceOf(record)));
  }

  overheadBytesOf(row: number): number {
    const record = this.rows.recordOf(row);
    if ((this.#headOf(record) & kindMask) !== objectKind) return this.cold.of(row)?.overheadBytes ?? 0;
    return overheadBytesOf(this.#objects.get(this.#objectPlaceOf(record)));
  }

  /** Whether the running command has the key's packed collection open. */
  isOpen(row: number): boolean {
    return this.#open.slotOfRow(this, row) !== null;
  }

  /** The size of a value that could be made cold; 0 for any other, and for one in its record that is below `bytesMin`. */
  movableBytesOf(row: number, bytesMin: number): number {
    const head = this.#headOf(this.rows.recordOf(row));
    const kind = head & kindMask;
    if (kind === coldKind || kind === integerKind) return 0;
    if (kind <= textKind) return head >>> textShift >= bytesMin ? head >>> textShift : 0;
    return Math.max(1, this.dataBytesOf(row) + this.overheadBytesOf(row) - this.#bytesInRecord(row, head));
  }

  /** From now on, `tier` is notified of changes to these records. */
  useTier(tier: ColdValues): void {
    this.cold.values = tier;
    this.#values.watchPaged((value) => tier.attach(value));
  }

  /** Gives the key a cold value, and keeps whether it is raw. */
  setCold(row: number, cold: ColdValue): void {
    const old = this.rows.recordOf(row);
    const head = this.#headOf(old);
    this.#recordBytes -= valueBytesIn(head);
    this.#dropValue(row, old, head & kindMask);
    this.#moveName(old, this.cold.add(row, head, cold));
  }

  /** Puts the value itself in the place of a cold one. */
  setLoaded(row: number, value: NewValue): void {
    const isRaw = this.isRaw(row);
    this.#rewrite(row, value, true);
    this.setRaw(row, isRaw);
  }

  /** Measures the objects that were used since `dataBytes` was last read, so that no single read has many to measure. */
  measure(): void {
    this.#objects.measure();
  }

  /** A word from each of the record's first three cache lines: reading them brings a small record into the CPU cache. */
  touch(row: number): number {
    const record = this.rows.recordOf(row);
    const words = this.blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    const last = words.length - 1;
    return words[at + 1]! | words[Math.min(at + 17, last)]! | words[Math.min(at + 33, last)]!;
  }

  writeBack(row: number, value: Packable): boolean {
    const record = this.rows.recordOf(row);
    const head = this.#headOf(record);
    const { dataBytes, packed } = value;
    if (packed === null || !staysInPlace(head, dataBytes)) {
      this.#rewrite(row, value, true);
      return isPackedKind(this.#headOf(this.rows.recordOf(row)) & kindMask);
    }
    const from = nameFrom(record, this.#headOf(record)) + nameLengthOf(head);
    packed.copy(this.blocks.bytes[record >>> placeBits]!, from, 0, dataBytes);
    this.#recordBytes += dataBytes - (head >>> textShift);
    const words = this.blocks.words[record >>> placeBits]!;
    words[((record & placeMask) << 2) + 1] =
      (head & 0xffff & ~kindMask) | value.packedForm | (dataBytes << textShift);
    return true;
  }

  packObjects(): void {
    const rows = this.#unpacked;
    this.#unpacked = [];
    for (const row of rows) {
      const record = this.rows.recordOf(row);
      const head = this.#headOf(record);
      // The key may be gone, and its row another key's.
      if ((head & kindMask) !== objectKind) continue;
      const value = this.#objects.get(this.#objectPlaceOf(record));
      if (fitsPacked(nameLengthOf(head), value)) this.#rewrite(row, value, true);
    }
  }

  /** Continues to compact the records: see `Blocks.defragment`. */
  defragment(countMax: number): boolean {
    return this.blocks.defragment(countMax, this.#residents);
  }

  /** See `Blocks.discard`. */
  discard(countMax: number): boolean {
    return this.blocks.discard(countMax) || this.#values.discard() || this.packedTexts.discard();
  }

  /** A row has another number. */
  rowMoved(from: number, to: number): void {
    const record = this.rows.recordOf(to);
    this.blocks.words[record >>> placeBits]![(record & placeMask) << 2] = to;
    if (this.cold.lostRows.delete(from)) this.cold.lostRows.add(to);
    if (this.lastUsedRow === from) this.lastUsedRow = to;
    const longName = this.#longNames.get(from);
    if (longName !== undefined) {
      this.#longNames.delete(from);
      this.#longNames.set(to, longName);
    }
  }

  readonly #residents: Residents = {
    isUsed: (record) => (this.#headOf(record) & kindMask) !== 0,
    move: (record) => {
      const row = this.blocks.wordOf(record, 0);
      this.rows.setRecord(row, this.blocks.move(record));
    },
  };

  /** Writes a record for `row`, in a new place and without its name. */
  #write(row: number, nameLength: number, value: NewValue, mayPack = false): number {
    const named = nameLength === isApart ? 0 : nameLength;
    const fits = !isNewText(value) && fitsPacked(named, value);
    const slot = fits && !mayPack ? this.#open.unstoredSlotOf(value) : null;
    const packed = fits && (mayPack || slot !== null) ? value : null;
    const textLength = packed === null ? textLengthOf(named, value) : packed.dataBytes;
    const record = this.blocks.allocate(headBytes + named + (textLength < 0 ? numberBytes : textLength));
    const words = this.blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    const name = nameLength << nameShift;
    words[at] = row;
    if (textLength >= 0) {
      words[at + 1] = (packed === null ? textKind : packed.packedForm) | name | (textLength << textShift);
      const bytes = this.blocks.bytes[record >>> placeBits]!;
      const from = (at << 2) + headBytes + named;
      if (packed !== null) packed.packed.copy(bytes, from, 0, textLength);
      else writeBytes(bytes, from, value as ByteString);
      slot?.attach(this, row, textLength);
    } else if (value instanceof ByteRange) {
      words[at + 1] = longTextKind | name;
      words[at + 2] = this.packedTexts.add(value);
    } else {
      words[at + 1] = (typeof value === "number" ? integerKind : objectKind) | name;
      if (typeof value === "number") this.blocks.doubles[record >>> placeBits]![(at >> 1) + 1] = value;
      else words[at + 2] = this.#values.add(value);
      const mayFit = typeof value === "object" && !(value instanceof StringBuffer) && !mayPack;
      if (mayFit && this.#unpacked.push(row) === 1) this.#open.holdsObjects(this);
    }
    this.#recordBytes += valueBytesIn(words[at + 1]!);
    this.rows.setRecord(row, record);
    return record;
  }

  /** Rewrites the record of a row, with another value or the same in another form. */
  #rewrite(row: number, value: NewValue, mayPack = false): void {
    const old = this.rows.recordOf(row);
    const head = this.#headOf(old);
    this.#recordBytes -= valueBytesIn(head);
    this.#dropValue(row, old, head & kindMask);
    const record = this.#write(row, (head >>> nameShift) & nameMask, value, mayPack);
    this.#moveName(old, record);
    this.cold.values?.rewritten(row);
  }

  /** Copies the name of `old` to `record`, and frees `old`. */
  #moveName(old: number, record: number): void {
    const from = nameFrom(old, this.#headOf(old));
    this.blocks.bytes[old >>> placeBits]!.copy(
      this.blocks.bytes[record >>> placeBits]!,
      nameFrom(record, this.#headOf(record)),
      from,
      from + nameLengthOf(this.#headOf(old)),
    );
    this.blocks.free(old);
  }

  /** Frees what a record of this kind keeps outside of its block. */
  #dropValue(row: number, record: number, kind: number): void {
    if (isPackedKind(kind)) this.#open.slotOfRow(this, row)?.detach();
    else if (kind === objectKind) this.#values.drop(this.#objectPlaceOf(record));
    else if (kind === longTextKind) this.packedTexts.delete(this.#objectPlaceOf(record));
    else if (kind === coldKind) this.cold.drop(row, record);
  }

  #writeUnpackedString(row: number, output: TextOutput, isSeenOnly: boolean): void {
    if (this.cold.of(row) !== null) return this.cold.valuesFor(row).writeString(row, output, isSeenOnly);
    const value = this.valueOf(row);
    if (typeof value === "number") writeDigits(value, output);
    else output.bulk(value instanceof StringBuffer ? value.text : String(value));
  }

  #unpackText(record: number): string {
    const place = this.#objectPlaceOf(record);
    const text = this.packedTexts.textOf(place);
    this.packedTexts.delete(place);
    this.#point(record, objectKind, this.#objects.add(text));
    return text;
  }

  /** Changes a record from an object to a long text, or back. */
  #point(record: number, kind: number, place: number): void {
    const words = this.blocks.words[record >>> placeBits]!;
    const at = (record & placeMask) << 2;
    words[at + 1] = (words[at + 1]! & ~kindMask) | kind;
    words[at + 2] = place;
  }

  /** What a key adds to `#recordBytes`. */
  #bytesInRecord(row: number, head: number): number {
    const length = (head >>> nameShift) & nameMask;
    return keyBytes + (length === isApart ? this.#longNames.get(row)!.length : length) + valueBytesIn(head);
  }

  #used(row: number, record: number): number {
    this.lastUsedRow = row;
    return record;
  }

  #headOf(record: number): number {
    return this.blocks.wordOf(record, 1);
  }

  #objectPlaceOf(record: number): number {
    return this.blocks.wordOf(record, 2);
  }

  #objectAt(record: number): ObjectValue | null {
    const value = this.#objects.use(this.#objectPlaceOf(record));
    return typeof value === "object" ? value : null;
  }

  /** The collection of a packed record, to be used until the command ends. */
  #opened(row: number, record: number, form: number): Packable {
    const open = this.#open.slotOfRow(this, row);
    if (open !== null) return open.value;
    const slot = this.#open.take();
    if (slot === null) {
      const value = copyOfPacked(this.blocks, record, form);
      this.#rewrite(row, value);
      return value;
    }
    const length = copyPackedBytes(this.blocks, record, slot.bytes);
    slot.attach(this, row, length);
    return slot.load(classOfForm(form), length, form);
  }
}
