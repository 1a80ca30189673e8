// The leader's periodic work on its archive: it uploads a snapshot when one is needed, reads the newest objects back, merges small log
// objects, and removes what has expired. Each pass starts from a listing, so it also repairs what a failed leader, or somebody else, has left incomplete.

import { ArchiveError } from "../../archive/archive-error.ts";
import { Catalog } from "../../archive/catalog.ts";
import { merge, mergeGroups, periodsPerHour } from "../../archive/merging.ts";
import { logName, type SnapshotObject } from "../../archive/object-names.ts";
import { namesBefore, oldestNeeded } from "../../archive/retention.ts";
import type { Task } from "../../base/task.ts";
import type { StoredObject } from "../../object-store/object-store.ts";
import type { LogIndex } from "../../raft/types.ts";
import { Alarm, type ArchivingContext, minuteMsOf, retried } from "./archiving-context.ts";
import type { LogUploader } from "./log-uploader.ts";
import { ReadBack } from "./read-back.ts";
import { uploadSnapshot } from "./snapshot-upload.ts";

/** A new snapshot is due when the log after the last is as large as that snapshot, and at least this many times `log-max-file-size`. */
const logSizesPerSnapshot = 4;
const logSizeWithoutCompaction = 64 * 1024 * 1024;
/** After this many hours, less is enough: a log that takes this share of the snapshot's time to restore, or data that have shrunk to half. */
const hoursPerSnapshot = 24;
const periodicLogShare = 0.25;
/** A restore takes as long to ask for an object as to read so many bytes. */
const requestBytes = 1024 * 1024;

/** One for each term of leadership. */
export class ArchiveUpkeep {
  /** Signalled when a snapshot may be needed. */
  readonly needed: Alarm;
  readonly #context: ArchivingContext;
  readonly #startedMs: number;
  readonly #readBack: ReadBack;
  /** The last pass could not read the newest chain, and no snapshot has been uploaded since. */
  #isSnapshotDue = false;
  /** Log objects before this index are merged as far as they will be; null before the first pass. */
  #mergedIndex: LogIndex | null = null;
  /** Log objects up to this index may be unreadable: they are not merged, and a later snapshot is needed. */
  #unreadableIndex: LogIndex = 0;
  /** The snapshot before which everything has been removed. */
  #prunedIndex: LogIndex = 0;
  /** Uncompressed bytes of log uploaded since the last pass began. */
  #loggedBytes = 0;

  constructor(context: ArchivingContext) {
    this.#context = context;
    this.#startedMs = context.clock.wallMs();
    this.#readBack = new ReadBack(context.shard);
    this.needed = new Alarm(context.clock);
  }

  /** Never ends. The first pass waits for `needed`. */
  *run(uploader: LogUploader): Task<void> {
    yield* this.needed.wait(Infinity);
    for (;;) {
      yield* retried(this.#context, "upkeep", () => this.#pass(uploader));
      yield* this.needed.wait(minuteMsOf(this.#context.config));
    }
  }

  /** A log object has been uploaded. Under heavy load this starts passes early, so that a snapshot that is due does not wait a minute. */
  logged(sizeBytes: number): void {
    this.#loggedBytes += sizeBytes;
    if (this.#loggedBytes >= this.#logSizeBytes) this.needed.ring();
  }

  get #logSizeBytes(): number {
    return this.#context.config.get("log-max-file-size") || logSizeWithoutCompaction;
  }

  *#pass(uploader: LogUploader): Task<void> {
    this.#loggedBytes = 0;
    const { archive, config, logger, progress, shard } = this.#context;
    const { loggedIndex } = progress;
    const listing = yield* shard.listing((snapshots) => this.#listedFrom(snapshots));
    const catalog = Catalog.of(listing.map(({ key }) => key));
    const newest = catalog.snapshots.at(-1);
    const end = newest === undefined ? null : catalog.chainFrom(newest).end;
    const isBroken = end === null || end.last < loggedIndex;
    if (isBroken) uploader.runStart = Math.max(uploader.runStart, runStartOf(catalog, loggedIndex));
    progress.restorable = end;
    uploader.extendChain();
    progress.oldestRestorableMs = (yield* shard.firstOnline(catalog.snapshots))?.stampMs ?? null;
    let withKey = catalog.newestSnapshots.filter(({ keyId }) => keyId === archive.keys[0].id);
    const index = isBroken ? uploader.runStart : this.#dueIndex(catalog, loggedIndex, withKey.length > 0);
    const isRepair = this.#isSnapshotDue;
    if (index !== null) {
      // A restored cluster's log has the time of its data until the first write. Its history must not seem to begin then.
      const snapshot = yield* uploadSnapshot(
        this.#context,
        index,
        newest === undefined ? this.#startedMs : 0,
      );
      logger.notice(`Archive: uploaded the snapshot at index ${snapshot.last} to ${shard.urlOf("")}`);
      progress.oldestRestorableMs ??= snapshot.stampMs;
      if (snapshot.last > (progress.restorable?.last ?? 0)) progress.restorable = snapshot;
      uploader.extendChain();
      withKey = [snapshot];
      this.#isSnapshotDue = false;
    }
    // Nothing is deleted while the newest chain is unreadable. A repair that has failed is repeated by the next regular pass.
    if (!(yield* this.#isReadable(withKey, catalog, listing)))
      return isRepair ? undefined : this.needed.ring();
    if (config.get("archive-retention") > 0) yield* shard.remove(catalog.redundant.map(logName));
    yield* this.#merge(catalog);
    yield* this.#prune(catalog);
  }

  *#isReadable(
    snapshots: readonly SnapshotObject[],
    { logs }: Catalog,
    listing: readonly StoredObject[],
  ): Task<boolean> {
    const { progress } = this.#context;
    const problem = yield* this.#readBack.problemOf(snapshots, logs.at(-1), listing);
    this.#isSnapshotDue = problem !== null;
    if (problem === null) progress.succeeded("read-back");
    else progress.failed("read-back", `cannot read back what was uploaded: ${problem}`);
    return problem === null;
  }

  #listedFrom(snapshots: Catalog["snapshots"]): LogIndex {
    const sinceMs = this.#context.clock.wallMs() - 2 * this.#hourMs;
    this.#mergedIndex ??= snapshots.findLast(({ stampMs }) => stampMs <= sinceMs)?.last ?? 0;
    return Math.min(this.#mergedIndex, snapshots.at(-1)?.last ?? 0);
  }

  get #hourMs(): number {
    return periodsPerHour * minuteMsOf(this.#context.config);
  }

  /** The entry that a new snapshot must cover although the newest chain is whole; null if none is due. */
  #dueIndex(catalog: Catalog, loggedIndex: LogIndex, hasKey: boolean): LogIndex | null {
    const { clock, config } = this.#context;
    const newest = catalog.snapshots.at(-1);
    if (newest === undefined) return null;
    const after = catalog.logs.slice(catalog.positionAfter(newest.last));
    if (!hasKey || this.#isSnapshotDue) return this.#context.member.replica.stateMachine.appliedIndex;
    if (newest.last < this.#unreadableIndex) return this.#unreadableIndex;
    // A replay cannot pass an entry that drops values: an older snapshot still has them.
    const skipping = after.findLast(({ hasSkip }) => hasSkip);
    if (skipping !== undefined) return skipping.last;
    if (loggedIndex <= newest.last) return null;
    const periodMs = Math.min(
      hoursPerSnapshot * this.#hourMs,
      1000 * config.get("archive-retention") || Infinity,
    );
    const logBytes = after.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const isOld = clock.wallMs() - newest.stampMs >= periodMs;
    if (isOld && 2 * this.#context.member.replica.stateMachine.keyspace.dataBytes < newest.sizeBytes)
      return loggedIndex;
    const isDue =
      logBytes >= Math.max(logSizesPerSnapshot * this.#logSizeBytes, newest.sizeBytes) ||
      (isOld && logBytes + after.length * requestBytes >= periodicLogShare * newest.sizeBytes);
    return isDue ? this.#ownIndexAfter(newest.last, loggedIndex) : null;
  }

  /** The index of this node's snapshot if that covers most of the entries in `(from, to]`, so that no new one is needed; else `to`. */
  #ownIndexAfter(from: LogIndex, to: LogIndex): LogIndex {
    const own = this.#context.files.snapshots.newest?.point.index ?? 0;
    return own > (from + to) / 2 ? own : to;
  }

  *#merge(catalog: Catalog): Task<void> {
    const { clock, config, logger, shard } = this.#context;
    const nowMs = clock.wallMs();
    const logs = catalog.logs.filter(({ first }) => first > this.#unreadableIndex);
    const groups = mergeGroups(logs, nowMs, minuteMsOf(config));
    for (const group of groups) {
      try {
        yield* merge(shard, group);
      } catch (error) {
        if (!(error instanceof ArchiveError)) throw error;
        logger.warning(`Archive: cannot merge log objects: ${error.message}. Run vlot archive verify`);
        this.#unreadableIndex = group.at(-1)?.last ?? 0;
        this.needed.ring();
      }
    }
    const hourStartMs = nowMs - (nowMs % this.#hourMs);
    const unfinished = [groups[0]?.[0], catalog.logs.find(({ stampMs }) => stampMs >= hourStartMs)];
    this.#mergedIndex = Math.min(catalog.lastIndex, ...unfinished.map((log) => log?.first ?? Infinity));
  }

  *#prune({ snapshots }: Catalog): Task<void> {
    const { clock, config, progress, shard } = this.#context;
    const retentionMs = 1000 * config.get("archive-retention");
    const oldest = oldestNeeded(snapshots, clock.wallMs() - retentionMs);
    if (retentionMs === 0 || oldest === undefined) return;
    if (oldest.last === this.#prunedIndex && oldest.last === snapshots[0]?.last) return;
    progress.oldestRestorableMs =
      (yield* shard.firstOnline(snapshots.slice(snapshots.indexOf(oldest))))?.stampMs ?? null;
    yield* shard.remove(yield* namesBefore(shard, snapshots, oldest));
    this.#prunedIndex = oldest.last;
  }
}

/** The index after which the listed log has no hole up to `loggedIndex`. */
function runStartOf({ logs }: Catalog, loggedIndex: LogIndex): LogIndex {
  let start = loggedIndex;
  for (const { first, last } of logs.toReversed()) if (last >= start) start = Math.min(start, first - 1);
  return start;
}
