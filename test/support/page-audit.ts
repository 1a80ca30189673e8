// Finds pages that are held by a fork which nobody has freed.

import { pagesOf } from "../../src/values/pages/forkable.ts";

/** How many pages the tier knows that no key has. Nothing may be reading the keyspace. */
export function strayPageCount(keyspace) {
  while (keyspace.defragment());
  const known = new Set();
  const stores = [keyspace, ...keyspace.stagings.values().map(({ store }) => store)];
  for (const database of stores.flatMap(({ databases }) => databases))
    for (const entry of database.listing.storedEntries()) {
      const value = entry.isCold ? 0 : (entry.textBuffer ?? entry.value);
      for (const page of typeof value === "object" ? pagesOf(value) : [])
        if (page.pager !== null) known.add(page);
    }
  return keyspace.tier.pages.pageCount - known.size;
}
