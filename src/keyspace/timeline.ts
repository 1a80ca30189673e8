// Where a keyspace stands in its history: one object shared by the keyspace and all its databases.

import { ObservedDetails } from "./observed-details.ts";
import type { ByteString } from "../base/byte-range.ts";
import { noPins, type Pins } from "../shard-state/pins.ts";
import type { AccessFrequency } from "./access-frequency.ts";
import { type ChangeEvent, ChangeEvents, isAutomatic, type KeyChange } from "./change-events.ts";
import type { LiveImport } from "./live-import.ts";
import type { KeyspaceObserver } from "./keyspace-observer.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { KeyRows } from "./records/key-rows.ts";
import { OpenCollections } from "./records/open-collections.ts";
import { DiscardedKeys } from "./table/discarded-keys.ts";
import type { KeyStore } from "./table/key-store.ts";
import { flushedKeysMax, type RemovedKeys } from "./removed-keys.ts";
import { OldKeys } from "./savepoint/old-keys.ts";
import type { Savepoint } from "./savepoint/savepoint.ts";
import type { Staging } from "./staging.ts";
import { restartStagings } from "./staging-upkeep.ts";
import { Waiters } from "./waiters.ts";

/**
 * Revisions, and with them versions, sequences and SCAN cursors, are doubles, which count exactly up to 2^53: 285 years at a million
 * changes a second. The margin is more than any one entry can change.
 */
export const revisionMax = 2 ** 53 - 2 ** 48;

/** The `event` of a change, or all that its kind does not tell. */
export type ChangeDetails =
  ChangeEvent["event"] | Readonly<Pick<ChangeEvent, "createdAs" | "event" | "expiredField">>;

/** Every change of a key is announced through it. */
export class Timeline {
  readonly details: ObservedDetails = new ObservedDetails(this);
  /** The keyspace's clock: the stamp of the newest applied entry, milliseconds since 1970. */
  clockMs = 0;
  /** Deadlines up to this one have come: the clock, or 0 while another server says when keys end. */
  dueMs = 0;
  /** Null while the data are the cluster's own. */
  following: LiveImport | null = null;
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
  readonly openCollections = new OpenCollections();
  discarded = new DiscardedKeys();
  readonly changes = new ChangeEvents();
  /** Commands that wait for keys. */
  readonly waiters = new Waiters(this.changes);
  /** The subscriber in the role `clients`, which also hears of missed keys; null when nobody listens on this node. */
  observer: KeyspaceObserver | null = null;
  /** Judges how often keys are used; null while no policy goes by it, and only the time of the last access is noted. */
  frequency: AccessFrequency | null = null;
  /** Of the incoming stepwise slot migrations, by their ids. */
  readonly stagings = new Map<string, Staging>();
  /** False if no key has ever had a lost value in this process, so that commands need not look for one. */
  mayHaveLostKeys = false;
  /** Null unless the running command may be rolled back. */
  savepoint: Savepoint | null = null;
  /** How many changes the savepoints of the running entry have covered. */
  savedChangeCount = 0;
  #oldKeys: OldKeys | null = null;

  /** The keys that the savepoint keeps. */
  get oldKeys(): OldKeys {
    return (this.#oldKeys ??= new OldKeys(this.openCollections));
  }

  /** The time of access of a key that is created now. */
  get newAccessMs(): number {
    return this.frequency?.ofNew(this.accessMs) ?? this.accessMs;
  }

  /** Runs `action` once the changes so far can no longer be rolled back. */
  whenFinal(action: () => void): void {
    if (this.savepoint === null) action();
    else this.savepoint.defer(action);
  }

  /** A key is about to be removed. */
  recordRemoval(dbIndex: number, key: ByteString, version: number): void {
    if (this.savepoint === null) this.removedKeys?.add(dbIndex, key, version);
    else this.savepoint.deferRemoval(dbIndex, key, version);
  }

  /** All keys of a database are about to be removed. */
  recordFlush(dbIndex: number, { order, records, rows }: KeyStore): void {
    let count = 0;
    let versionMin = Infinity;
    for (const row of order.descendingFrom(Number.MAX_SAFE_INTEGER)) {
      // The rest were created before all of these, and so before any of their versions.
      if (count++ === flushedKeysMax)
        return this.whenFinal(() => this.removedKeys?.addUnknown(dbIndex, versionMin - 1));
      this.recordRemoval(dbIndex, records.nameOf(row), rows.versionOf(row));
      versionMin = Math.min(versionMin, rows.versionOf(row));
    }
  }

  /** Takes the revision for a change or removal of the key in `row`, which is announced next. */
  nextRevision(rows: KeyRows, row: number): number {
    if (this.changes.hasSubscribers) {
      this.changes.next.oldVersion = rows.versionOf(row);
      this.changes.next.sequence = rows.sequenceOf(row);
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

  /** Announces a change that was just made. */
  announce(change: KeyChange, dbIndex: number, key: ByteString, details?: ChangeDetails): void {
    if (!this.changes.hasSubscribers) return;
    this.#describe(change, dbIndex, key, details);
    this.changes.announce();
  }

  /** As `Database.notice`. */
  announceNotice(dbIndex: number, key: ByteString, event: string): void {
    if (!this.changes.hasSubscribers) return;
    this.#describe("changed", dbIndex, key, event);
    this.changes.announceNotice();
  }

  #describe(change: KeyChange, dbIndex: number, key: ByteString, details: ChangeDetails): void {
    const { next } = this.changes;
    const isDetailed = typeof details === "object";
    next.change = change;
    next.dbIndex = dbIndex;
    next.name = key;
    // A key whose expiry time has passed is reported as expired, whichever command removes it.
    next.event = change === "expired" ? undefined : isDetailed ? details.event : details;
    next.createdAs = isDetailed ? details.createdAs : null;
    next.expiredField = isDetailed ? details.expiredField : null;
    next.isWithheld = false;
    next.isStaged =
      this.stagings.size > 0 && isAutomatic(change, next.event) && this.#isStaged(dbIndex, next.key);
  }

  /** Takes the revision for a swap of two databases, and announces it. */
  announceSwap(one: number, other: number): void {
    const revision = ++this.revision;
    for (const dbIndex of [one, other]) {
      this.whenFinal(() => this.removedKeys?.swapped(dbIndex, revision));
      this.announceDatabase(dbIndex);
    }
  }

  /** All keys of a database were removed or replaced. */
  announceDatabase(dbIndex: number): void {
    this.whenFinal(() => restartStagings(this, dbIndex));
    this.changes.announceDatabase(dbIndex);
  }
}
