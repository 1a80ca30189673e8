// A hash: fields and their values. A small one is a listpack of field, value, field, value; with a longer text or more fields
// than Redis puts into one it becomes a table, and stays one.
//
// Fields and values are reached by position: `first()`, `next(position)` until -1. The order is that in which fields were
// added; in a table the last field takes the place of one that is removed.

import { asString, type ByteString } from "../../base/byte-range.ts";
import {
  more,
  packedForms,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../collections/collection.ts";
import { fieldExpiriesBytes, fieldExpiryBytes } from "../collections/data-size.ts";
import { type TextOutput, textAt, writeTextAt } from "../collections/listpack-entry.ts";
import type { Packable } from "../collections/packed-collection.ts";
import { FieldDeadlines } from "./field-deadlines.ts";
import {
  anyWrite,
  noParts,
  type PageRequest,
  type SharedPart,
  type TableReader,
  type TableWriter,
} from "../pages/forkable.ts";
import {
  bytesOfPack,
  copyOfPack,
  emptied,
  emptyListpack,
  endOf,
  entryAt,
  entryCount,
  findEntry,
  firstEntry,
  insertEntry,
  isEnd,
  type Listpack,
  nextEntry,
  removeEntries,
  replaceEntry,
} from "../collections/listpack.ts";
import { readPack, writePack } from "../collections/pack-parts.ts";
import { StringTable } from "../collections/string-table.ts";

/** Redis' hash-max-listpack-entries and -value: the same on all nodes, whatever their configuration. */
const packedFieldsMax = 512;
const packedTextMax = 64;

export class HashValue implements Packable {
  readonly type = "hash";
  readonly packedForm = packedForms.hash;
  holders = 0;
  /** null when there is a table. */
  #pack: Listpack | null;
  #table: StringTable | null = null;
  #deadlines: FieldDeadlines | null = null;

  /** An empty one, or one of the fields and values in `pack`, which is its own from now on. */
  constructor(pack: Listpack | null = emptyListpack()) {
    this.#pack = pack;
  }

  get packed(): Listpack | null {
    return this.#deadlines === null ? this.#pack : null;
  }

  load(bytes: Buffer, length: number): void {
    this.#pack = length === 0 ? emptied(bytes) : bytes;
    this.#table = this.#deadlines = null;
  }

  unload(bytes: Buffer): void {
    if (this.#pack === bytes) this.#pack = copyOfPack(bytes);
  }

  get encoding(): "listpack" | "listpackex" | "hashtable" {
    if (this.#pack === null) return "hashtable";
    return this.#deadlines === null ? "listpack" : "listpackex";
  }

  /** Those of its fields; null when none has one. */
  get deadlines(): FieldDeadlines | null {
    return this.#deadlines;
  }

  get size(): number {
    return this.#pack === null ? this.#table!.size : entryCount(this.#pack) >>> 1;
  }

  get isSpent(): boolean {
    return this.size === 0;
  }

  get dataBytes(): number {
    const bytes = this.#pack === null ? this.#table!.dataBytes : bytesOfPack(this.#pack);
    return this.#deadlines === null
      ? bytes
      : bytes + fieldExpiriesBytes + this.#deadlines.size * fieldExpiryBytes;
  }

  get pagedBytes(): number {
    return this.#table === null ? 0 : this.dataBytes;
  }

  get sharedParts(): readonly SharedPart[] {
    const parts = this.#table?.sharedParts ?? noParts;
    return this.#deadlines === null ? parts : [...parts, ...this.#deadlines.sharedParts];
  }

  /** See `StringTable.hasRoomFor`. */
  hasRoomFor(count: number, bytes: number): boolean {
    return this.#table === null || this.#table.hasRoomFor(count, bytes);
  }

  /** To be called before `count` fields are set in one go: takes the form that Redis gives so many, were they different. */
  expect(count: number): void {
    if (this.#pack !== null && count > packedFieldsMax) this.#unpack();
  }

  /** The position of `field`; -1 when it is not there. */
  positionOf(field: ByteString): number {
    if (this.#pack === null) return this.#table!.positionOf(field);
    return findEntry(this.#pack, field, firstEntry, 2);
  }

  get(field: string): string | undefined {
    const position = this.positionOf(field);
    return position < 0 ? undefined : this.valueAt(position);
  }

  /** True when the field is new. Its deadline stays. */
  set(field: ByteString, value: ByteString): boolean {
    if (this.#pack !== null && (field.length > packedTextMax || value.length > packedTextMax)) this.#unpack();
    if (this.#pack === null) {
      const table = this.#table!;
      const sizeBefore = table.size;
      const position = table.add(field, value);
      if (position < sizeBefore) table.setValue(position, value);
      return position === sizeBefore;
    }
    const position = this.positionOf(field);
    this.#setInPack(this.#pack, position, field, value);
    return position < 0;
  }

  /** As {@link set}, with the field's `positionOf` given, so that a small hash is not searched again. */
  setAt(position: number, field: ByteString, value: string): void {
    const isPacked = this.#pack !== null && field.length <= packedTextMax && value.length <= packedTextMax;
    if (isPacked) this.#setInPack(this.#pack!, position, field, value);
    else if (this.#pack !== null || position < 0) this.set(field, value);
    else this.#table!.setValue(position, value);
  }

  /** False when it was not there. */
  delete(field: ByteString): boolean {
    const position = this.positionOf(field);
    if (position < 0) return false;
    if (this.#deadlines !== null) this.clearDeadline(asString(field));
    if (this.#pack === null) this.#table!.deleteAt(position);
    else this.#pack = removeEntries(this.#pack, position, 2);
    return true;
  }

  /** `field` is there; `deadlineMs` is an integer, milliseconds since 1970. */
  setDeadline(field: string, deadlineMs: number): void {
    this.#deadlines ??= new FieldDeadlines();
    this.#deadlines.set(field, deadlineMs);
  }

  /** False when the field had none. */
  clearDeadline(field: string): boolean {
    return this.#deadlines !== null && this.#deadlines.delete(field);
  }

  /** Deletes the fields whose deadline has come, for a hash that no database keeps yet. */
  expireFields(nowMs: number): void {
    while (this.#deadlines !== null && this.#deadlines.earliestMs <= nowMs)
      this.delete(this.#deadlines.earliestField);
  }

  first(): number {
    if (this.#pack === null) return this.#table!.size > 0 ? 0 : -1;
    return isEnd(this.#pack, firstEntry) ? -1 : firstEntry;
  }

  next(position: number): number {
    if (this.#pack === null) return position + 1 < this.#table!.size ? position + 1 : -1;
    const offset = nextEntry(this.#pack, nextEntry(this.#pack, position));
    return isEnd(this.#pack, offset) ? -1 : offset;
  }

  /** The position of the field at place `index`, which is in `[0, size)`. */
  positionAt(index: number): number {
    return this.#pack === null ? index : entryAt(this.#pack, index * 2);
  }

  fieldAt(position: number): string {
    return this.#pack === null ? this.#table!.at(position) : textAt(this.#pack, position);
  }

  valueAt(position: number): string {
    if (this.#pack === null) return this.#table!.valueAt(position);
    return textAt(this.#pack, nextEntry(this.#pack, position));
  }

  /** Writes the field at `position`, without making a string of it. */
  writeField(position: number, output: TextOutput): void {
    if (this.#pack === null) this.#table!.writeAt(position, output);
    else writeTextAt(this.#pack, position, output);
  }

  /** As {@link writeField}, for the value of the field. */
  writeValue(position: number, output: TextOutput): void {
    if (this.#pack === null) this.#table!.writeValueAt(position, output);
    else writeTextAt(this.#pack, nextEntry(this.#pack, position), output);
  }

  prefetch(name: string, text: string, request: PageRequest): void {
    if (name === anyWrite) this.#table?.prefetchEnd(request);
    if (name !== "field") return;
    this.#table?.prefetch(text, request);
    this.#deadlines?.prefetch(text, request);
  }

  fork(): HashValue {
    const fork = new HashValue(this.#pack && copyOfPack(this.#pack));
    fork.#table = this.#table?.fork() ?? null;
    fork.#deadlines = this.#deadlines?.fork() ?? null;
    return fork;
  }

  /** Only for a hash without TTLs, or whose TTLs have all been removed. */
  writeTables(writer: TableWriter): void {
    this.#table!.writeTables(writer);
    writer.number(this.#deadlines === null ? 0 : 1);
    this.#deadlines?.writeTables(writer);
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader): HashValue {
    const hash = new HashValue(null);
    hash.#table = StringTable.readTables(reader, "value");
    if (reader.double("whether it has had TTLs") === 1) hash.#deadlines = FieldDeadlines.readTables(reader);
    return hash;
  }

  *write(writer: PartWriter): Generator<void, void, void> {
    if (this.#pack !== null) writePack(writer, this.#pack);
    else {
      const table = this.#table!;
      writer.number(table.size);
      for (let position = 0; position < table.size; position++) {
        yield;
        table.writeAt(position, writer);
        table.writeValueAt(position, writer);
      }
    }
    yield;
    writer.number(this.#deadlines === null ? -1 : this.#deadlines.size);
    if (this.#deadlines === null) return;
    for (let at = this.first(); at >= 0; at = this.next(at)) {
      const deadlineMs = this.#deadlines.of(this.fieldAt(at));
      if (writer.skip?.() === true) yield;
      if (deadlineMs === 0) continue;
      yield;
      writer.text(this.fieldAt(at));
      writer.number(deadlineMs);
    }
  }

  /** What {@link write} has written. */
  static *read(from: PartReader): PartSteps<HashValue> {
    const { pack, count } = readPack(from, 2);
    const hash = new HashValue();
    hash.#pack = pack;
    let reader = from;
    if (pack === null) hash.#table = new StringTable("value");
    for (let left = count; left > 0; left--) {
      reader = yield* more(reader, hash);
      const field = reader.text();
      if (!hash.set(field, reader.text())) throw reader.damage("a field is there twice");
    }
    reader = yield* more(reader);
    const deadlineCount = reader.integer("count of deadlines", -1, hash.size);
    if (deadlineCount >= 0) hash.#deadlines = new FieldDeadlines();
    for (let left = deadlineCount; left > 0; left--) {
      reader = yield* more(reader, hash);
      const field = reader.text();
      if (hash.positionOf(field) < 0) throw reader.damage("a deadline has no field");
      hash.setDeadline(field, reader.integer("deadline of a field", 1, Number.MAX_VALUE));
    }
    return hash;
  }

  #setInPack(pack: Listpack, position: number, field: ByteString, value: ByteString): void {
    if (position >= 0) {
      this.#pack = replaceEntry(pack, nextEntry(pack, position), value);
      return;
    }
    const withField = insertEntry(pack, endOf(pack), field);
    this.#pack = insertEntry(withField, endOf(withField), value);
    if (this.size > packedFieldsMax) this.#unpack();
  }

  #unpack(): void {
    const pack = this.#pack!;
    const table = new StringTable("value");
    for (let at = firstEntry; !isEnd(pack, at); at = nextEntry(pack, at)) {
      const field = textAt(pack, at);
      at = nextEntry(pack, at);
      table.add(field, textAt(pack, at));
    }
    this.#pack = null;
    this.#table = table;
  }
}
