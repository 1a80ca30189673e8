// Whether a key has changed since an earlier moment, also if it is missing at both. WATCH, cross-shard reads and client tracking ask that.

import type { Database } from "./database.ts";
import type { KeyEntry } from "./key-entry.ts";
import type { Keyspace } from "./keyspace.ts";
import { RemovedKeys } from "./removed-keys.ts";
import { deferredBytes } from "./savepoint/savepoint.ts";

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

/** As `mayHaveChanged`, without the changes of `changeUnwatched`. */
export function mayHaveChangedForWatch(
  keyspace: Keyspace,
  dbIndex: number,
  key: string,
  mark: KeyMark,
): boolean {
  if (!mayHaveChanged(keyspace, dbIndex, key, mark)) return false;
  const { removedKeys, revision } = keyspace;
  const live = mark.exists && mark.revision <= revision ? keyspace.db(dbIndex).peek(key, true) : undefined;
  if (live === undefined || removedKeys === null || removedKeys.mayBeSwappedAfter(dbIndex, mark.revision))
    return true;
  return !removedKeys.hasOnlyIgnoredAfter(dbIndex, key, live.version, mark.revision);
}

/** As `Database.changed`, for a change that no transaction can depend on, such as the seen-time of a consumer. */
export function changeUnwatched(keyspace: Keyspace, database: Database, entry: KeyEntry): void {
  const fromVersion = entry.version;
  database.changed(entry);
  if (!keyspace.rules.watchIgnoresPolls) return;
  const { key, version } = entry;
  if (keyspace.savepoint !== null) keyspace.savepoint.heldBytes += deferredBytes + key.length;
  keyspace.whenFinal(() => keyspace.removedKeys?.addIgnored(database.index, key, fromVersion, version));
}
