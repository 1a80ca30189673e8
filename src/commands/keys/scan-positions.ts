// The cursor of SCAN over all shards. It depends on the names of keys alone, so it means the same on every node, wherever slots migrate:
//
//   cursor = version of the pinned prefixes: 6 bits | 0 | position
//   position = slot: 14 bits | hash of the name: 32 bits
//
// A step returns the keys in `[from, to)`, and `to` is the next cursor. So a scan returns no key twice. The slot is that of the
// name also in a pinned database, whose steps then list no more keys than those of any other. Pinning a prefix gives its keys other
// positions, so a scan of an older version starts over.

import type { Database } from "../../keyspace/database.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { noPins, type Pins, slotOfName } from "../../shard-state/pins.ts";
import { slotCount } from "../../shard-state/slots.ts";

export const positionsPerSlot = 2 ** 32;
export const endPosition = slotCount * positionsPerSlot;
const positionsPerVersion = 2 * endPosition;
const versionCount = 63;

/** A step within a slot lists all of its keys, so a slot is returned in about so many steps at most, whatever COUNT is. */
const stepsPerSlotMax = 32;
const firstWindowSlots = 8;

export interface PositionStep {
  readonly from: number;
  /** Equal to `from` if the shard does not serve that slot. */
  readonly to: number;
  /** About how many keys are in the step. */
  readonly passedCount: number;
  /** How many keys `entriesOfStep` looks at. */
  readonly listedCount: number;
}

const counts = new Float64Array(slotCount);

/** The part of a cursor that names the version of the pinned prefixes; 0 while there are none. */
export function cursorBaseOf({ epoch, prefixes }: Pins): number {
  return prefixes.length === 0 ? 0 : (1 + (epoch % versionCount)) * positionsPerVersion;
}

/** The position in a cursor. From `endPosition` on, the scan is over. */
export function positionIn(cursor: number): number {
  return Number.isSafeInteger(cursor) ? Math.min(cursor % positionsPerVersion, endPosition) : endPosition;
}

/** Where a scan finds the key. */
export function positionOfName(pins: Pins, name: string): number {
  return slotOfName(pins, name) * positionsPerSlot + Bun.hash.xxHash32(name);
}

/** The slot of the keys at a position. */
export function slotAt(position: number): number {
  return Math.floor(position / positionsPerSlot);
}

/** The step with about `count` keys. It ends before the first slot that is not served. */
export function stepAtPosition(
  db: Database,
  isServed: (slot: number) => boolean,
  from: number,
  count: number,
): PositionStep {
  let passedCount = 0;
  let listedCount = 0;
  let to = from;
  let countedEnd = 0;
  for (let slot = slotAt(from), width = firstWindowSlots; slot < slotCount; slot++) {
    if (passedCount >= count || !isServed(slot)) break;
    if (slot >= countedEnd) {
      countedEnd = Math.min(slotCount, slot + width);
      db.bySlot(noPins).countEachIn({ first: slot, last: countedEnd - 1 }, counts.fill(0, slot, countedEnd));
      width *= 2;
    }
    const size = counts[slot]!;
    const wanted = Math.max(count - passedCount, size / stepsPerSlotMax);
    const slotEnd = (slot + 1) * positionsPerSlot;
    const end =
      size <= wanted ? slotEnd : Math.min(slotEnd, to + Math.ceil((wanted / size) * positionsPerSlot));
    passedCount += Math.ceil(((end - to) / positionsPerSlot) * size);
    listedCount += size;
    to = end;
    if (end < slotEnd) break;
  }
  return { from, to, passedCount, listedCount };
}

/** The live keys of a step, in an order of this process. */
export function* entriesOfStep(
  db: Database,
  pins: Pins,
  { from, to }: PositionStep,
): Generator<KeyEntry, void, undefined> {
  if (to === from) return;
  for (const entry of db.bySlot(noPins).entriesIn({ first: slotAt(from), last: slotAt(to - 1) })) {
    const position = positionOfName(pins, entry.key);
    if (position >= from && position < to) yield entry;
  }
}
