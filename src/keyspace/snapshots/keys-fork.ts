// The keys of a database as they were at one moment, read while commands go on changing them: by a snapshot in the order of their creation,
// or by a query by name. The fork is notified before each change, and a key that may still be read is kept with a fork of its value.
//
//   sequence     1 … reached │ reached + 1 …                             … last │ created since
//                    read    │ live entries not changed since, and those kept   │

import { assert } from "../../base/assert.ts";
import { forkOf, type Value } from "../../values/value.ts";
import { KeyEntry, type WrittenKey } from "../key-entry.ts";
import type { KeyStore } from "../table/key-store.ts";
import type { Timeline } from "../timeline.ts";
import { KeptKeys } from "./kept-keys.ts";

/** What a database was at the moment of a fork, beside its keys. */
export interface ForkedDatabase {
  readonly index: number;
  /** The highest sequence given to a key until then. */
  readonly lastSequence: number;
}

/** From `Database.fork`. It stays with the keys when their database is swapped or flushed, and has to be released. */
export class KeysFork implements ForkedDatabase {
  readonly index: number;
  readonly lastSequence: number;
  /** Only the keys for which this holds are read. It is asked just before a key first changes. */
  isWanted: ((entry: KeyEntry) => boolean) | null = null;
  readonly #keys: KeyStore;
  readonly #timeline: Timeline;
  /** Changes of a later revision came after the fork. */
  readonly #revision: number;
  /** Keys not read yet that were changed or removed since, as they were; null before the first. */
  #kept: KeptKeys | null = null;
  /** The sequence of the key that `next` has returned last. */
  #reached = 0;
  /** The live entries behind it, the next of them, and what the order had lost when they were asked for. */
  #rest: Iterator<number, void, undefined> | null = null;
  /** A row; 0 behind the last. */
  #ahead = 0;
  #removals = 0;

  constructor({ index, lastSequence }: ForkedDatabase, keys: KeyStore, timeline: Timeline) {
    this.index = index;
    this.lastSequence = lastSequence;
    this.#keys = keys;
    this.#timeline = timeline;
    this.#revision = timeline.revision;
    keys.forks = [...keys.forks, this];
  }

  /** False once the keys' tier has been closed, because the node has loaded other data. */
  get isReadable(): boolean {
    return this.#keys.tiered?.tier.isClosed !== true;
  }

  /** The memory of the keys that are kept, without their pages. */
  get keptBytes(): number {
    const store = this.#kept?.store;
    return store === undefined
      ? 0
      : store.dataBytes - store.records.cold.totalBytes - store.records.pagedBytes;
  }

  /**
   * The next key, oldest first, those that wait to be freed included; undefined after the last. It is valid until other work has its turn, so
   * fork a value that takes longer to read.
   */
  next(): WrittenKey | undefined {
    const kept = this.#kept;
    const live = this.#nextLive(Math.min(this.lastSequence, kept?.firstSequence ?? Infinity));
    // A key may have been kept and not changed after all: then it is in both places.
    const isKeptNext = kept !== null && kept.firstSequence <= (live?.sequence ?? this.lastSequence);
    const next = isKeptNext ? kept.takeFirst() : live;
    if (next === undefined) return undefined;
    this.#reached = next.sequence;
    return next;
  }

  /** The value of a wanted key, which `next` has not passed; not to be changed, or used after a pause. Undefined if there was no such key. */
  get(key: string): Value | undefined {
    const kept = this.#kept?.get(key);
    if (kept !== undefined) return kept;
    const { records, rows, table } = this.#keys;
    const row = table.rowOf(key);
    return row !== 0 && rows.versionOf(row) <= this.#revision ? records.seenValueOf(row) : undefined;
  }

  /** Whether a key with this sequence and version is among the live keys of the fork. */
  hasLive(sequence: number, version: number): boolean {
    const row = this.#keys.order.rowOf(sequence);
    return row !== 0 && this.#keys.rows.versionOf(row) === version;
  }

  /** To be called before anything about `entry` changes but its time of access. */
  keep(entry: KeyEntry): void {
    if (!this.#isOwed(entry) || this.isWanted?.(entry) === false) return;
    this.#kept ??= new KeptKeys(this.#timeline.openCollections, this.#keys.tiered?.tier ?? null);
    if (entry.isCold) this.#kept.addCold(entry);
    else this.#kept.add(entry, entry.longText ?? forkOf(entry.value));
  }

  /** To be called after a value was changed in place. */
  checkKept(entry: KeyEntry): void {
    assert(this.isWanted !== null || !this.#isOwed(entry), "a key that was kept before it changed");
  }

  /** Ends the reading. Later calls do nothing. */
  release(): void {
    const kept = this.#kept;
    this.#keys.forks = this.#keys.forks.filter((each) => each !== this);
    this.#kept = null;
    if (kept === null) return;
    kept.deleteTaken();
    this.#timeline.discarded.add(kept.store);
  }

  /** It is as it was, may be read, and was not kept yet. */
  #isOwed(entry: KeyEntry): boolean {
    return (
      entry.version <= this.#revision && entry.sequence > this.#reached && this.#kept?.has(entry.key) !== true
    );
  }

  /** The next live key that is as it was, up to `sequenceMax`: behind a kept one there may be millions that have all changed. */
  #nextLive(sequenceMax: number): WrittenKey | undefined {
    const { order, rows } = this.#keys;
    if (this.#rest === null || this.#removals !== order.removals) {
      this.#removals = order.removals;
      this.#rest = order.ascendingAfter(this.#reached);
      this.#ahead = this.#rest.next().value ?? 0;
    }
    while (this.#ahead !== 0) {
      const row = this.#ahead;
      const sequence = rows.sequenceOf(row);
      if (sequence > sequenceMax) return undefined;
      if (sequence > this.#reached && rows.versionOf(row) <= this.#revision)
        return new KeyEntry(this.#keys, row, null, true);
      this.#ahead = this.#rest.next().value ?? 0;
    }
    return undefined;
  }
}
