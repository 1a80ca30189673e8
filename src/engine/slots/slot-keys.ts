// The keys of some slots, in steps: to copy them and to free them. A copy goes on under another leader where it was, so the steps go by the
// order of creation, which replicas share. The index of keys by slot has an order of each process: what it finds is put in order first.

import type { Database } from "../../keyspace/database.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { KeyHandle } from "../../keyspace/table/slot-index.ts";
import { slotOfKey } from "../../sharding/state/pins.ts";
import { hasSlot, type SlotRange } from "../../sharding/state/slots.ts";

/** Where a walk goes on. */
export interface WalkPlace {
  readonly dbIndex: number;
  /** 0 at the beginning of the database. */
  readonly cursor: number;
}

export const walkStart: WalkPlace = { dbIndex: 0, cursor: 0 };

export interface WalkStep {
  /** Number of the database that all of them are in. */
  readonly dbIndex: number;
  /** Good for the command that runs. */
  readonly found: readonly KeyEntry[];
  /** Null at the end. */
  readonly next: WalkPlace | null;
}

/** Slots in a row that are looked into in a step. */
const slotsPerStep = 128;
const foundPerStep = 1000;
/** So many keys are kept in mind. Where there are more, each step looks at the next keys of all slots. */
const knownMax = 50_000;
const scannedPerStep = 2000;

/**
 * A walk over the live keys of all databases that are in some slots. Keys that are there all the while come once each; the order is the
 * same on all replicas: by database, the newest first.
 */
export class SlotWalk {
  readonly #slots: readonly SlotRange[];
  /** Slots that have yet to be looked into, the last first; null once all keys are known, or too many. */
  #unseen: SlotRange[] | null;
  /** By database; null when there are too many. */
  #known: KeyHandle[][] | null = [];
  #knownCount = 0;

  constructor(slots: readonly SlotRange[]) {
    this.#slots = slots;
    this.#unseen = slots.toReversed();
  }

  /** Finds some of the keys from `place` on, or none when it has yet to look for them. */
  step(keyspace: Keyspace, place: WalkPlace): WalkStep {
    const { dbIndex, cursor } = place;
    if (this.#unseen !== null) {
      this.#scanStep(keyspace, this.#unseen);
      return { dbIndex, found: [], next: place };
    }
    if (this.#known === null) return this.#stepOverAll(keyspace, place);
    const keys = this.#known[dbIndex] ?? [];
    const index = keyspace.db(dbIndex).bySlot();
    const found: KeyEntry[] = [];
    let at = cursor === 0 ? 0 : firstAtMost(keys, cursor);
    for (; at < keys.length && found.length < foundPerStep; at++) {
      const entry = index.entryOf(keys[at]!);
      if (entry !== undefined) found.push(entry);
    }
    const following = keys[at];
    if (following !== undefined) return { dbIndex, found, next: { dbIndex, cursor: following.sequence } };
    const next = this.#known.findIndex((others, other) => other > dbIndex && others.length > 0);
    return { dbIndex, found, next: next < 0 ? null : { dbIndex: next, cursor: 0 } };
  }

  /** Looks into some more slots. */
  #scanStep({ databases }: Keyspace, unseen: SlotRange[]): void {
    const known = (this.#known ??= []);
    const range = unseen.pop();
    if (range === undefined) {
      for (const keys of known) keys.sort((one, other) => other.sequence - one.sequence);
      this.#unseen = null;
      return;
    }
    const last = Math.min(range.last, range.first + slotsPerStep - 1);
    if (last < range.last) unseen.push({ first: last + 1, last: range.last });
    for (const { index, size } of databases) {
      const most = knownMax + 1 - this.#knownCount;
      const keys =
        size === 0 ? [] : databases[index]!.bySlot().keyHandlesIn({ first: range.first, last }, most);
      known[index] = (known[index] ?? []).concat(keys);
      this.#knownCount += keys.length;
    }
    if (this.#knownCount <= knownMax) return;
    this.#known = null;
    this.#unseen = null;
  }

  #stepOverAll({ databases, pins }: Keyspace, { dbIndex, cursor }: WalkPlace): WalkStep {
    const step = databases[dbIndex]?.listing.scan(cursor, scannedPerStep);
    const found = (step?.entries ?? []).filter(({ key }) =>
      hasSlot(this.#slots, slotOfKey(pins, dbIndex, key)),
    );
    if (step !== undefined && step.cursor !== 0)
      return { dbIndex, found, next: { dbIndex, cursor: step.cursor } };
    const next = databases.find(({ index, size }) => index > dbIndex && size > 0);
    return { dbIndex, found, next: next === undefined ? null : { dbIndex: next.index, cursor: 0 } };
  }
}

/** The names of a database's live keys in the slots, sorted. Not in steps: for slots that should be empty. */
export function namesInSlots(database: Database, slots: readonly SlotRange[]): string[] {
  const index = database.bySlot();
  const handles = database.size === 0 ? [] : slots.flatMap((range) => index.keyHandlesIn(range, Infinity));
  return handles.flatMap((handle) => index.entryOf(handle)?.key ?? []).sort();
}

/** The place of the first of the keys, newest first, that is no newer than `sequence`. */
function firstAtMost(keys: readonly KeyHandle[], sequence: number): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]!.sequence > sequence) low = middle + 1;
    else high = middle;
  }
  return low;
}
