// Whether a key has changed since an earlier moment, also if it is missing at both. WATCH, cross-shard reads and client tracking ask that.

import type { Keyspace } from "./keyspace.ts";
import { RemovedKeys } from "./removed-keys.ts";

/** The state of a key at one moment. It means the same on every replica of the shard, and nothing on another shard. */
export interface KeyMark {
  readonly revision: number;
  readonly exists: boolean;
}

/** The key as it is now. Changes no replicated state. */
export function markOf(keyspace: Keyspace, dbIndex: number, key: string): KeyMark {
  const { databases, revision } = keyspace;
  keyspace.removedKeys ??= new RemovedKeys(databases.length, revision, false);
  return { revision, exists: keyspace.db(dbIndex).peek(key, true) !== undefined };
}

/** False only if the key has surely not changed. A logged command may ask only while `keyspace.removedKeys` is replicated. */
export function mayHaveChanged(keyspace: Keyspace, dbIndex: number, key: string, mark: KeyMark): boolean {
  const { removedKeys } = keyspace;
  const { exists, revision } = mark;
  if (removedKeys === null || revision > keyspace.revision) return true;
  if (removedKeys.mayBeSwappedAfter(dbIndex, revision)) return true;
  const database = keyspace.db(dbIndex);
  const live = database.peek(key, true);
  if (live !== undefined || exists) return !exists || live === undefined || live.version > revision;
  // It may have expired without being freed yet.
  const storedVersion = database.peekStored(key)?.version ?? 0;
  return storedVersion > revision || removedKeys.mayHaveExistedAfter(dbIndex, key, revision);
}
