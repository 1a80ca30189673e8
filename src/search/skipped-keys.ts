// SKIPINITIALSCAN: an index leaves out the keys that have not changed since it was created. Versions of keys differ between shards, so each
// shard records its own revision among its replicated settings. A key that migrates gets a new version there, and is indexed.

import type { Keyspace } from "../keyspace/keyspace.ts";

const prefix = "index-skips:";

/** Keys with a version up to this one are no documents of the index; 0 if all keys are. */
export function skippedVersionOf({ settings }: Keyspace, indexName: string): number {
  return Number(settings.get(prefix + indexName) ?? 0);
}

/** To be called with every change of the index's definition. */
export function recordSkipped(keyspace: Keyspace, indexName: string, skipsExisting: boolean): void {
  if (skipsExisting) keyspace.settings.set(prefix + indexName, String(keyspace.revision));
  else keyspace.settings.delete(prefix + indexName);
}
