// The listpack: a row of byte strings in one block of bytes, the compact form of every small collection and of the nodes of
// lists and streams. The bytes are those of Redis (listpack.c), so that DUMP and RDB files copy them as they are.
//
//   all bytes: 4   count: 2   entries …   ff           numbers are written lowest byte first
//
// Entries (listpack-entry.ts) are addressed by the offset at which they begin. Functions that change a pack return the one that holds the result: it was changed in place if
// there was room, and is a new one otherwise. Bytes behind the end are room to grow.

import { assert } from "../../base/assert.ts";
import type { ByteString } from "../../base/byte-range.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import {
  entryBytes,
  headBytes,
  isText,
  isThisInteger,
  lengthBytes,
  sizeOf,
  writeEntry,
  writeLength,
} from "./listpack-entry.ts";

export type Listpack = Buffer;

/** Offset of the first entry, or of the end when there is none. */
export const firstEntry = 6;
const endMark = 0xff;
const endBytes = 1;

/** More entries than this are not counted in the header. All packs but the nodes of streams stay below. */
export const countedEntriesMax = 0xfffe;
/** What the header says then. */
const notCounted = 0xffff;

/** The size of the reused buffers in which commands change small collections (packed-collection.ts). A pack in one is never shrunk. */
export const workspaceBytes = 4097;

/** A pack without entries, with room for a few, or for `expectedBytes` in all. */
export function emptyListpack(expectedBytes = 0): Listpack {
  return emptied(Buffer.allocUnsafeSlow(Math.max(capacityFor(firstEntry + endBytes), expectedBytes)));
}

/** Makes a pack without entries of any buffer. */
export function emptied(pack: Buffer): Listpack {
  setBytesOfPack(pack, firstEntry + endBytes);
  pack[4] = pack[5] = 0;
  pack[firstEntry] = endMark;
  return pack;
}

/** How many bytes are in use, header and end included. */
export function bytesOfPack(pack: Listpack): number {
  return (pack[0]! | (pack[1]! << 8) | (pack[2]! << 16) | (pack[3]! << 24)) >>> 0;
}

function setBytesOfPack(pack: Listpack, bytes: number): void {
  pack[0] = bytes;
  pack[1] = bytes >>> 8;
  pack[2] = bytes >>> 16;
  pack[3] = bytes >>> 24;
}

/** How many entries there are, up to {@link countedEntriesMax}. */
export function entryCount(pack: Listpack): number {
  return pack[4]! | (pack[5]! << 8);
}

/** Whether `offset` is behind the last entry. */
export function isEnd(pack: Listpack, offset: number): boolean {
  return pack[offset] === endMark;
}

/** The offset behind the last entry. */
export function endOf(pack: Listpack): number {
  return bytesOfPack(pack) - endBytes;
}

/** The entry behind the one at `offset`, or the end. */
export function nextEntry(pack: Listpack, offset: number): number {
  const size = entryBytes(pack, offset);
  return offset + size + lengthBytes(size);
}

/** The entry before the one at `offset`, which may be the end; -1 before the first. */
export function previousEntry(pack: Listpack, offset: number): number {
  if (offset === firstEntry) return -1;
  let at = offset - 1;
  let size = pack[at]! & 0x7f;
  for (let weight = 0x80; pack[at]! > 0x7f; weight *= 0x80) size += (pack[--at]! & 0x7f) * weight;
  return at - size;
}

/** The entry at place `index`, which is in `[0, count)`. Walks from the nearer end. */
export function entryAt(pack: Listpack, index: number): number {
  const count = entryCount(pack);
  if (index <= count >>> 1) {
    let offset = firstEntry;
    for (let left = index; left > 0; left--) offset = nextEntry(pack, offset);
    return offset;
  }
  let offset = endOf(pack);
  for (let left = count - index; left > 0; left--) offset = previousEntry(pack, offset);
  return offset;
}

/**
 * The first entry from `offset` on that is `text`, looking at every `step`th; -1 when there is none. `offset` may be the end.
 */
export function findEntry(pack: Listpack, text: ByteString, offset: number, step: number): number {
  const integer = parseInteger(text);
  let at = offset;
  while (pack[at] !== endMark) {
    if (integer === null ? isText(pack, at, text) : isThisInteger(pack, at, integer)) return at;
    for (let left = step; left > 0; left--) {
      at = nextEntry(pack, at);
      assert(at < pack.length, "a pack that ends");
    }
  }
  return -1;
}

/** Inserts a byte string, or a safe integer that stands for its digits, at `offset`, an entry or the end. */
export function insertEntry(pack: Listpack, offset: number, element: ByteString | number): Listpack {
  const text = typeof element === "number" ? "" : element;
  const integer = typeof element === "number" ? element : parseInteger(element);
  const size = sizeOf(text, integer);
  const larger = withRoom(pack, offset, 0, size + lengthBytes(size));
  writeEntry(larger, offset, text, integer);
  addToCount(larger, 1);
  return larger;
}

/** Adds a byte string at the end, or an integer, which stands for its digits. The pack may have any number of entries. */
export function appendEntry(pack: Listpack, element: ByteString | number | bigint): Listpack {
  const isInteger = typeof element === "number" || typeof element === "bigint";
  const text = isInteger ? "" : element;
  const integer = isInteger ? element : parseInteger(element);
  const size = sizeOf(text, integer);
  const offset = endOf(pack);
  const end = offset + size + lengthBytes(size);
  const larger = end < pack.length ? pack : withRoom(pack, offset, 0, end - offset);
  writeEntry(larger, offset, text, integer);
  larger[end] = endMark;
  larger.writeUInt32LE(end + endBytes, 0);
  larger.writeUInt16LE(Math.min(entryCount(larger) + 1, notCounted), 4);
  return larger;
}

/** Puts `text` in the place of the entry at `offset`. */
export function replaceEntry(pack: Listpack, offset: number, text: ByteString): Listpack {
  const integer = parseInteger(text);
  const size = sizeOf(text, integer);
  const larger = withRoom(pack, offset, nextEntry(pack, offset) - offset, size + lengthBytes(size));
  writeEntry(larger, offset, text, integer);
  return larger;
}

/** Takes out the `count` entries from `offset` on. */
export function removeEntries(pack: Listpack, offset: number, count: number): Listpack {
  let end = offset;
  for (let left = count; left > 0; left--) end = nextEntry(pack, end);
  const smaller = withRoom(pack, offset, end - offset, 0);
  addToCount(smaller, -count);
  return smaller;
}

/** How many bytes `text` takes as an entry. */
export function bytesOfEntry(text: ByteString): number {
  const size = sizeOf(text, parseInteger(text));
  return size + lengthBytes(size);
}

/** A pack of the same entries without room to grow. */
export function copyOfPack(pack: Listpack): Listpack {
  const copy = Buffer.allocUnsafeSlow(bytesOfPack(pack));
  pack.copy(copy, 0, 0, copy.length);
  return copy;
}

/** The entries of both, in a pack of their own. */
export function joinedPacks(first: Listpack, second: Listpack): Listpack {
  const from = endOf(first);
  const joined = Buffer.allocUnsafeSlow(from + bytesOfPack(second) - firstEntry);
  first.copy(joined, 0, 0, from);
  second.copy(joined, from, firstEntry, bytesOfPack(second));
  joined.writeUInt32LE(joined.length, 0);
  joined.writeUInt16LE(entryCount(first) + entryCount(second), 4);
  return joined;
}

/**
 * The entries that `bytes` hold, as a pack of their own; null when they are not a sound listpack, or hold more than
 * `countMax`. Everything is checked, so that no walk over the result can leave it.
 *
 * The length behind each entry is rewritten: a wrong one can reach back into the entry, and still be read correctly until that changes.
 * Versions before 0.15 stored such lengths in snapshots, which are therefore read with `ignoresLengths`.
 */
export function checkedListpack(
  bytes: Uint8Array,
  countMax = countedEntriesMax,
  ignoresLengths = false,
): Listpack | null {
  const pack = Buffer.allocUnsafeSlow(bytes.length);
  pack.set(bytes);
  if (pack.length < firstEntry + endBytes || bytesOfPack(pack) !== pack.length) return null;
  if (pack[pack.length - 1] !== endMark) return null;
  let count = 0;
  let offset = firstEntry;
  while (offset < pack.length - endBytes) {
    const head = pack[offset]!;
    if (head > 0xf4 || offset + headBytes(head) >= pack.length) return null;
    const next = nextEntry(pack, offset);
    if (next >= pack.length || (!ignoresLengths && previousEntry(pack, next) !== offset)) return null;
    const size = entryBytes(pack, offset);
    writeLength(pack, offset + size, size);
    offset = next;
    count++;
  }
  if (offset !== pack.length - endBytes || count > countMax) return null;
  const stored = entryCount(pack);
  if (stored !== count && stored !== notCounted) return null;
  pack.writeUInt16LE(Math.min(count, notCounted), 4);
  return pack;
}

/**
 * The pack with `added` bytes at `offset` in the place of `removed`, to be written by the caller. It has room for a quarter
 * more when it had to be made anew: adding to a pack one by one then copies each byte a few times only.
 */
function withRoom(pack: Listpack, offset: number, removed: number, added: number): Listpack {
  const total = bytesOfPack(pack);
  const needed = total - removed + added;
  // A pack that has become half empty is reallocated too.
  const isSparse = added < removed && needed * 2 + 64 < pack.length && pack.length !== workspaceBytes;
  if (needed <= pack.length && !isSparse) {
    if (removed !== added) pack.copyWithin(offset + added, offset + removed, total);
    setBytesOfPack(pack, needed);
    return pack;
  }
  const fresh = Buffer.allocUnsafeSlow(capacityFor(needed));
  pack.copy(fresh, 0, 0, offset);
  pack.copy(fresh, offset + added, offset + removed, total);
  fresh.writeUInt32LE(needed, 0);
  return fresh;
}

function addToCount(pack: Listpack, difference: number): void {
  const count = entryCount(pack) + difference;
  assert(count <= countedEntriesMax, "no more entries than the header counts");
  pack[4] = count & 0xff;
  pack[5] = count >>> 8;
}

/** The runtime allocates memory in steps of so many bytes. */
const allocationBytes = 16;

/** For a pack of so many bytes: a quarter more, so that adding one by one copies each byte a few times only, and a step. */
function capacityFor(bytes: number): number {
  return (bytes + (bytes >>> 2) + 2 * allocationBytes - 1) & -allocationBytes;
}
