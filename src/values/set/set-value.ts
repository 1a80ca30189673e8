// A set of byte strings, in the form that Redis 7.2 gives it: few integers as an ascending array, few short texts as a
// listpack, anything else as a table. By additions and removals a set never goes back to a smaller form.
//
// Members are reached by position: `first()`, `next(position)` until -1. Integers are in ascending order, others in that in
// which they were added; in a table the last member takes the place of one that is removed.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import {
  type Collection,
  type FrozenValue,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../collections/collection.ts";
import { integerRowBytes, type Integers } from "./integer-row.ts";
import { textAt, type TextOutput, writeTextAt } from "../collections/listpack-entry.ts";
import {
  bytesOfPack,
  copyOfPack,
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
} from "../collections/listpack.ts";
import { readPack, writePack } from "../collections/pack-parts.ts";
import { StringTable } from "../collections/string-table.ts";

/** Redis' set-max-intset-entries, set-max-listpack-entries and -value: the same on all nodes, whatever their configuration. */
const integersMax = 512;
const packedMembersMax = 128;
const packedTextMax = 64;

export class SetValue implements Collection {
  readonly type = "set";
  /** One of the three is not null. */
  #integers: Integers | null = [];
  #pack: Listpack | null = null;
  #table: StringTable | null = null;

  /** An empty set that begins as a listpack: integers stay in the order in which they are added as well. */
  static packed(): SetValue {
    return SetValue.of(emptyListpack());
  }

  /** A set of the members in `pack`, which is its own from now on. */
  static of(pack: Listpack): SetValue {
    const set = new SetValue();
    set.#integers = null;
    set.#pack = pack;
    return set;
  }

  /** A set of the ascending `integers`, which are its own from now on. */
  static ofIntegers(integers: Integers): SetValue {
    const set = new SetValue();
    set.#integers = integers;
    return set;
  }

  /** All that the set is, not to be changed; null when it is no listpack. */
  get pack(): Listpack | null {
    return this.#pack;
  }

  /** All that the set is, ascending and not to be changed; null when it has another form. */
  get integers(): Readonly<Integers> | null {
    return this.#integers;
  }

  get encoding(): "intset" | "listpack" | "hashtable" {
    if (this.#integers !== null) return "intset";
    return this.#pack === null ? "hashtable" : "listpack";
  }

  get size(): number {
    if (this.#integers !== null) return this.#integers.length;
    return this.#pack === null ? this.#table!.size : entryCount(this.#pack);
  }

  get isSpent(): boolean {
    return this.size === 0;
  }

  get dataBytes(): number {
    if (this.#integers !== null) return integerRowBytes(this.#integers);
    return this.#pack === null ? this.#table!.dataBytes : bytesOfPack(this.#pack);
  }

  /** See `StringTable.hasRoomFor`. */
  hasRoomFor(count: number, bytes: number): boolean {
    return this.#table === null || this.#table.hasRoomFor(count, bytes);
  }

  /**
   * To be called before `count` members are added in one go, `first` before the others: takes the form that Redis gives so
   * many, were they different.
   */
  expect(count: number, first: string): void {
    if (count <= packedMembersMax || this.#table !== null) return;
    const takesIntegers = this.#integers !== null && (this.size > 0 || parseInteger(first) !== null);
    if (count > integersMax || !takesIntegers) this.#becomeTable();
  }

  /** Takes the form of few integers if that is what the members are. */
  compact(): void {
    if (this.#integers !== null || this.size > integersMax) return;
    const set = new SetValue();
    for (let position = this.first(); position >= 0; position = this.next(position)) {
      const member = this.memberAt(position);
      if (parseInteger(member) === null) return;
      set.add(member);
    }
    this.#integers = set.#integers;
    this.#pack = null;
    this.#table = null;
  }

  has(member: string): boolean {
    return this.#positionOf(member) >= 0;
  }

  /** False when it was there. */
  add(member: string): boolean {
    if (this.#integers !== null) return this.#addToIntegers(this.#integers, member);
    if (this.#pack !== null) {
      if (this.#positionOf(member) >= 0) return false;
      if (entryCount(this.#pack) < packedMembersMax && member.length <= packedTextMax) {
        this.#pack = insertEntry(this.#pack, endOf(this.#pack), member);
        return true;
      }
      this.#becomeTable();
    }
    const sizeBefore = this.#table!.size;
    return this.#table!.add(member) === sizeBefore;
  }

  /** False when it was not there. */
  delete(member: string): boolean {
    const position = this.#positionOf(member);
    if (position < 0) return false;
    this.deleteAt(position);
    return true;
  }

  deleteAt(position: number): void {
    if (this.#integers !== null) this.#integers.splice(position, 1);
    else if (this.#pack !== null) this.#pack = removeEntries(this.#pack, position, 1);
    else this.#table!.deleteAt(position);
  }

  first(): number {
    if (this.size === 0) return -1;
    return this.#pack === null ? 0 : firstEntry;
  }

  next(position: number): number {
    if (this.#pack === null) return position + 1 < this.size ? position + 1 : -1;
    const offset = nextEntry(this.#pack, position);
    return isEnd(this.#pack, offset) ? -1 : offset;
  }

  /** The position of the member at place `index`, which is in `[0, size)`. */
  positionAt(index: number): number {
    return this.#pack === null ? index : entryAt(this.#pack, index);
  }

  memberAt(position: number): string {
    if (this.#integers !== null) return String(this.#integers[position]);
    return this.#pack === null ? this.#table!.at(position) : textAt(this.#pack, position);
  }

  /** Writes the member at `position`, without making a string of it unless it is an integer. */
  writeMember(position: number, output: TextOutput): void {
    if (this.#pack !== null) writeTextAt(this.#pack, position, output);
    else if (this.#integers === null) this.#table!.writeAt(position, output);
    else output.bulk(String(this.#integers[position]));
  }

  copy(): SetValue {
    const copy = new SetValue();
    copy.#integers = this.#integers?.slice() ?? null;
    copy.#pack = this.#pack && copyOfPack(this.#pack);
    copy.#table = this.#table?.copy() ?? null;
    return copy;
  }

  freeze(): FrozenValue | null {
    const rows = this.encoding === "hashtable" ? (this.#table?.freeze() ?? null) : null;
    if (rows === null) return null;
    return {
      write(writer) {
        writer.number(0);
        return rows.write(writer);
      },
      release: () => rows.release(),
    };
  }

  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.#integers === null ? 0 : 1);
    if (this.#pack !== null) return writePack(writer, this.#pack);
    writer.number(this.size);
    for (let position = 0; position < this.size; position++) {
      yield;
      this.writeMember(position, writer);
    }
  }

  /** What {@link write} has written. */
  static *read(from: PartReader): PartSteps<SetValue> {
    const set = new SetValue();
    const isIntegers = from.integer("whether all members are integers", 0, 1) === 1;
    const { pack, count } = readPack(from, 1);
    if (!isIntegers) set.#integers = null;
    if (!isIntegers) set.#pack = pack;
    if (pack !== null && isIntegers) throw from.damage("a set of integers is a listpack");
    if (pack !== null) return set;
    if (!isIntegers) set.#table = new StringTable();
    let reader = from;
    for (let left = count; left > 0; left--) {
      reader = yield* more(reader);
      if (!set.add(reader.text())) throw reader.damage("a member is there twice");
    }
    if (isIntegers && set.#integers === null) throw reader.damage("a set of integers has another member");
    return set;
  }

  #positionOf(member: string): number {
    if (this.#pack !== null) return findEntry(this.#pack, member, firstEntry, 1);
    if (this.#integers === null) return this.#table!.positionOf(member);
    const integer = parseInteger(member);
    if (integer === null) return -1;
    const place = placeOf(this.#integers, integer);
    return this.#integers[place] === integer ? place : -1;
  }

  #addToIntegers(integers: Integers, member: string): boolean {
    const integer = parseInteger(member);
    if (integer === null) {
      if (integers.length < packedMembersMax && member.length <= packedTextMax) this.#becomePack(integers);
      else this.#becomeTable();
      return this.add(member);
    }
    const place = placeOf(integers, integer);
    if (integers[place] === integer) return false;
    integers.splice(place, 0, integer);
    if (integers.length > integersMax) this.#becomeTable();
    return true;
  }

  #becomePack(integers: Integers): void {
    let pack = emptyListpack();
    for (const integer of integers) pack = insertEntry(pack, endOf(pack), String(integer));
    this.#integers = null;
    this.#pack = pack;
  }

  #becomeTable(): void {
    const table = new StringTable();
    for (let position = this.first(); position >= 0; position = this.next(position))
      table.add(this.memberAt(position));
    this.#integers = null;
    this.#pack = null;
    this.#table = table;
  }
}

/** The place of `integer` among the ascending `integers`, or where it belongs. */
function placeOf(integers: Integers, integer: number | bigint): number {
  let low = 0;
  let high = integers.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (integers[middle]! < integer) low = middle + 1;
    else high = middle;
  }
  return low;
}
