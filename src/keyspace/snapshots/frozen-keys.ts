// The keys of a database as they were at one moment, read while commands go on changing them. A process that could fork would
// leave that to the system's copy-on-write; here whoever is about to change a key says so, and a key that was not read yet is
// kept as it was.
//
//   sequence     1 … reached │ reached + 1 …                             … last │ created since
//                    read    │ live entries not changed since, and those kept   │
//
// Most values never change themselves but are replaced, so keeping a key means to remember the old one. A collection
// changes in place and is copied before, which takes time by its size: a moment that would take too much of it is lost.

import { KeptKeys } from "./kept-keys.ts";
import { KeyEntry, type StoredKey, type WrittenKey } from "../key-entry.ts";
import type { KeyStore } from "../table/key-store.ts";
import { copyOf, isString, type Value } from "../../values/value.ts";

/** So many elements may be copied between two steps of reading: 2 to 5 ms. */
const copiedElementsMax = 150_000;
/** A string that changes in place is copied as fast as a collection of so many times fewer elements. */
const bytesPerElement = 256;

/** What can no longer be read as it was, and why. */
export class MomentLostError extends Error {
  override readonly name = "MomentLostError";
}

/** One moment, for all databases of a keyspace. */
export class Moment {
  /** Changes of a later revision came after it. */
  readonly revision: number;
  #copiedElements = 0;
  #loss: string | null = null;

  constructor(revision: number) {
    this.revision = revision;
  }

  get isLost(): boolean {
    return this.#loss !== null;
  }

  lose(why: string): void {
    this.#loss ??= why;
  }

  /** A step of reading begins. Throws a {@link MomentLostError}. */
  resume(): void {
    if (this.#loss !== null) throw new MomentLostError(this.#loss);
    this.#copiedElements = 0;
  }

  /** A value that stays as `value` is now; anything when that would take too long, and the moment is lost. */
  copyOf(value: Value): Value {
    if (typeof value !== "object") return value;
    this.#copiedElements += isString(value) ? value.length / bytesPerElement : value.size;
    if (this.#copiedElements <= copiedElementsMax) return copyOf(value);
    this.lose("too much changed in large collections");
    return 0;
  }
}

/** The keys of one database at a {@link Moment}; see the file's header. */
export class FrozenKeys {
  /** Number of the database at that moment. */
  readonly index: number;
  /** The highest sequence given to a key until then. */
  readonly lastSequence: number;
  readonly #moment: Moment;
  readonly #keys: KeyStore;
  /** Keys not read yet that were changed or removed since, as they were; null before the first. */
  #kept: KeptKeys | null = null;
  /** No database has the keys any more. */
  #isAlone = false;
  /** Of the key read last. */
  #reached = 0;
  /** The live entries behind it, the next of them, and what the order had lost when they were asked for. */
  #rest: Iterator<number, void, undefined> | null = null;
  /** A row; 0 behind the last. */
  #ahead = 0;
  #removals = 0;
  /** Sequence of the key whose value is being read; 0 for none. */
  #inHand = 0;

  constructor(index: number, lastSequence: number, keys: KeyStore, moment: Moment) {
    this.index = index;
    this.lastSequence = lastSequence;
    this.#keys = keys;
    this.#moment = moment;
  }

  /**
   * The next key, oldest first, those that wait to be freed included; undefined after the last. It is as it was until other work has its
   * turn, and also after that while it is held.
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

  /** The value of `key`, which came last, is read in several steps; null when it has been. A change meanwhile loses the moment. */
  hold(key: StoredKey | null): void {
    this.#inHand = key?.sequence ?? 0;
  }

  /** To be called before anything about `entry` changes but its time of access. `isValueDone`: its value is never used again. */
  keep(entry: KeyEntry, isValueDone = false): void {
    if (!this.#isOwed(entry)) return;
    this.#kept ??= new KeptKeys(this.#keys.tiered?.tier);
    if (entry.isCold) return this.#kept.addCold(entry);
    const { longText } = entry;
    if (longText !== null) return this.#kept.add(entry, longText);
    const { value } = entry;
    this.#kept.add(entry, isValueDone ? value : this.#moment.copyOf(value));
  }

  /** The memory of the keys that are kept. */
  get keptBytes(): number {
    return this.#kept === null ? 0 : this.#kept.store.dataBytes - this.#kept.store.records.cold.totalBytes;
  }

  /** Their database has let go of all keys at once: they stay as they are from now on. */
  leaveAlone(): void {
    this.#isAlone = true;
  }

  /** What nobody needs once the reading is over. */
  get leftOver(): readonly KeyStore[] {
    const kept = this.#kept === null ? [] : [this.#kept.store];
    return this.#isAlone ? [...kept, this.#keys] : kept;
  }

  /** A value was changed in place: nothing could be kept of it now. */
  noteChange(entry: KeyEntry): void {
    if (this.#isOwed(entry)) this.#moment.lose(`${entry.key} was changed without copy-on-write`);
  }

  /** It is as it was, will be read, and was not kept yet. */
  #isOwed(entry: KeyEntry): boolean {
    if (entry.version > this.#moment.revision || this.#moment.isLost) return false;
    if (entry.sequence === this.#inHand)
      this.#moment.lose("a large collection was changed while it was read");
    return entry.sequence > this.#reached && this.#kept?.has(entry.key) !== true;
  }

  #seen(row: number): WrittenKey {
    return new KeyEntry(this.#keys, row, null, true);
  }

  /** The next live key that is as it was, up to `sequenceMax`: behind a kept one there may be millions that have all changed. */
  #nextLive(sequenceMax: number): WrittenKey | undefined {
    const { order, rows } = this.#keys;
    const { revision } = this.#moment;
    if (this.#rest === null || this.#removals !== order.removals) {
      this.#removals = order.removals;
      this.#rest = order.ascendingAfter(this.#reached);
      this.#ahead = this.#rest.next().value ?? 0;
    }
    while (this.#ahead !== 0) {
      const row = this.#ahead;
      const sequence = rows.sequenceOf(row);
      if (sequence > sequenceMax) return undefined;
      const version = rows.versionOf(row);
      const isRead = sequence <= this.#reached;
      if (!isRead && version <= revision) return this.#seen(row);
      this.#ahead = this.#rest.next().value ?? 0;
    }
    return undefined;
  }
}
