// Where a keyspace stands in its history: one object shared by the keyspace and all its databases.

import { noPins, type Pins } from "../shard-state/pins.ts";
import type { AccessFrequency } from "./access-frequency.ts";
import type { ChangeRecorder } from "./change-recorder.ts";
import type { ChangeWatcher, WatchedChange } from "./change-watcher.ts";
import type { Feeds } from "./feeds/feeds.ts";
import type { Following } from "./following.ts";
import type { KeyChange, KeyspaceObserver } from "./keyspace-observer.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { KeyRows } from "./key-rows.ts";
import type { KeyStore } from "./key-store.ts";
import type { RemovedKeys } from "./removed-keys.ts";
import type { Staging } from "./staging.ts";
import { restartStagings } from "./staging-upkeep.ts";
import { Waiters } from "./waiters.ts";

/**
 * Revisions, and with them versions, sequences and SCAN cursors, are doubles, which count exactly up to 2^53: 285 years at a million
 * changes a second. The margin is more than any one entry can change.
 */
export const revisionMax = 2 ** 53 - 2 ** 48;

/** Hears of the changes in database 0, for this node's search indexes. */
export interface IndexListener {
  keyChanged(key: string): void;
  allChanged(): void;
}

/** Every change of a key is reported through it. */
export class Timeline {
  /** The keyspace's clock: the stamp of the newest applied entry, milliseconds since 1970. */
  clockMs = 0;
  /** Deadlines up to this one have come: the clock, or 0 while another server says when keys end. */
  dueMs = 0;
  /** Null while the data are the cluster's own. */
  following: Following | null = null;
  /** Null while the data are all of the cluster's. */
  shard: Shard | null = null;
  pins: Pins = noPins;
  /** No database from this number on has ever had a key, so `Keyspace.dataBytes` need not ask them: 16 take 60 ns. */
  usedDatabases = 0;
  /** Counts changes; each key remembers the revision of its last one. */
  revision = 0;
  /** See `Keyspace.loadedRevision`. */
  loadedRevision = 0;
  /**
   * The time at which accesses are noted (OBJECT IDLETIME): the clock for a write, the node's own time for a read, 0 for a
   * read that shall leave no trace.
   */
  accessMs = 0;
  /** The command that runs is a read, which only one node runs: it must change nothing that replicas share. */
  isRead = false;
  /** Null until it is needed; see `Keyspace.removedKeys`. */
  removedKeys: RemovedKeys | null = null;
  /** Commands that wait for keys. */
  readonly waiters = new Waiters();
  /** Who listens on this node; null when nobody does. */
  observer: KeyspaceObserver | null = null;
  /** Null while nobody needs effects. */
  recorder: ChangeRecorder | null = null;
  /** Null while there is no change feed. */
  feeds: Feeds | null = null;
  /** Null while this node has no search index. */
  indexListener: IndexListener | null = null;
  /** Judges how often keys are used; null while no policy goes by it, and only the time of the last access is noted. */
  frequency: AccessFrequency | null = null;
  /** Of the incoming stepwise slot migrations, by their ids. */
  readonly stagings = new Map<string, Staging>();
  /** Of the outgoing ones that this node drives. */
  readonly watchers = new Map<string, ChangeWatcher>();
  readonly #change: WatchedChange = { change: "changed", event: undefined, oldVersion: 0, sequence: 0 };

  /** Takes the revision for a change or removal of the key in `row`, which is noted next. */
  nextRevision(rows: KeyRows, row: number): number {
    if (this.watchers.size > 0) {
      this.#change.oldVersion = rows.versionOf(row);
      this.#change.sequence = rows.sequenceOf(row);
    }
    return ++this.revision;
  }

  /** Whether the key belongs to a slot migration that this shard has not accepted. */
  isStaged(dbIndex: number, keys: KeyStore, row: number): boolean {
    return this.stagings.size > 0 && this.#isStaged(dbIndex, keys.records.nameOf(row));
  }

  #isStaged(dbIndex: number, key: string): boolean {
    for (const staging of this.stagings.values()) if (staging.versionOf(dbIndex, key) !== 0) return true;
    return false;
  }

  moveClock(clockMs: number): void {
    this.clockMs = clockMs;
    this.dueMs = this.following === null ? clockMs : 0;
  }

  /** Tells whom it concerns what has happened to a key. Costs six checks while nobody waits or listens. */
  note(change: KeyChange, dbIndex: number, key: string, event?: string): void {
    if (this.indexListener !== null && dbIndex === 0) this.indexListener.keyChanged(key);
    if (this.feeds !== null) this.feeds.keyChanged(change, dbIndex, key, event);
    if (this.shard !== null) {
      const departure = this.shard.keyChanged(dbIndex, key, this.revision, this.pins);
      if (departure !== undefined) {
        this.#change.change = change;
        this.#change.event = event;
        this.watchers.get(departure.id)?.keyChanged(dbIndex, key, this.#change);
      }
      // The source tells its clients when a staged key ends.
      if (this.stagings.size > 0 && isAutomatic(change, event) && this.#isStaged(dbIndex, key)) return;
    }
    if (this.waiters.count > 0) this.waiters.signal(dbIndex, key);
    if (this.observer !== null) this.observer.keyChanged(change, dbIndex, key, event);
    if (this.recorder !== null && event !== "hexpired") this.recorder.keyChanged(change, dbIndex, key);
  }

  /** Follows the `note` of the hash. */
  noteExpiredField(dbIndex: number, key: string, field: string): void {
    if (this.recorder !== null && !this.#isStaged(dbIndex, key))
      this.recorder.fieldExpired(dbIndex, key, field);
  }

  /** As `Database.notice`. */
  notice(dbIndex: number, key: string, event: string): void {
    if (event !== "" && event !== "new") this.feeds?.keyChanged("changed", dbIndex, key, event);
    this.observer?.keyChanged("changed", dbIndex, key, event);
  }

  /** Takes the revision for a swap of two databases, and notes it. */
  noteSwap(one: number, other: number): void {
    this.revision += 1;
    for (const dbIndex of [one, other]) {
      this.removedKeys?.swapped(dbIndex, this.revision);
      this.noteAll(dbIndex);
    }
  }

  /** As {@link note} for all keys of a database. */
  noteAll(dbIndex: number): void {
    if (dbIndex === 0) this.indexListener?.allChanged();
    if (this.shard !== null) this.shard.databaseEmptied(dbIndex, this.revision);
    for (const watcher of this.watchers.values()) watcher.databaseEmptied();
    restartStagings(this, dbIndex);
    this.feeds?.databaseChanged(dbIndex);
    if (this.waiters.count > 0) this.waiters.signalAll(dbIndex);
    if (this.observer !== null) this.observer.databaseChanged(dbIndex);
    this.recorder?.databaseChanged();
  }
}

/** Whether no command has asked for the change. */
export function isAutomatic(change: KeyChange, event: string | undefined): boolean {
  return change === "expired" || change === "evicted" || event === "hexpired";
}
