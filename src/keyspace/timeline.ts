// Where a keyspace stands in its history: one object shared by the keyspace and all its databases.

import type { AccessFrequency } from "./access-frequency.ts";
import type { Following } from "./following.ts";
import type { KeyChange, KeyspaceObserver } from "./keyspace-observer.ts";
import type { Shard } from "../shard-state/shard.ts";
import { Waiters } from "./waiters.ts";

/**
 * Revisions, and with them versions, sequences and SCAN cursors, are doubles, which count exactly up to 2^53: 285 years at a million
 * changes a second. The margin is more than any one entry can change.
 */
export const revisionMax = 2 ** 53 - 2 ** 48;

export class Timeline {
  /** The keyspace's clock: the stamp of the newest applied entry, milliseconds since 1970. */
  clockMs = 0;
  /** Deadlines up to this one have come: the clock, or 0 while another server says when keys end. */
  dueMs = 0;
  /** Null while the data are the cluster's own. */
  following: Following | null = null;
  /** Null while the data are all of the cluster's. */
  shard: Shard | null = null;
  /** No database from this number on has ever had a key, so `Keyspace.dataBytes` need not ask them: 16 take 60 ns. */
  usedDatabases = 0;
  /** Counts changes; each key remembers the revision of its last one. */
  revision = 0;
  /**
   * The time at which accesses are noted (OBJECT IDLETIME): the clock for a write, the node's own time for a read, 0 for a
   * read that shall leave no trace.
   */
  accessMs = 0;
  /** The command that runs is a read, which only one node runs: it must change nothing that replicas share. */
  isRead = false;
  /** Commands that wait for keys. */
  readonly waiters = new Waiters();
  /** Who listens on this node; null when nobody does. */
  observer: KeyspaceObserver | null = null;
  /** Judges how often keys are used; null while no policy goes by it, and only the time of the last access is noted. */
  frequency: AccessFrequency | null = null;

  moveClock(clockMs: number): void {
    this.clockMs = clockMs;
    this.dueMs = this.following === null ? clockMs : 0;
  }

  /** Tells whom it concerns what has happened to a key. Costs three looks while nobody waits or listens. */
  note(change: KeyChange, dbIndex: number, key: string, event?: string): void {
    if (this.shard !== null) {
      this.shard.keyChanged(dbIndex, key, this.revision);
      if (this.shard.removals !== null && isRemoval(change)) this.shard.removals.note(key, this.revision);
    }
    if (this.waiters.count > 0) this.waiters.signal(dbIndex, key);
    if (this.observer !== null) this.observer.keyChanged(change, dbIndex, key, event);
  }

  /** As {@link note} for all keys of a database. */
  noteAll(dbIndex: number): void {
    if (this.shard !== null) this.shard.databaseEmptied(dbIndex, this.revision);
    if (this.waiters.count > 0) this.waiters.signalAll(dbIndex);
    if (this.observer !== null) this.observer.databaseChanged(dbIndex);
  }
}

function isRemoval(change: KeyChange): boolean {
  return change === "removed" || change === "emptied" || change === "expired" || change === "evicted";
}
