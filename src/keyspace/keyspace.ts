// All databases of a node and the clock they share: the state that the log builds. The same entries in the same order
// give the same keyspace on every replica, bit for bit; `stateDigest` tells whether they did.
//
// Time: the clock is the stamp of the newest applied entry and nothing else. A key whose deadline is at or before the clock
// is gone at once, for every command and on every replica. Freeing its memory is bounded per entry, so that a million keys
// with one deadline cost a pause of milliseconds and not of seconds: `beginEntry` frees up to `freedKeysPerEntryMax`, in the
// order of deadline, database, sequence, and if that was not all, each command of the entry frees a few more than it can
// create: under any load the rest shrinks. It shows only in `size`, as in Redis, and keeps `nextDeadlineMs` at or before the
// clock, so that the leader proposes clock entries until all are freed.

import { assert } from "../base/assert.ts";
import type { ByteString } from "../base/byte-range.ts";
import { type LevelRules, rulesAt } from "../base/level-rules.ts";
import { type MemoryBudget, unlimitedMemory } from "../base/memory-budget.ts";
import { featureLevel } from "../base/version.ts";
import type { Pins } from "../shard-state/pins.ts";
import type { AccessFrequency } from "./access-frequency.ts";
import type { ChangeEvents, ChangeSubscriber } from "./change-events.ts";
import { MigrationChanges } from "./migration-changes.ts";
import { someBlocksAreScarce } from "./records/blocks.ts";
import { defaultStreamSettings, type StreamSettings } from "../values/stream/stream-settings.ts";
import { Database } from "./database.ts";
import { Definitions } from "./definitions.ts";
import { type DefinitionVersions, isShared } from "./definition-versions.ts";
import { Feeds } from "./feeds/feeds.ts";
import { RemoteSubscribers } from "./remote-subscribers.ts";
import { KeyspaceCounters } from "./keyspace-counters.ts";
import { HeldNotifications } from "./held-notifications.ts";
import type { KeyspaceObserver } from "./keyspace-observer.ts";
import type { LiveImport } from "./live-import.ts";
import { defaultLimits, type Limits } from "./limits.ts";
import type { RemovedKeys } from "./removed-keys.ts";
import type { ReplicationStream } from "./replication/replication-stream.ts";
import type { OpenCollections } from "./records/open-collections.ts";
import { DeferredObserver } from "./savepoint/deferred-observer.ts";
import { Savepoint } from "./savepoint/savepoint.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { Staging } from "./staging.ts";
import { purgeStagings } from "./staging-upkeep.ts";
import { SubscriberCounts } from "./subscriber-counts.ts";
import { SeenTimes } from "./seen-times.ts";
import { revisionMax, Timeline } from "./timeline.ts";
import type { Waiters } from "./waiters.ts";
import { isEarliestLocked, isExpiryPaused } from "./expiry-pause.ts";
import type { Tier } from "./tier/tier.ts";
import { databaseCount as usualDatabaseCount } from "./database-count.ts";

/** 1 to 3 ms of work, the latter with a million keys stored. */
const freedKeysPerEntryMax = 1000;
const freedKeysPerCommandMax = 2;
/** Records and rows that change their place between two entries, and whenever there is time. */
const defragmentedPerEntryMax = 500;
const defragmentedAtOnceMax = 2000;
/** After an entry with more changes under savepoints, so many places are looked at for each. */
const fragmentingChangesMin = 50_000;
const placesPerChange = 4;

let newTier: ((keyspace: Keyspace) => Tier) | null = null;

/** For a process that is no node: each later keyspace with the usual number of databases gets a tier from `make`. */
export function setTierOfNewKeyspaces(make: ((keyspace: Keyspace) => Tier) | null): void {
  newTier = make;
}

/** A key, whether or not it exists. */
export interface DatabaseKey {
  readonly dbIndex: number;
  readonly key: string;
}

/** One node's replicated state; see the file's header. */
export class Keyspace {
  readonly databases: readonly Database[];
  readonly counters = new KeyspaceCounters();
  readonly definitions = new Definitions(
    (kind, name) => {
      const { clockMs, editions, shard } = this;
      if (editions !== null && shard !== null && isShared(kind))
        this.whenFinal(() => editions.changed(kind, name, clockMs, shard.id));
      if (kind === "feed") this.feeds.redefined();
    },
    () => this.savepoint,
  );
  /** Replicated. */
  readonly feeds: Feeds = new Feeds(this);
  readonly heldNotifications: HeldNotifications = new HeldNotifications(this);
  /** Of the definitions that shards have in common; null where nobody has to know, or not all nodes would note the same. */
  editions: DefinitionVersions | null = null;
  /** What the cluster was told of its options, by name: texts that all replicas share and that mean nothing to the data. */
  readonly settings = new Map<string, string>();
  /**
   * The feature level of the newest applied membership entry, by which every replica applies a command the same way. Snapshots
   * have it in their header. Data that no log builds follow this build's level.
   */
  level = featureLevel;
  /** Replicated; what the leader has put into the log of its configuration. */
  limits: Limits = defaultLimits;
  streamSettings: StreamSettings = defaultStreamSettings;
  /** Replicated; scripts that were stopped, by id, and until which time of the clock they are refused. */
  readonly refusedScripts = new Map<string, number>();
  /** Replicated. */
  readonly subscribers = new SubscriberCounts();
  readonly remoteSubscribers = new RemoteSubscribers();
  /** Replicated; what Redis replicas read. Null while none has asked for it lately. */
  replicationStream: ReplicationStream | null = null;
  /** Of this node alone, while it leads. */
  readonly seenTimes = new SeenTimes();
  /** Null while all values stay in memory. */
  tier: Tier | null = null;
  readonly #timeline = new Timeline();
  readonly #migrations = new MigrationChanges(this.#timeline);
  #isBehind = false;
  /** A database was full when the entry begun last was. */
  #mayBeFull = false;

  constructor(databaseCount: number) {
    const databases: Database[] = [];
    for (let index = 0; index < databaseCount; index++)
      databases.push(new Database(index, this.#timeline, this.counters));
    this.databases = databases;
    if (databaseCount === usualDatabaseCount) this.tier = newTier?.(this) ?? null;
  }

  /** Those of `level`. */
  get rules(): LevelRules {
    return rulesAt(this.level);
  }

  /** The stamp of the newest applied entry, milliseconds since 1970. */
  get clockMs(): number {
    return this.#timeline.clockMs;
  }

  /** Deadlines up to this one have come, milliseconds since 1970: the clock, or 0 while the data follow another server's. */
  get dueMs(): number {
    return this.#timeline.dueMs;
  }

  /** Null while the data are the cluster's own. Meanwhile nothing ends by itself; afterwards all does whose deadline has come. */
  get following(): LiveImport | null {
    return this.#timeline.following;
  }

  set following(following: LiveImport | null) {
    const timeline = this.#timeline;
    timeline.following = following;
    timeline.moveClock(timeline.clockMs);
    this.#isBehind = this.nextDeadlineMs <= timeline.clockMs;
  }

  /** Which slots are in here, in a cluster of several shards; null where it has one. */
  get shard(): Shard | null {
    return this.#timeline.shard;
  }

  set shard(shard: Shard | null) {
    // Others have other definitions.
    if (shard?.shardedClusterId !== this.shard?.shardedClusterId) this.editions = null;
    this.#timeline.shard = shard;
    this.changes.subscribe("migrations", shard === null ? null : this.#migrations);
    this.changes.subscribe("held", shard === null ? null : this.heldNotifications);
    this.feeds.forgetStreamKeys();
  }

  /** Replicated; which databases and prefixes are pinned. */
  get pins(): Pins {
    return this.#timeline.pins;
  }

  set pins(pins: Pins) {
    this.#timeline.pins = pins;
    for (const database of this.databases) database.adoptPrefixes();
    // Other shards are told of the pins together with the definitions.
    if (this.editions !== null) this.editions.revision++;
  }

  /** Replicated from the first command at feature level 15 on. Before that, it is this node's own, and null until a read needs it. */
  get removedKeys(): RemovedKeys | null {
    return this.#timeline.removedKeys;
  }

  set removedKeys(removedKeys: RemovedKeys | null) {
    this.#timeline.removedKeys = removedKeys;
  }

  /** Count of changes so far; the version of a key is the revision of its last change. */
  get revision(): number {
    return this.#timeline.revision;
  }

  /** The revision of the snapshot that this node has loaded, or 0. No observer has heard of the changes up to it. */
  get loadedRevision(): number {
    return this.#timeline.loadedRevision;
  }

  /**
   * The size of the data: `sizeOfKey` of every stored key, plus the definitions. It follows from replicated state alone
   * (collections/data-size.ts), so commands may be refused by it. O(1). To be read between commands, which may be those of a script.
   */
  get dataBytes(): number {
    let bytes = this.definitions.dataBytes;
    for (let index = 0; index < this.#timeline.usedDatabases; index++) bytes += this.dataBytesIn(index);
    return bytes;
  }

  /** The part of `dataBytes` that is in one database. */
  dataBytesIn(index: number): number {
    const database = this.databases[index]!;
    return database.dataBytes + (this.rules.countsOverhead ? database.overheadBytes : 0);
  }

  /** The part of `dataBytes` that is not in the tier. */
  get residentBytes(): number {
    return Math.max(0, this.dataBytes - (this.tier?.cold.bytes ?? 0));
  }

  /** False if no command can need the tier's files. */
  get hasColdValues(): boolean {
    return this.tier !== null && this.tier.store.count > 0;
  }

  /** Replicated: some stored key has a lost value (records/cold-records.ts). */
  get hasLostKeys(): boolean {
    return this.#timeline.mayHaveLostKeys && this.lostCount > 0;
  }

  get lostCount(): number {
    return this.databases.reduce((sum, { lostCount }) => sum + lostCount, 0);
  }

  /** False if none has had one in this process. */
  get mayHaveLostKeys(): boolean {
    return this.#timeline.mayHaveLostKeys;
  }

  get lostKeys(): DatabaseKey[] {
    return this.databases.flatMap(({ index, lostEntries }) =>
      lostEntries.map(({ key }) => ({ dbIndex: index, key })),
    );
  }

  /** Leaves out so many revisions. */
  skipRevisions(count: number): void {
    this.#timeline.revision += count;
  }

  /** No database from this number on has ever had a key. */
  get usedDatabaseCount(): number {
    return this.#timeline.usedDatabases;
  }

  /** What the blocks of all databases take of memory. */
  get storedBytes(): number {
    return this.databases.reduce((bytes, { storedBytes }) => bytes + storedBytes, 0);
  }

  /** Replicated; what the incoming stepwise slot migrations have brought, by their ids. */
  get stagings(): Map<string, Staging> {
    return this.#timeline.stagings;
  }

  /** Of the outgoing stepwise slot migrations that this node drives, by their ids. */
  get watchers(): Map<string, ChangeSubscriber> {
    return this.#migrations.watchers;
  }

  /** Commands that wait for keys. */
  get waiters(): Waiters {
    return this.#timeline.waiters;
  }

  /** Who hears on this node what happens to keys; null, which costs nothing, when nobody does. */
  get observer(): KeyspaceObserver | null {
    return this.#timeline.observer;
  }

  set observer(observer: KeyspaceObserver | null) {
    this.#timeline.observer = observer;
    this.changes.subscribe("clients", observer);
  }

  get openCollections(): OpenCollections {
    return this.#timeline.openCollections;
  }

  get changes(): ChangeEvents {
    return this.#timeline.changes;
  }

  /** Judges on this node how often keys are used; null while only the time of the last access is noted. */
  get frequency(): AccessFrequency | null {
    return this.#timeline.frequency;
  }

  set frequency(frequency: AccessFrequency | null) {
    this.#timeline.frequency = frequency;
  }

  /** The earliest deadline of all stored keys, milliseconds since 1970; Infinity when none has one, or another server ends them. */
  get nextDeadlineMs(): number {
    if (this.following !== null) return Infinity;
    return this.#earliest()?.nextDeadlineMs ?? Infinity;
  }

  /** The next key to be freed has expired while it is locked. No key is freed until its transaction has ended. */
  get isExpiryBlocked(): boolean {
    if ((this.shard?.transactions.prepared.size ?? 0) === 0) return false;
    const database = this.#earliest();
    return (
      database !== undefined && database.nextDeadlineMs <= this.dueMs && isEarliestLocked(this, database)
    );
  }

  /** Whether the entry begun last, with its commands so far, has left keys that are due. */
  get isBehind(): boolean {
    return this.#isBehind && this.nextDeadlineMs <= this.dueMs;
  }

  /** `index` is in `[0, databases.length)`. */
  db(index: number): Database {
    const database = this.databases[index];
    assert(database !== undefined, "a database index within range");
    return database;
  }

  /** Null unless the running command may be rolled back. */
  get savepoint(): Savepoint | null {
    return this.#timeline.savepoint;
  }

  /** To be called before the calls of a command; savepoints do not nest. `memory` limits the notifications that wait for the release. O(1). */
  beginSavepoint(memory: Pick<MemoryBudget, "spareBytes"> = unlimitedMemory): Savepoint {
    const { observer, waiters } = this;
    const savepoint = (this.#timeline.savepoint = new Savepoint(this.#timeline));
    if (observer !== null) this.#deferObserver(observer, savepoint, memory.spareBytes);
    if (waiters.count > 0) savepoint.onRollback(waiters.saved());
    if (this.feeds.all.length > 0) savepoint.onRollback(this.feeds.saved());
    return savepoint;
  }

  #deferObserver(observer: KeyspaceObserver, savepoint: Savepoint, spareBytes: number): void {
    this.observer = new DeferredObserver(observer, savepoint, spareBytes);
    savepoint.ended = (): void => void (this.observer = observer);
  }

  /** Runs `action` once the changes so far can no longer be rolled back. */
  whenFinal(action: () => void): void {
    this.#timeline.whenFinal(action);
  }

  /** To be called before the commands of an entry are applied: moves the clock to its stamp, never back, and expires. */
  beginEntry(stampMs: number): void {
    const timeline = this.#timeline;
    assert(timeline.revision <= revisionMax, "a revision that a double counts exactly");
    if (stampMs > timeline.clockMs) timeline.moveClock(stampMs);
    timeline.accessMs = timeline.clockMs;
    timeline.isRead = false;
    if (this.replicationStream !== null && timeline.clockMs > this.replicationStream.keptUntilMs)
      this.replicationStream = null;
    this.packCollections();
    if (timeline.stagings.size > 0) purgeStagings(this);
    this.#isBehind = this.#freeDueKeys(freedKeysPerEntryMax);
  }

  /** Only for `resetTime`, which sees to all that depends on the clock. */
  setClockBack(clockMs: number): void {
    this.#timeline.moveClock(clockMs);
  }

  /**
   * Packs the small collections that are objects, and frees space when there is little. To be called between commands, or
   * whenever nobody uses what was found.
   */
  packCollections(): void {
    this.openCollections.close();
    this.tier?.makeRoom();
    if (this.#timeline.savedChangeCount > fragmentingChangesMin) this.#defragmentAfterSavepoints();
    this.#timeline.savedChangeCount = 0;
    // Looking at each database after every entry would take longer than many a command.
    if (!someBlocksAreScarce()) return;
    let isFull = false;
    for (let index = 0; index < this.databases.length; index++) {
      const database = this.databases[index]!;
      if (!database.isScarce) continue;
      database.defragment(defragmentedPerEntryMax);
      if (database.isFull) isFull = true;
    }
    this.#mayBeFull = isFull;
  }

  /**
   * The leader may have measured for the next entry after its background work had returned the places that a large savepoint left free. A
   * replay has no such pause. It takes time in proportion to the changes.
   */
  #defragmentAfterSavepoints(): void {
    if (this.#timeline.savepoint !== null) return;
    const stepsMax = (placesPerChange * this.#timeline.savedChangeCount) / defragmentedAtOnceMax;
    for (const database of this.databases)
      for (let steps = 0; steps < stepsMax && database.defragment(defragmentedAtOnceMax); steps++);
  }

  /**
   * A database has no room for more keys in the memory of this node, or the tier cannot make any. What is in the log already finds some still, on every
   * replica; whoever writes to the log is to refuse what brings more.
   */
  get isFull(): boolean {
    return (
      this.tier?.isFull === true || (this.#mayBeFull && this.databases.some((database) => database.isFull))
    );
  }

  /**
   * Gives back memory that the data no longer need, about a millisecond's worth; false when nothing is left to do for now. To be called
   * between commands, again and again.
   */
  defragment(): boolean {
    let hasMore = false;
    for (const database of this.databases) if (database.defragment(defragmentedAtOnceMax)) hasMore = true;
    for (const { store } of this.stagings.values()) if (store.defragment()) hasMore = true;
    return this.#timeline.discarded.step() || hasMore;
  }

  /** To be called before each command of the entry begun last: frees some of what that has left, and undoes `beginRead`. */
  beginCommand(): void {
    const timeline = this.#timeline;
    timeline.accessMs = timeline.clockMs;
    timeline.isRead = false;
    this.tier?.makeRoom();
    if (this.#isBehind) this.#isBehind = this.#freeDueKeys(freedKeysPerCommandMax);
  }

  /**
   * To be called before a read: accesses are noted at `nowMs`, the node's own time, or with `noTouch` not at all. Moves no
   * clock and expires nothing.
   */
  beginRead(nowMs: number, noTouch = false): void {
    const timeline = this.#timeline;
    // Whole milliseconds: the fraction is for `AccessFrequency`.
    timeline.accessMs = noTouch ? 0 : Math.floor(Math.max(nowMs, timeline.clockMs));
    timeline.isRead = true;
    this.tier?.makeRoom();
  }

  /**
   * Lets `read` see the data as if the clock stood at `nowMs`, unless it is past that: for reads that cannot wait until keys
   * whose deadline has come are freed. It must change nothing. To be called between commands.
   */
  readAhead<Result>(nowMs: number, read: () => Result): Result {
    return this.atTime(Math.max(this.clockMs, nowMs), read);
  }

  /** Lets `run` see the data as if the clock stood at `atMs`. For an earlier time, it may only use keys that were locked since then. */
  atTime<Result>(atMs: number, run: () => Result): Result {
    const timeline = this.#timeline;
    const { clockMs } = timeline;
    timeline.moveClock(atMs);
    try {
      return run();
    } finally {
      timeline.moveClock(clockMs);
    }
  }

  /** Whether a read at `nowMs` must wait for a clock entry: the key or a field of it has a deadline by then. */
  isExpiredAt(dbIndex: number, key: ByteString, nowMs: number): boolean {
    return this.following === null && this.db(dbIndex).expiresBy(key, nowMs);
  }

  /** Swaps the contents of two databases at once, for all clients. O(1). */
  swap(a: number, b: number): void {
    if (a === b) return;
    const [one, other] = [this.db(a), this.db(b)];
    one.swapWith(other);
    this.savepoint?.onRollback(() => {
      if (!this.rules.undoesOperations) return one.swapWith(other);
      one.exchangeKeys(other);
      this.feeds.forgetStreamKeys();
    });
  }

  /** The size of the old values that forks of the databases keep, without their pages. */
  get keptBytes(): number {
    return this.databases.reduce((sum, { keptBytes }) => sum + keptBytes, 0);
  }

  /** See `DiscardedKeys.freeAtOnce`. */
  freeKeptAtOnce(release: () => void): void {
    this.#timeline.discarded.freeAtOnce(release);
  }

  /** Removes the staging of a migration, if there is one, and frees what it still has. */
  endStaging(id: string): void {
    const staging = this.stagings.get(id);
    if (staging === undefined) return;
    this.stagings.delete(id);
    staging.receive(null);
    staging.store.openCollections.closeInto(this.openCollections);
    for (const database of staging.store.databases) database.discard();
    this.#timeline.discarded.takeAll(staging.store.#timeline.discarded);
    // A snapshot that still reads the staging discards what it has kept later.
    staging.store.#timeline.discarded = this.#timeline.discarded;
  }

  clear(): void {
    for (const database of this.databases) database.clear();
  }

  /** Goes on where the keyspace of a snapshot stood, whose keys are all restored; `lastSequences` by database. */
  resume(clockMs: number, revision: number, lastSequences: readonly number[]): void {
    const timeline = this.#timeline;
    timeline.moveClock(clockMs);
    timeline.accessMs = clockMs;
    timeline.revision = timeline.loadedRevision = revision;
    for (const database of this.databases) database.resume(lastSequences[database.index] ?? 0);
    this.#isBehind = this.nextDeadlineMs <= clockMs;
  }

  /** Frees up to `countMax` keys whose deadline has come; false when those were all. */
  #freeDueKeys(countMax: number): boolean {
    for (let freed = 0; freed < countMax; freed++) {
      const database = this.#earliest();
      if (database === undefined || database.nextDeadlineMs > this.#timeline.dueMs) return false;
      if ((freed === 0 && isExpiryPaused(this, this.clockMs)) || isEarliestLocked(this, database))
        return this.#freeDueFields(countMax);
      database.dropEarliest();
      this.counters.expired++;
    }
    return true;
  }

  /** Fields of hashes are visible until they are freed, so no pause applies to them. Returns as `#freeDueKeys`. */
  #freeDueFields(countMax: number): boolean {
    let freed = 0;
    for (const database of this.databases)
      while (freed < countMax && !isEarliestLocked(this, database, true) && database.dropEarliest(true))
        freed++;
    this.counters.expired += freed;
    return this.nextDeadlineMs <= this.dueMs;
  }

  /** The database with the earliest deadline; of equals the lowest. */
  #earliest(): Database | undefined {
    let earliest: Database | undefined;
    let earliestMs = Infinity;
    for (let index = 0; index < this.databases.length; index++) {
      const database = this.databases[index];
      if (database === undefined || database.nextDeadlineMs >= earliestMs) continue;
      earliest = database;
      earliestMs = database.nextDeadlineMs;
    }
    return earliest;
  }
}
