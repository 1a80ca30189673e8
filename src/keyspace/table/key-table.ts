// The keys of a database by name, and by the slot that a name belongs to in Redis Cluster: a key is placed by its slot first, so that
// those of one slot lie together.
//
// A slot whose keys do not fit into one segment of the table gets a table of its own, by all 32 bits of the hash of the name: an application that gives
// all keys the same tag loses nothing by it. So does each pinned prefix.

import type { ByteString } from "../../base/byte-range.ts";
import { type PinnedPrefix, prefixOf } from "../../shard-state/pins.ts";
import { hashOf, hashSeed } from "../../values/collections/string-hash.ts";
import { nameBits, placingHashOf } from "./key-hash.ts";
import type { KeyRecords } from "../records/key-records.ts";
import { RowTable } from "./row-table.ts";

const slotBits = 32 - nameBits;
/** The directory of a table of its own has at most 2^this places. */
const ownDepthMax = 18;

/** The most keys for one `lookAhead`: a CPU does not overlap more cache misses. */
export const lookAheadMax = 32;
/** Scratch space of `lookAhead`, so that it allocates nothing. */
const rowsAhead = new Int32Array(lookAheadMax);
const hashesAhead = new Int32Array(lookAheadMax);
/** The hash of the last key is cached, because a key is often looked up twice in a row. Bytes are below 256, so this equals no key. */
const noKey = "\u0100";
let lastKey = noKey;
let lastHash = 0;
let lastSeed = 0;
/** The strings among the keys of the last `lookAhead` with their hashes, and which of them is likely to be looked for next. */
const keysAhead: string[] = new Array<string>(lookAheadMax + 1).fill(noKey);
const hashesOfKeysAhead = new Int32Array(lookAheadMax);
let nextAhead = 0;

interface PrefixTable extends PinnedPrefix {
  readonly table: RowTable;
}

export class KeyTable {
  readonly #records: KeyRecords;
  readonly #shared: RowTable;
  /** By slot; null while no slot has one. */
  #own: Map<number, RowTable> | null = null;
  /** Null while no prefix is pinned. */
  #pinned: readonly PrefixTable[] | null = null;
  #size = 0;

  /** `records` know the names of the rows that are added. */
  constructor(records: KeyRecords) {
    this.#records = records;
    this.#shared = new RowTable(records, slotBits);
  }

  get size(): number {
    return this.#size;
  }

  /** The row of `key`; 0 when there is none. */
  rowOf(key: ByteString): number {
    const hash = knownHashOf(key);
    const own = this.#ownTableOf(key, hash);
    return own === undefined ? this.#shared.find(key, hash) : own.find(key, ownHashOf(key));
  }

  /**
   * Loads into the CPU cache what `rowOf` and its caller will read for the first `count` of `keys`, at most
   * `lookAheadMax`. Each step is done for all keys before the next, so that the processor waits for all of them at once. Returns about how
   * many are there: a result keeps the compiler from leaving out what only reads.
   */
  lookAhead(keys: readonly ByteString[], count: number): number {
    const records = this.#records;
    const shared = this.#shared;
    rememberHashes(keys, count);
    let seen = 0;
    for (let i = 0; i < count; i++) seen |= shared.touch(hashesAhead[i]!);
    for (let i = 0; i < count; i++) rowsAhead[i] = shared.firstOf(hashesAhead[i]!);
    let known = 0;
    for (let i = 0; i < count; i++) if (records.rows.recordOf(rowsAhead[i]!) !== 0) known++;
    for (let i = 0; i < count; i++) seen |= records.touch(rowsAhead[i]!);
    return seen === 0 ? 0 : known;
  }

  /** Adds a row, whose name no other has. */
  add(key: ByteString, row: number): void {
    this.#size++;
    const hash = knownHashOf(key);
    const own = this.#ownTableOf(key, hash);
    if (own !== undefined) own.add(ownHashOf(key), row);
    else if (!this.#shared.add(hash, row)) this.#separate(hash >>> nameBits);
  }

  /** Takes out a row that is inside. */
  delete(key: ByteString, row: number): void {
    this.#size--;
    const hash = knownHashOf(key);
    const own = this.#ownTableOf(key, hash);
    if (own === undefined) return this.#shared.delete(hash, row);
    own.delete(ownHashOf(key), row);
    if (own.size === 0 && this.#own?.get(hash >>> nameBits) === own) this.#own.delete(hash >>> nameBits);
  }

  /** The row of `key` has another number. */
  renumber(key: ByteString, from: number, to: number): void {
    const hash = knownHashOf(key);
    const own = this.#ownTableOf(key, hash);
    if (own === undefined) this.#shared.renumber(hash, from, to);
    else own.renumber(ownHashOf(key), from, to);
  }

  /**
   * The rows of slots in a row, in an order of this process; the table must not change meanwhile. Takes time by their number, and 10 us for
   * every few thousand rows that lie beside them.
   */
  rowsIn(first: number, last = first): Iterable<number> {
    const rows = this.#shared.between(first, last, slotBits);
    const own = this.#ownTablesIn(first, last);
    return own.length === 0 ? rows : allOf([rows, ...own.map(([, table]) => table.rows())]);
  }

  /** How many rows a slot has. */
  countIn(slot: number): number {
    let count = this.#own?.get(slot)?.size ?? this.#shared.between(slot, slot, slotBits).length;
    for (const pin of this.#pinned ?? []) if (pin.slot === slot) count += pin.table.size;
    return count;
  }

  /** Adds to `counts` how many rows each slot in `[first, last]` has. Takes time by their number. */
  countEachIn(first: number, last: number, counts: Float64Array): void {
    this.#shared.countBetween(first, last, slotBits, counts);
    for (const [slot, { size }] of this.#ownTablesIn(first, last)) counts[slot]! += size;
  }

  /** From now on the keys with these prefixes are in their slots. O(keys) if a prefix is new, else O(keys of those that are gone). */
  pin(prefixes: readonly PinnedPrefix[]): void {
    const old = this.#pinned ?? [];
    const pinned = prefixes.map(({ prefix, slot }) => {
      const table =
        old.find((pin) => pin.prefix === prefix)?.table ?? new RowTable(this.#records, ownDepthMax);
      return { prefix, slot, table };
    });
    const added = pinned.filter(({ prefix }) => !old.some((pin) => pin.prefix === prefix));
    const gone = old.filter(({ prefix }) => !pinned.some((pin) => pin.prefix === prefix));
    const moved = gone.flatMap(({ table }) => table.rows().toArray());
    const unpinned = added.length === 0 ? [] : [this.#shared, ...(this.#own?.values() ?? [])];
    for (const table of unpinned)
      for (const row of table.rows())
        if (prefixOf(added, this.#records.nameOf(row)) !== undefined) moved.push(row);
    for (const row of moved) this.delete(this.#records.nameOf(row), row);
    this.#pinned = pinned.length === 0 ? null : pinned;
    for (const row of moved) this.add(this.#records.nameOf(row), row);
  }

  /** See `RowTable.discard`. */
  discard(countMax: number): boolean {
    if (this.#shared.discard(countMax)) return true;
    if (this.#pinned?.some(({ table }) => table.discard(countMax)) === true) return true;
    let left = countMax;
    for (const [slot, own] of this.#own ?? []) {
      if (own.discard(countMax)) return true;
      this.#own!.delete(slot);
      if (--left === 0) return true;
    }
    return false;
  }

  /** Undefined for a key of the shared table. */
  #ownTableOf(key: ByteString, hash: number): RowTable | undefined {
    const pin = this.#pinned === null ? undefined : prefixOf(this.#pinned, key);
    return pin === undefined ? this.#own?.get(hash >>> nameBits) : pin.table;
  }

  /** Each with its slot. */
  #ownTablesIn(first: number, last: number): (readonly [number, RowTable])[] {
    const pinned = (this.#pinned ?? []).map(({ slot, table }) => [slot, table] as const);
    return [...(this.#own ?? []), ...pinned].filter(([slot]) => slot >= first && slot <= last);
  }

  /** Gives a slot a table of its own. */
  #separate(slot: number): void {
    const own = new RowTable(this.#records, ownDepthMax);
    for (const row of this.#shared.between(slot, slot, slotBits)) {
      const key = this.#records.nameOf(row);
      this.#shared.delete(knownHashOf(key), row);
      own.add(ownHashOf(key), row);
    }
    this.#own ??= new Map();
    this.#own.set(slot, own);
  }
}

function* allOf(parts: readonly Iterable<number>[]): Generator<number, void, undefined> {
  for (const rows of parts) yield* rows;
}

function rememberHashes(keys: readonly ByteString[], count: number): void {
  if (lastSeed !== hashSeed()) forgetHashes();
  let stringCount = 0;
  for (let i = 0; i < count; i++) {
    const key = keys[i]!;
    const hash = (hashesAhead[i] = placingHashOf(key));
    if (typeof key !== "string") key.keyHash = hash;
    else {
      keysAhead[stringCount] = key;
      hashesOfKeysAhead[stringCount++] = hash;
    }
  }
  keysAhead[stringCount] = noKey;
  nextAhead = 0;
}

function forgetHashes(): void {
  lastSeed = hashSeed();
  lastKey = noKey;
  keysAhead[nextAhead] = noKey;
}

function knownHashOf(key: ByteString): number {
  if (typeof key !== "string") return key.keyHash === 0 ? (key.keyHash = placingHashOf(key)) : key.keyHash;
  if (lastSeed !== hashSeed()) forgetHashes();
  if (key === keysAhead[nextAhead]) lastHash = hashesOfKeysAhead[nextAhead++]!;
  else if (key !== lastKey) lastHash = placingHashOf(key);
  lastKey = key;
  return lastHash;
}

function ownHashOf(key: ByteString): number {
  return hashOf(key) || 1;
}
