// Follows the changes to the keys of one outgoing slot migration, on the node that drives it. No replicated state may depend on it.

import type { KeyChange } from "./keyspace-observer.ts";

/** One change of a key. The object is reused: a watcher keeps no reference to it. */
export interface WatchedChange {
  change: KeyChange;
  event: string | undefined;
  /** Of the key before the change; meaningless for one that is created. */
  oldVersion: number;
  sequence: number;
}

export interface ChangeWatcher {
  /** Called after the change, whose revision is the keyspace's. */
  keyChanged(dbIndex: number, key: string, change: WatchedChange): void;
  /** All keys of some database were removed. */
  databaseEmptied(): void;
}
