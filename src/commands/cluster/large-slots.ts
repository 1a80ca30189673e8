// Which slots to migrate, so that the rest of a prefix's keys is small enough to move when the prefix is pinned.

import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { sizeOfKeys } from "../../shard-entries/cross-shard/travelling-values.ts";
import { slotOfKey } from "../../shard-state/pins.ts";

/** The size of some keys in one slot. */
export interface SlotSize {
  readonly slot: number;
  readonly bytes: number;
}

/** The maximum number of slots in an error reply. Changing it needs a feature level. */
const slotsMax = 64;

/** The slots with the most bytes of the keys, the largest first. */
export function largeSlotsOf(keyspace: Keyspace, keys: readonly NamedKey[]): readonly SlotSize[] {
  const bySlot = Map.groupBy(keys, ({ dbIndex, key }) => slotOfKey(keyspace.pins, dbIndex, key));
  return largest(Array.from(bySlot, ([slot, own]) => ({ slot, bytes: sizeOfKeys(keyspace, own) })));
}

/** The fewest slots that have `bytes` together, in ascending order; null if that takes too many. */
export function slotsToMigrate(candidates: readonly SlotSize[], bytes: number): readonly number[] | null {
  const sizes = largest(candidates);
  let leftBytes = bytes;
  const last = sizes.findIndex((size) => (leftBytes -= size.bytes) <= 0);
  if (last < 0) return null;
  return Array.from(sizes.slice(0, last + 1), ({ slot }) => slot).sort((one, other) => one - other);
}

function largest(sizes: readonly SlotSize[]): readonly SlotSize[] {
  return sizes.toSorted((one, other) => other.bytes - one.bytes || one.slot - other.slot).slice(0, slotsMax);
}
