// A node of a stream: by default up to a hundred entries in one listpack, whose bytes are those of Redis (t_stream.c).
//
//   the fields of the first entry      entries   deleted   count   field …   0
//   an entry with these fields         flags     ms   seq   value …                         length
//   an entry with others               flags     ms   seq   count   field   value …         length
//
// `entries` counts those that are not deleted. `ms` and `seq` are differences from the ID of the node, which is that of its
// first entry. `length` counts what stands before it in the entry, to walk backwards. An entry is deleted by a flag.

import type { ByteString } from "../../base/byte-range.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { addToUint64, differenceOf, type Uint64 } from "../../base/numbers/uint64.ts";
import { integerAt, isInteger, isText, isThisInteger, textAt } from "../collections/listpack-entry.ts";
import { nodeBytes } from "../collections/data-size.ts";
import {
  appendEntry,
  bytesOfPack,
  checkedListpack,
  countedEntriesMax,
  emptyListpack,
  endOf,
  entryCount,
  firstEntry,
  isEnd,
  type Listpack,
  nextEntry,
  previousEntry,
  replaceEntry,
} from "../collections/listpack.ts";
import { type Page, pageOf } from "../pages/page.ts";
import { compareIds, type StreamId } from "./stream-id.ts";
import type { StreamSettings } from "./stream-settings.ts";
import type { Visits } from "../collections/visits.ts";

const isDeletedFlag = 1;
const hasSameFieldsFlag = 2;
/** The most capacity that a new node reserves: a full node of the default size. */
const expectedBytesMax = 4608;
/** What it takes to begin a walk over a node, and to read the flags and the ID of an entry; see visits.ts. */
const visitsPerWalk = 30;
const visitsPerEntry = 8;
/** Usual nodes have fewer elements. A search in a larger one uses an index. */
const walkedElementsMax = 1500;

/** An entry where it stands. Good until its node changes. */
export interface EntryPlace extends StreamId {
  /** Of its flags. */
  readonly offset: number;
  readonly isDeleted: boolean;
}

/** Forks of a stream share its nodes, so only one from `StreamNodes.own`, or one that is in no stream, may be changed. */
export class StreamNode implements StreamId {
  readonly ms: Uint64;
  readonly seq: Uint64;
  /** Its `count` is `size`. */
  readonly page: Page<Listpack>;
  /** Caches `highestId`. */
  #highestId: StreamId | null = null;
  /**
   * Made by the first search in a large node. For each entry whose ID is higher than all before it: its offset behind the two counts, and the
   * visits of a walk up to it. Then the visits of a whole walk.
   */
  #index: Uint32Array | null = null;

  constructor({ ms, seq }: StreamId, page: Page<Listpack>) {
    this.ms = ms;
    this.seq = seq;
    this.page = page;
  }

  /** A node for a first entry, which is yet to be added; see `append` for `texts` and `from`. It expects to grow as large as `previous`. */
  static for(id: StreamId, texts: readonly ByteString[], from = 0, previous?: StreamNode): StreamNode {
    const expectedBytes = previous === undefined ? 0 : Math.min(previous.page.length, expectedBytesMax);
    let pack = appendEntry(appendEntry(emptyListpack(expectedBytes), 0), 0);
    pack = appendEntry(pack, (texts.length - from) / 2);
    for (let at = from; at < texts.length; at += 2) pack = appendEntry(pack, texts[at]!);
    return nodeWith(id, appendEntry(pack, 0));
  }

  /** The node whose listpack is `bytes`; null when that has not the parts of a node. Its entries may be in any order. */
  static checked(id: StreamId, bytes: Uint8Array, isFromSnapshot = false): StreamNode | null {
    const pack = checkedListpack(bytes, Infinity, isFromSnapshot);
    return pack !== null && isSoundNode(pack) ? nodeWith(id, pack) : null;
  }

  /** All of its bytes; not to be changed, and good until the node changes. */
  get bytes(): Buffer {
    return this.#pack.subarray(0, this.page.length);
  }

  /** See `Collection.dataBytes`. */
  get dataBytes(): number {
    return nodeBytes + this.page.length;
  }

  /** How many entries are there and not deleted. */
  get size(): number {
    return this.page.count;
  }

  get deletedCount(): number {
    return countAt(this.#pack, nextEntry(this.#pack, firstEntry));
  }

  /** How many elements its listpack has; an upper bound where the header does not count them. */
  get elementCount(): number {
    const count = entryCount(this.#pack);
    return count > countedEntriesMax ? this.page.length >>> 1 : count;
  }

  /** The highest of its own ID and those of its entries, deleted ones included. O(1) while entries are appended. */
  get highestId(): StreamId {
    if (this.#highestId !== null) return this.#highestId;
    let highest: StreamId = { ms: this.ms, seq: this.seq };
    for (const entry of this.entries()) if (compareIds(entry, highest) > 0) highest = entry;
    this.#highestId = highest;
    return highest;
  }

  /** Whether another entry, whose texts have `textBytes`, belongs here and not into a new node. */
  hasRoom(textBytes: number, { nodeBytesMax, nodeEntriesMax }: StreamSettings): boolean {
    if (this.page.length + textBytes >= nodeBytesMax) return false;
    return nodeEntriesMax === 0 || this.size + this.deletedCount < nodeEntriesMax;
  }

  /** Frees the spare capacity. */
  close(): void {
    this.#highestId = null;
    this.page.shrink();
  }

  /** Adds an entry behind all others. Its fields, each followed by its value, are `texts` from the index `from` on. */
  append(id: StreamId, texts: readonly ByteString[], from = 0): void {
    const hasSameFields = this.#hasSameFields(texts, from);
    const fieldCount = (texts.length - from) / 2;
    let pack = appendEntry(this.page.write(), hasSameFields ? hasSameFieldsFlag : 0);
    pack = appendEntry(pack, differenceOf(id.ms, this.ms));
    pack = appendEntry(pack, differenceOf(id.seq, this.seq));
    if (!hasSameFields) pack = appendEntry(pack, fieldCount);
    for (let at = from; at < texts.length; at += 2) {
      if (!hasSameFields) pack = appendEntry(pack, texts[at]!);
      pack = appendEntry(pack, texts[at + 1]!);
    }
    pack = appendEntry(pack, hasSameFields ? 3 + fieldCount : 4 + 2 * fieldCount);
    this.#index = null;
    if (this.#highestId !== null && compareIds(id, this.#highestId) > 0) this.#highestId = id;
    // An integer below 128 is its own byte.
    if (pack[firstEntry]! < 127) pack[firstEntry]!++;
    else pack = replaceEntry(pack, firstEntry, String(this.size + 1));
    this.page.count++;
    this.page.update(pack, bytesOfPack(pack));
  }

  /** The first entry, deleted or not, whose ID is at least `id`. Counts the visits of a walk, also where it needs none. */
  firstFrom(id: StreamId, visits: Visits): EntryPlace | undefined {
    if (this.elementCount <= walkedElementsMax) {
      for (const entry of this.entries(visits)) if (compareIds(entry, id) >= 0) return entry;
      return undefined;
    }
    const index = (this.#index ??= this.#newIndex());
    const base = fieldCountAt(this.#pack);
    const count = index.length >>> 1;
    let from = 0;
    for (let to = count; from < to;) {
      const middle = (from + to) >>> 1;
      if (compareIds(this.#entryAt(base + index[2 * middle]!), id) < 0) from = middle + 1;
      else to = middle;
    }
    visits.count += from === count ? index[2 * count]! : index[2 * from + 1]!;
    return from === count ? undefined : this.#entryAt(base + index[2 * from]!);
  }

  /** The entries, deleted ones as well, from the first on. */
  *entries(visits: Visits = { count: 0 }): Generator<EntryPlace, void, void> {
    let pack = this.#pack;
    const fieldCount = countAt(pack, fieldCountAt(pack));
    let offset = skip(pack, fieldCountAt(pack), fieldCount + 2);
    visits.count += visitsPerWalk + fieldCount;
    while (!isEnd(pack, offset)) {
      const entry = this.#entryAt(offset);
      yield entry;
      pack = this.#pack;
      offset = endOfEntry(pack, offset, fieldCount, visits);
    }
  }

  /** The same from the last on. */
  *entriesBackwards(visits: Visits): Generator<EntryPlace, void, void> {
    let pack = this.#pack;
    visits.count += visitsPerWalk;
    for (let lengthAt = previousEntry(pack, endOf(pack)); ;) {
      let offset = lengthAt;
      const length = countAt(pack, lengthAt);
      if (length === 0) return;
      visits.count += visitsPerEntry + length;
      for (let left = length; left > 0; left--) offset = previousEntry(pack, offset);
      yield this.#entryAt(offset);
      pack = this.#pack;
      lengthAt = previousEntry(pack, offset);
    }
  }

  /** The fields of an entry, each followed by its value. */
  fieldsOf({ offset }: EntryPlace): string[] {
    const pack = this.#pack;
    const fields: string[] = [];
    let at = skip(pack, offset, 3);
    if ((pack[offset]! & hasSameFieldsFlag) === 0) {
      for (let left = countAt(pack, at) * 2; left > 0; left--) {
        at = nextEntry(pack, at);
        fields.push(textAt(pack, at));
      }
      return fields;
    }
    let fieldAt = fieldCountAt(pack);
    for (let left = countAt(pack, fieldAt); left > 0; left--) {
      fieldAt = nextEntry(pack, fieldAt);
      fields.push(textAt(pack, fieldAt), textAt(pack, at));
      at = nextEntry(pack, at);
    }
    return fields;
  }

  /** Deletes entries that are not deleted yet. */
  delete(entries: readonly EntryPlace[]): void {
    const { size, deletedCount } = this;
    let pack = this.page.write();
    // A flag is an integer below 128, which is its own byte.
    for (const { offset } of entries) pack[offset]! |= isDeletedFlag;
    pack = replaceEntry(pack, firstEntry, String(size - entries.length));
    pack = replaceEntry(pack, nextEntry(pack, firstEntry), String(deletedCount + entries.length));
    this.page.count -= entries.length;
    this.page.update(pack, bytesOfPack(pack));
  }

  /** A node of the entries that are not deleted, with the ID of the first; null when there are none. O(bytes). */
  withoutDeleted(): StreamNode | null {
    const pack = this.#pack;
    const live = [...this.entries()].filter(({ isDeleted }) => !isDeleted);
    const [first] = live;
    if (first === undefined) return null;
    const elements: (string | number | bigint)[] = [live.length, 0];
    const copy = (from: number, to: number): void => {
      for (let at = from; at < to; at = nextEntry(pack, at)) elements.push(textAt(pack, at));
    };
    const fieldCount = countAt(pack, fieldCountAt(pack));
    copy(fieldCountAt(pack), skip(pack, fieldCountAt(pack), fieldCount + 2));
    for (const { ms, seq, offset } of live) {
      elements.push(pack[offset]!, differenceOf(ms, first.ms), differenceOf(seq, first.seq));
      copy(skip(pack, offset, 3), endOfEntry(pack, offset, fieldCount));
    }
    return nodeWith(first, elements.reduce<Listpack>(appendEntry, emptyListpack()));
  }

  /** As `Page.own`. */
  own(): StreamNode {
    if (this.page.holders === 1) return this;
    const copy = new StreamNode(this, this.page.own());
    copy.#highestId = this.#highestId;
    copy.#index = this.#index;
    return copy;
  }

  get #pack(): Listpack {
    return this.page.read();
  }

  #newIndex(): Uint32Array {
    const base = fieldCountAt(this.#pack);
    const visits = { count: 0 };
    const index: number[] = [];
    let highest: StreamId | null = null;
    for (const entry of this.entries(visits)) {
      if (highest !== null && compareIds(entry, highest) <= 0) continue;
      highest = entry;
      index.push(entry.offset - base, visits.count);
    }
    index.push(visits.count);
    return Uint32Array.from(index);
  }

  #entryAt(offset: number): EntryPlace {
    const pack = this.#pack;
    const msAt = nextEntry(pack, offset);
    return {
      ms: addToUint64(this.ms, integerAt(pack, msAt)),
      seq: addToUint64(this.seq, integerAt(pack, nextEntry(pack, msAt))),
      offset,
      isDeleted: (pack[offset]! & isDeletedFlag) !== 0,
    };
  }

  #hasSameFields(texts: readonly ByteString[], from: number): boolean {
    const pack = this.#pack;
    let at = fieldCountAt(pack);
    if (countAt(pack, at) * 2 !== texts.length - from) return false;
    for (let index = from; index < texts.length; index += 2) {
      at = nextEntry(pack, at);
      const field = texts[index]!;
      const integer = parseInteger(field);
      if (!(integer === null ? isText(pack, at, field) : isThisInteger(pack, at, integer))) return false;
    }
    return true;
  }
}

function nodeWith(id: StreamId, pack: Listpack): StreamNode {
  return new StreamNode(id, pageOf(pack, bytesOfPack(pack), countAt(pack, firstEntry)));
}

function fieldCountAt(pack: Listpack): number {
  return skip(pack, firstEntry, 2);
}

/** What is behind the entry at `offset`, in a node that has `fieldCount` fields of its own. */
function endOfEntry(pack: Listpack, offset: number, fieldCount: number, visits?: Visits): number {
  const from = skip(pack, offset, 3);
  const hasSameFields = (pack[offset]! & hasSameFieldsFlag) !== 0;
  const count = hasSameFields ? fieldCount + 1 : countAt(pack, from) * 2 + 2;
  if (visits !== undefined) visits.count += visitsPerEntry + count;
  return skip(pack, from, count);
}

function skip(pack: Listpack, offset: number, count: number): number {
  let at = offset;
  for (let left = count; left > 0; left--) at = nextEntry(pack, at);
  return at;
}

/** A count, which is a safe integer in every sound node. */
function countAt(pack: Listpack, offset: number): number {
  return Number(integerAt(pack, offset));
}

/** Whether a sound listpack has the parts of a node, so that no walk over its entries can leave it. */
function isSoundNode(pack: Listpack): boolean {
  let at = firstEntry;
  /** The count at `at`, which is passed; -1 when there is none, or more than can follow. */
  const takeCount = (): number => {
    if (isEnd(pack, at) || !isInteger(pack[at]!)) return -1;
    const count = countAt(pack, at);
    at = nextEntry(pack, at);
    return count <= pack.length ? count : -1;
  };
  /** Passes over `count` elements; false when there are fewer. */
  const pass = (count: number): boolean => {
    for (let left = count; left > 0; left--) {
      if (isEnd(pack, at)) return false;
      at = nextEntry(pack, at);
    }
    return count >= 0;
  };
  const size = takeCount();
  const deletedCount = takeCount();
  const fieldCount = takeCount();
  if (size < 0 || deletedCount < 0 || !pass(fieldCount) || takeCount() !== 0) return false;
  let found = 0;
  let foundDeleted = 0;
  for (; !isEnd(pack, at); found++) {
    const flags = pack[at]!;
    if (flags > (isDeletedFlag | hasSameFieldsFlag)) return false;
    if ((flags & isDeletedFlag) !== 0) foundDeleted++;
    at = nextEntry(pack, at);
    for (let left = 2; left > 0; left--) {
      if (isEnd(pack, at) || !isInteger(pack[at]!)) return false;
      at = nextEntry(pack, at);
    }
    const hasSameFields = (flags & hasSameFieldsFlag) !== 0;
    const ownFieldCount = hasSameFields ? fieldCount : takeCount();
    if (ownFieldCount < 0 || !pass(hasSameFields ? fieldCount : ownFieldCount * 2)) return false;
    if (takeCount() !== (hasSameFields ? 3 + fieldCount : 4 + ownFieldCount * 2)) return false;
  }
  return foundDeleted === deletedCount && found === size + deletedCount;
}
