// Lists the keys of some slots in steps, to copy or free them. A new leader resumes a copy where the old one stopped, so the steps
// follow the order of creation, which is the same on all replicas. The index of keys by slot has a different order in each
// process, so its results are sorted first.

import { firstWhere } from "../../base/binary-search.ts";
import type { Database } from "../../keyspace/database.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { KeyHandle } from "../../keyspace/table/slot-index.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { hasSlot, rangesOf, slotCount, type SlotRange } from "../../shard-state/slots.ts";

/** The position at which a walk continues. */
export interface WalkPlace {
  readonly dbIndex: number;
  /** 0 at the beginning of the database. */
  readonly cursor: number;
}

export const walkStart: WalkPlace = { dbIndex: 0, cursor: 0 };

export interface WalkStep {
  /** The database of all keys in `found`. */
  readonly dbIndex: number;
  /** Valid only during the running command. */
  readonly found: readonly KeyEntry[];
  /** Null at the end. */
  readonly next: WalkPlace | null;
}

/** How many consecutive slots one step scans. */
const slotsPerStep = 128;
const foundPerStep = 1000;
/** The most key handles that a walk keeps. With more keys than that, each step scans the next keys of all slots instead. */
const knownMax = 50_000;
const scannedPerStep = 2000;

/**
 * A walk over the live keys of some slots in all databases. A key that exists throughout the walk is returned once. The order is
 * the same on all replicas: by database, then the newest key first.
 */
export class SlotWalk {
  readonly #slots: readonly SlotRange[];
  /** The slots that have yet to be scanned, in reverse order; null once all keys are known, or too many. */
  #unseen: SlotRange[] | null;
  /** By database; null when there are too many. */
  #known: KeyHandle[][] | null = [];
  #knownCount = 0;

  constructor(slots: readonly SlotRange[]) {
    this.#slots = slots;
    this.#unseen = slots.toReversed();
  }

  /** Returns some keys from `place` on, or none while the slots are still being scanned. */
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

  /** Collects the key handles of some more slots. */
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

/** The sorted names of a database's live keys in the slots. It runs in one step, so it is for slots that should be empty. */
export function namesInSlots(database: Database, slots: readonly SlotRange[]): string[] {
  const index = database.bySlot();
  const handles = database.size === 0 ? [] : slots.flatMap((range) => index.keyHandlesIn(range, Infinity));
  return handles.flatMap((handle) => index.entryOf(handle)?.key ?? []).sort();
}

/** The index of the first key that is no newer than `sequence`; `keys` are sorted newest first. */
function firstAtMost(keys: readonly KeyHandle[], sequence: number): number {
  return firstWhere(0, keys.length, (at) => keys[at]!.sequence <= sequence);
}

const counts = new Float64Array(slotCount);

/** Takes time by the number of keys that are not covered, which is 0 unless slots migrate. */
export function countInSlots(db: Database, covers: (slot: number) => boolean): number {
  let count = db.size;
  for (const range of count === 0 ? [] : rangesOf((slot) => !covers(slot))) {
    db.bySlot().countEachIn(range, counts.fill(0, range.first, range.last + 1));
    for (let slot = range.first; slot <= range.last; slot++) count -= counts[slot]!;
  }
  return count;
}
