// The key names and counts that a shard returns when it is locked for a transaction that uses all keys.

import { BudgetError } from "../../base/budget.ts";
import { matchesKeyPattern } from "../../base/glob.ts";
import { orNull } from "../../base/or-null.ts";
import type { DataContext } from "../../engine/context.ts";
import type { KeysOfShards } from "../../engine/slots/all-shards-view.ts";
import { countInSlots } from "../../engine/slots/slot-keys.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { slotOfKey } from "../../shard-state/pins.ts";

/** For all shards but the home together. */
export const listingLimits = { names: 100_000, megabytes: 16 } as const;

/** Whether the names are within `listingLimits`. */
export function fitsListing(names: readonly NamedKey[]): boolean {
  const bytes = names.reduce((sum, { key }) => sum + key.length, 0);
  return names.length <= listingLimits.names && bytes <= listingLimits.megabytes * 1024 * 1024;
}

/** `listings` have patterns in the place of keys. Null if the names exceed the limits. O(keys of the databases that have a pattern). */
export function listKeys(context: DataContext, listings: readonly NamedKey[]): KeysOfShards | null {
  const { databases, shard } = context.keyspace;
  const isServed = (slot: number): boolean => shard!.standingOf(slot) === "served";
  const list = (): KeysOfShards | null => {
    const names = [...matchingKeys(context, listings, isServed).take(listingLimits.names + 1)];
    return fitsListing(names) ? { names, counts: databases.map((db) => countInSlots(db, isServed)) } : null;
  };
  return orNull(list, BudgetError);
}

function* matchingKeys(
  { budget, keyspace }: DataContext,
  listings: readonly NamedKey[],
  isServed: (slot: number) => boolean,
): Generator<NamedKey, void, void> {
  for (const [dbIndex, own] of Map.groupBy(listings, (listing) => listing.dbIndex))
    for (const { key } of keyspace.db(dbIndex).listing.entries()) {
      const isMatch = own.some(({ key: pattern }) => matchesKeyPattern(pattern, key, budget));
      if (isMatch && isServed(slotOfKey(keyspace.pins, dbIndex, key))) yield { dbIndex, key };
    }
}
