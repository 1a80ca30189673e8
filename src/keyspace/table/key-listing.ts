// The keys of a database without asking for their names: in the order of creation, or drawn at random. Nothing here changes a key.

import type { Random } from "../../base/random.ts";
import type { KeyEntry, ScanStep } from "../key-entry.ts";
import type { Timeline } from "../timeline.ts";
import type { KeyStore } from "./key-store.ts";

const { MAX_SAFE_INTEGER } = Number;

/** RANDOMKEY tries this often to hit a live key before it walks to the next one, as Redis does. */
const randomTriesMax = 100;

/** A view for one use: it does not follow a flush or a swap of its database. */
export class KeyListing {
  readonly #keys: KeyStore;
  readonly #timeline: Timeline;
  readonly #dbIndex: number;

  constructor(keys: KeyStore, timeline: Timeline, dbIndex: number) {
    this.#keys = keys;
    this.#timeline = timeline;
    this.#dbIndex = dbIndex;
  }

  /** A stored key drawn evenly, or one with a deadline; undefined without any, or when its deadline has come. */
  sample(random: Random, isVolatile: boolean): KeyEntry | undefined {
    const { deadlines, order } = this.#keys;
    if (isVolatile && deadlines.size === 0) return undefined;
    const row = isVolatile ? deadlines.rowAt(random.below(deadlines.size)) : order.random(random);
    return row === 0 || this.#keys.isExpired(row, this.#timeline.dueMs) ? undefined : this.#keys.entryOf(row);
  }

  /** A live key drawn evenly; undefined when there is none. */
  randomEntry(random: Random): KeyEntry | undefined {
    const { order, rows } = this.#keys;
    let row = 0;
    for (let tries = 0; tries < randomTriesMax; tries++) {
      row = order.random(random);
      if (row === 0) return undefined;
      if (this.#isListed(row)) return this.#keys.entryOf(row);
    }
    // Staged keys are among the newest.
    if (this.#timeline.stagings.size > 0) row = order.ascending().next().value ?? row;
    // Nearly all stored keys wait to be freed: take the next live one.
    for (const older of order.descendingFrom(rows.sequenceOf(row)))
      if (this.#isListed(older)) return this.#keys.entryOf(older);
    for (const any of order.descendingFrom(MAX_SAFE_INTEGER))
      if (this.#isListed(any)) return this.#keys.entryOf(any);
    return undefined;
  }

  /**
   * One step of a walk over all keys, from the newest to the oldest: visits up to `count` stored keys from `cursor` on (0 =
   * from the start) and returns the live ones. A key that is there for the whole walk is returned once; keys created
   * meanwhile are not and cannot prolong it. The cursor is the sequence of the key to visit next, the same on every
   * replica, and good for ever. `count` is at least 1. With `showsAll`, expired and staged keys are returned too.
   */
  scan(cursor: number, count: number, showsAll: boolean = false): ScanStep {
    const entries: KeyEntry[] = [];
    let visited = 0;
    const { order, rows } = this.#keys;
    for (const row of order.descendingFrom(cursor === 0 ? MAX_SAFE_INTEGER : cursor)) {
      if (visited === count) return { cursor: rows.sequenceOf(row), entries };
      visited += 1;
      if (showsAll || this.#isListed(row)) entries.push(this.#keys.entryOf(row));
    }
    return { cursor: 0, entries };
  }

  /** The live keys, oldest first. The database must not change meanwhile. */
  *entries(): Generator<KeyEntry, void, undefined> {
    for (const row of this.#keys.order.ascending()) if (this.#isListed(row)) yield this.#keys.entryOf(row);
  }

  /** All stored keys, oldest first, those that wait to be freed included: what a digest or a snapshot must cover. */
  *storedEntries(): Generator<KeyEntry, void, undefined> {
    for (const row of this.#keys.order.ascending()) yield this.#keys.entryOf(row);
  }

  /** Neither expired nor staged by a slot migration. */
  #isListed(row: number): boolean {
    const keys = this.#keys;
    return !keys.isExpired(row, this.#timeline.dueMs) && !this.#timeline.isStaged(this.#dbIndex, keys, row);
  }
}
