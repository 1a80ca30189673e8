// Finds the keys whose values have certain pages of the tier.

import { pagesOf } from "../../values/pages/forkable.ts";
import type { WrittenKey } from "../key-entry.ts";
import type { Keyspace } from "../keyspace.ts";
import type { TierStore } from "./tier-store.ts";
import { storedPagesIn } from "./value-codec.ts";

const keysPerStep = 500;

/** Walks over all keys, with pauses. It reads the tables of cold values, except those that `isIntact` rejects. */
export function* ownersOfPages(
  keyspace: Keyspace,
  isIntact: (page: number) => boolean,
): Generator<void, { readonly dbIndex: number; readonly key: string }[], void> {
  const owners = [];
  for (const database of keyspace.databases) {
    const fork = database.fork();
    try {
      for (let key = fork.next(), count = 1; key !== undefined; key = fork.next(), count++) {
        if (!hasIntactPages(key, keyspace.tier!.store, isIntact))
          owners.push({ dbIndex: database.index, key: key.key });
        if (count % keysPerStep === 0) yield;
      }
    } finally {
      fork.release();
    }
  }
  return owners;
}

function hasIntactPages(
  { cold, seenObject }: WrittenKey,
  store: TierStore,
  isIntact: (page: number) => boolean,
): boolean {
  if (cold == null)
    return seenObject == null || pagesOf(seenObject).every(({ stored }) => stored === 0 || isIntact(stored));
  return (
    isIntact(cold.stored) && (!cold.hasPages || storedPagesIn(store.read(cold.stored, true)).every(isIntact))
  );
}
