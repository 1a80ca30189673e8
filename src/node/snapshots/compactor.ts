// Keeps the log short: when it has grown enough since the last snapshot, writes the next one and deletes the entries that it covers.
//
//   idle ──log has grown, or somebody asks──► making ──whole──► verifying ──reads back──► in force, log shortened ──► idle
//                                                └──────────────failed: the log stays──────┘
//
// snapshot-triggers.ts says when one is due, and which size of the log is enough. state-file.ts writes it; with a tier, as a checkpoint.
//
// Some of the log that it covers is kept: a quarter of that size, so that a follower which is a little behind still finds its
// entries; and what a follower needs that is getting a snapshot now, or it would never catch up, up to twice that size.
// A backlog is kept too, on top of the limits below: what the archive lacks, or on a witness what a data node lacks. All of that is kept only as far as
// the disk has space for it (disk-space.ts).
//
// Should more be written than the snapshots can keep up with, writes wait once the log is four times that size. So log
// and snapshots never take more of the disk than six times `log-max-file-size` (or the snapshot's size) and the snapshot
// three times: the one in force, the next, and one that comes in; plus one for each follower that is being sent an older one,
// and those that clients read (snapshot-lending.ts). Sizes are looked at with each tick: what is written between two comes on top.

import { Backoff } from "../../base/backoff.ts";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { humanBytes } from "../../base/numbers/human-bytes.ts";
import { callback, type RunningTask, startTask, type Task } from "../../base/task.ts";
import type { Config } from "../../config/config.ts";
import { isWitness } from "../../config/witness-role.ts";
import { checkpointChunks } from "../../keyspace/snapshots/checkpoint.ts";
import { pausingChunks } from "../../keyspace/snapshots/snapshot.ts";
import type { LogIndex, Term } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { type Disk, DiskError, failureOf } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import type { SnapshotHead, SnapshotSize } from "../../storage/snapshots/snapshot-file.ts";
import type { Replica } from "../replica/replica.ts";
import { isBeforeSkip } from "../../state-machine/skipped-commands.ts";
import type { Done } from "../../engine/requests/request.ts";
import type { DiskSpace } from "./disk-space.ts";
import type { Tiering } from "../tier/tiering.ts";
import { headOfState } from "./snapshot-head.ts";
import { SnapshotTriggers } from "./snapshot-triggers.ts";
import { needsCheckpoint, type StateFile, writeStateFile } from "./state-file.ts";

export interface CompactorOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly disk: Disk;
  readonly memoryBudget: MemoryBudget;
  readonly files: NodeFiles;
  readonly replica: Replica;
  readonly space: DiskSpace;
  readonly tiering: Pick<Tiering, "scrub" | "snapshotReplaced">;
  /** The first entry that a follower still needs which is getting a snapshot; Infinity when there is none. */
  readonly neededIndex: () => LogIndex;
  /** The first entry of the backlog, Infinity without one, and how much of it is kept. */
  readonly backlogIndex: () => LogIndex;
  readonly backlogBytesMax: () => number;
  /** The log may have the only copy of some entries, so none is dropped, even for disk space. */
  readonly keepsLog: () => boolean;
  /** A snapshot of another node is arriving or being loaded. */
  readonly isReceiving: () => boolean;
  /** The disk failed in a way that no node may survive. */
  readonly failed: (error: Error) => void;
}

/** A snapshot that is being written. */
interface Making {
  readonly path: string;
  readonly toIndex: LogIndex;
  /** Of that entry, which may leave the log before the work is over. */
  readonly toTerm: Term;
  /** Of the keyspace when it was begun. */
  readonly revision: number;
  /** On the monotonic clock. */
  readonly sinceMs: number;
  /** `DiskSpace.fit` when it was begun. */
  readonly fit: number;
}

const keptBehindFraction = 4;
const keptFactorMax = 2;
const heldFactor = 4;
/** Writes that lack disk space wait for so many retries of a snapshot that nearly fits, because they would take its space. */
const awaitedRetriesMax = 2;
const awaitedFitMin = 0.9;
/** While more of the log is on its way to the disk, no snapshot is begun. */
const unsyncedBytesMax = 16 * 1024 * 1024;
/** An entry so long that it is applied in slices ends soon. */
const withinEntryPauseMs = 2;
/** Between two steps, of half a megabyte each: 100 MB/s. */
const freeingPauseMs = 5;
const syncPauseMs = 2;
/** Writes that lack disk space wait so long for a follower that needs the covered log, or as long as two snapshots take. */
const followerWaitMsMin = 2000;

export class Compactor {
  readonly triggers: SnapshotTriggers;
  readonly #options: CompactorOptions;
  #job: RunningTask | null = null;
  #making: Making | null = null;
  /** Those who wait for the next snapshot that covers all that was applied when they asked. */
  #waiting: { readonly index: LogIndex; readonly done: Done }[] = [];
  #created = 0;
  #last: { readonly tookSeconds: number; readonly atSeconds: number } | null = null;
  readonly #backoff = new Backoff("save");
  #retryAtMs = 0;
  /** The `DiskSpace.fit` from which a snapshot that has lacked space is tried again at once. */
  #retryFit = Infinity;
  /** Files up to this entry have been deleted from outside, or with 0 only the snapshot; null when none has. */
  #deletedIndex: LogIndex | null = null;
  /** The current snapshot may be corrupt; and the path of the last snapshot for which that was reported. */
  #isInDoubt = false;
  #doubted = "";
  #holdsWrites = false;
  #isFreeing = false;
  /** The log may have entries that are kept only as a backlog; and some of them are being removed. */
  #hasBacklog: boolean;
  #isDroppingBacklog = false;
  /** From then on, what followers need is dropped too; Infinity while the log does not lack space. */
  #followersDueMs = Infinity;
  #stopped = false;

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.triggers = new SnapshotTriggers(options);
    this.#hasBacklog = options.config.get("archive-url") !== "" || isWitness(options.config);
  }

  /** Null when none is being made. */
  get making(): Making | null {
    return this.#making;
  }

  /** Some caller of `request` is waiting. */
  get isRequested(): boolean {
    return this.#waiting.length > 0;
  }

  /** How many were made since the start. */
  get created(): number {
    return this.#created;
  }

  /** How long the last one took, and when it was put in force, in seconds since 1970. */
  get last(): { readonly tookSeconds: number; readonly atSeconds: number } | null {
    return this.#last;
  }

  /** Writes wait for a snapshot: so much has been logged since the last one, or a restart would fail without it. */
  get holdsWrites(): boolean {
    return this.#holdsWrites || this.isReplacingFiles;
  }

  get isReplacingFiles(): boolean {
    return this.#deletedIndex !== null;
  }

  /** Disk space is about to be freed. */
  get isBusy(): boolean {
    const { clock, space } = this.#options;
    const isRetried =
      this.#backoff.failureCount <= awaitedRetriesMax &&
      clock.monotonicMs() < this.#retryAtMs &&
      space.fit >= awaitedFitMin;
    return (
      this.#making !== null ||
      this.#isFreeing ||
      this.#isDroppingBacklog ||
      isRetried ||
      this.#waitsForFollowers
    );
  }

  /** A follower that writes its own snapshot falls behind for a while, and may not have the space for the leader's. */
  get #waitsForFollowers(): boolean {
    const { clock, files, neededIndex } = this.#options;
    if (this.#followersDueMs === Infinity || clock.monotonicMs() >= this.#followersDueMs) return false;
    return files.log.row.fileBytesUpTo(this.#coveredIndex) > files.log.row.fileBytesUpTo(neededIndex() - 1);
  }

  /** Whether the last attempt succeeded; true before the first. */
  get isLastGood(): boolean {
    return this.#backoff.failureCount === 0;
  }

  /** Has a snapshot made that covers everything applied so far; `done` is told once it is in force. */
  request(done: Done): void {
    const { replica } = this.#options;
    if (!replica.stateMachine.isLoaded) return done(errors.loading);
    const { appliedIndex } = replica.stateMachine;
    if (appliedIndex === this.#coveredIndex) return done(null);
    this.#waiting.push({ index: appliedIndex, done });
    this.#retryAtMs = 0;
    this.tick();
  }

  /** The current snapshot may be corrupt: writes another, even at the same entry. This is done once for each snapshot, unless it `isOutdated` for certain. */
  renew(isOutdated: boolean = false): void {
    const { files, tiering } = this.#options;
    const path = files.snapshots.newest?.path ?? "";
    if (!isOutdated) {
      if (path === this.#doubted) return;
      this.#doubted = path;
      tiering.scrub.hurry();
    }
    this.#isInDoubt = true;
    this.#retryAtMs = 0;
    this.tick();
  }

  /** Segments up to the entry at `index` have been deleted from outside, or the snapshot has: writes one that needs none of them. */
  replaceFiles(index: LogIndex): void {
    this.#deletedIndex = index;
    this.#retryAtMs = 0;
    this.compactIfDue();
  }

  /** Time has passed. */
  tick(): void {
    this.#options.files.log.releaseMemory();
    this.compactIfDue();
  }

  /** The log has grown, or needs disk space. */
  compactIfDue(): void {
    const { clock, space } = this.#options;
    if (this.#stopped) return;
    const waitMs = Math.max(followerWaitMsMin, 2000 * (this.#last?.tookSeconds ?? 0));
    const lacksSpace = space.isStarved && this.#making === null;
    this.#followersDueMs = lacksSpace
      ? Math.min(this.#followersDueMs, clock.monotonicMs() + waitMs)
      : Infinity;
    if (!this.#isFreeing) this.#free();
    if (space.isTight) this.#shrinkLog();
    if (space.isStarved) this.#dropBacklog();
    this.#beginWhenDue();
    if (this.#hasBacklog || space.isTight) this.#dropBacklog();
    this.#holdsWrites = this.#making !== null && this.triggers.logSizes >= heldFactor;
  }

  /** Frees the space of deleted files in steps, because freeing it at once would delay the syncs of the log. */
  #free(): void {
    const { clock, files } = this.#options;
    const isLogFree = !files.log.freeRemoved();
    this.#isFreeing = !this.#stopped && (files.snapshots.freeRemoved() || !isLogFree);
    if (this.#isFreeing) clock.after(freeingPauseMs, () => this.#free());
  }

  #shrinkLog(): void {
    const { failed, files } = this.#options;
    const error = failureOf(() => files.log.shrink());
    if (error !== null && files.log.failure !== null) failed(error);
  }

  #beginWhenDue(): void {
    const { clock, replica, space } = this.#options;
    if (this.#stopped || this.#making !== null || (space.isFreeing && space.fit < 2)) return;
    if (clock.monotonicMs() < this.#retryAtMs && space.fit <= this.#retryFit) return;
    if (!replica.stateMachine.isLoaded || this.#isDroppingBacklog) return;
    if ((space.fit < 2 && this.#options.isReceiving()) || this.#waitsForFollowers) return;
    const { triggers } = this;
    const wantedIndex = Math.max(
      this.#waiting.at(-1)?.index ?? 0,
      triggers.slowIndex,
      this.#deletedIndex ?? 0,
    );
    const isRenewal = this.#isInDoubt || this.isReplacingFiles || triggers.isOutdated || space.isTierDue;
    const isDue = triggers.isLogLong || space.isSnapshotDue || triggers.isWantedByFollower;
    if (wantedIndex === 0 && !isRenewal && !isDue) return;
    const toIndex = Math.min(replica.stateMachine.appliedIndex, this.#storedIndex);
    // Syncing a directory waits for all pending writes of the file system, which stalls a node for a second with 500 MB.
    if (replica.log.sizeBytesAfter(replica.log.durableIndex) > unsyncedBytesMax) return replica.syncSoon();
    if (isBeforeSkip(replica.guard.skips, toIndex)) return;
    const isNews = toIndex > this.#coveredIndex || isRenewal;
    if (toIndex < wantedIndex || !isNews) return replica.syncSoon();
    // A snapshot cannot begin within an entry, so it begins when this entry has been applied.
    if (replica.stateMachine.isWithinEntry) clock.after(withinEntryPauseMs, () => this.#beginWhenDue());
    else this.#begin();
  }

  /** The applied state has been loaded from the snapshot in force. */
  loaded(): void {
    const { space } = this.#options;
    this.triggers.covered();
    space.snapshotBegun();
    space.snapshotEnded(true);
  }

  restored(): void {
    this.abandon();
  }

  /** The state is replaced by one that covers the entries for which a snapshot was requested here. */
  abandon(): void {
    this.#job?.cancel();
    this.#job = null;
    this.loaded();
    this.#deletedIndex = null;
    const making = this.#making;
    this.#making = null;
    this.#holdsWrites = false;
    if (making !== null) this.#useDisk(() => this.#options.files.snapshots.discard(making.path));
    this.#answer(this.#coveredIndex, null);
  }

  stop(): void {
    this.#stopped = true;
    this.#job?.cancel();
  }

  /** The index that both the log and the core know to be durable. The log learns that of a full segment first. */
  get #storedIndex(): LogIndex {
    const { log, raft } = this.#options.replica;
    return Math.min(log.durableIndex, raft.stableIndex);
  }

  get #coveredIndex(): LogIndex {
    return this.#options.files.snapshots.newest?.point.index ?? 0;
  }

  #begin(): void {
    const { clock, files, logger, replica, space } = this.#options;
    const { appliedIndex: index, keyspace } = replica.stateMachine;
    const head = headOfState(replica, files);
    if (head === null) return this.#fail(`the log is corrupt at index ${index}`);
    this.#useDisk(() => {
      const path = files.snapshots.newPath("making");
      const { revision } = keyspace;
      const making = {
        path,
        toIndex: index,
        toTerm: head.point.term,
        revision,
        sinceMs: clock.monotonicMs(),
        fit: space.fit,
      };
      const isCheckpoint = needsCheckpoint(keyspace);
      this.#making = making;
      this.triggers.covered();
      space.snapshotBegun();
      logger.notice(
        `Compacting the log: creating a ${isCheckpoint ? "checkpoint" : "snapshot"} up to index ${index}`,
      );
      const kind = isWitness(this.#options.config) ? "witness" : isCheckpoint ? "checkpoint" : null;
      this.#job = startTask(this.#make(making, kind === null ? head : { ...head, kind }));
    });
  }

  *#make(making: Making, head: SnapshotHead): Task<void> {
    const { clock, replica } = this.#options;
    const { keyspace } = replica.stateMachine;
    const chunks = head.kind === "checkpoint" ? checkpointChunks(keyspace) : pausingChunks(keyspace);
    let file: StateFile | null = null;
    try {
      file = yield* writeStateFile({ ...this.#options, keyspace, path: making.path, head, chunks });
      // A snapshot must not cover entries that the log could lose in a power cut.
      while (this.#storedIndex < making.toIndex) {
        replica.syncSoon();
        yield* callback<void>((done) => clock.after(syncPauseMs, done));
      }
      file.keep();
      this.#adopt(making, file.size);
    } catch (error) {
      if (file !== null || !(error instanceof DiskError || error instanceof StorageError)) throw error;
      if (error instanceof StorageError) this.#fail(error.finding);
      else this.#refused(error);
    } finally {
      file?.drop();
    }
  }

  #adopt(making: Making, size: SnapshotSize): void {
    this.#useDisk(() =>
      this.#options.files.snapshots.adopt(making.path, size, (error) => {
        if (this.#goesOn(making, error)) this.#useDisk(() => this.#shortenLog(making, size));
      }),
    );
  }

  #shortenLog(making: Making, size: SnapshotSize): void {
    this.#isInDoubt = false;
    this.#options.tiering.snapshotReplaced();
    this.#options.space.snapshotEnded(true);
    const { keptBytesMax } = this.#options.space;
    this.#options.replica.log.dropBefore(
      this.#firstKept(this.#coveredIndex, keptBytesMax),
      (error, freedBytes) => {
        if (this.#goesOn(making, error)) this.#succeed(making, size, freedBytes);
      },
    );
  }

  /** After a step in the background, which has ended with `error`. */
  #goesOn(making: Making, error: DiskError | null): boolean {
    if (this.#stopped || this.#making !== making) return false;
    if (error !== null) this.#refused(error);
    return error === null;
  }

  #succeed(making: Making, { sizeBytes }: SnapshotSize, freedBytes: number): void {
    const { clock, files, logger, replica } = this.#options;
    this.#making = null;
    this.#holdsWrites = false;
    replica.stateMachine.savedRevision = making.revision;
    this.#created++;
    this.#backoff.reset();
    this.#retryAtMs = 0;
    const index = this.#coveredIndex;
    if (index >= (this.#deletedIndex ?? 0)) this.#deletedIndex = null;
    if (!this.#isFreeing) this.#free();
    const tookSeconds = (clock.monotonicMs() - making.sinceMs) / 1000;
    this.#last = { tookSeconds, atSeconds: Math.floor(clock.wallMs() / 1000) };
    logger.notice(
      `Compacted the log: the ${files.snapshots.newest?.kind === "checkpoint" ? "checkpoint" : "snapshot"} at index ${index} is ${megabytes(sizeBytes)} MB, ` +
        `${megabytes(freedBytes)} MB of log freed, took ${tookSeconds.toFixed(1)} s`,
    );
    this.#answer(index, null);
  }

  /** The first entry that the log keeps; see the file's header. */
  #firstKept(coveredIndex: LogIndex, bytesMax: number): LogIndex {
    const { clock, keepsLog, neededIndex, replica, space } = this.#options;
    const afterDeleted = Math.min(coveredIndex, this.#deletedIndex ?? 0) + 1;
    if (keepsLog()) return afterDeleted;
    const forFollowers = clock.monotonicMs() < this.#followersDueMs ? neededIndex() : Infinity;
    const usualBytes = space.isTight ? 0 : Math.min(this.triggers.enoughBytes, bytesMax) / keptBehindFraction;
    return Math.max(
      this.#firstWanted(coveredIndex, usualBytes),
      Math.min(forFollowers, replica.log.firstIndexWithin(coveredIndex, bytesMax)),
      afterDeleted,
    );
  }

  #firstWanted(coveredIndex: LogIndex, usualBytes: number): LogIndex {
    const { backlogBytesMax, backlogIndex, replica } = this.#options;
    const { log, isDiskFull } = replica;
    const usual = log.firstIndexWithin(coveredIndex, usualBytes);
    const forFollowers = this.#firstKeptForFollowers(coveredIndex, usual);
    // Whatever followers need: a new leader assumes that they lack everything.
    this.#hasBacklog = backlogIndex() < usual && !isDiskFull && log.prepareError === null;
    if (!this.#hasBacklog) return forFollowers;
    const limit = log.firstIndexWithin(coveredIndex, backlogBytesMax());
    return Math.min(forFollowers, Math.max(backlogIndex(), limit));
  }

  /** Removes what was kept as a backlog and is no longer needed, or what the disk has no space for, without waiting for the next snapshot. */
  #dropBacklog(): void {
    const { replica, space } = this.#options;
    const { log, stateMachine } = replica;
    if (this.#stopped || this.#making !== null || this.#isDroppingBacklog || !stateMachine.isLoaded) return;
    if (this.#coveredIndex < log.firstIndex || this.#coveredIndex > log.durableIndex) return;
    this.#isDroppingBacklog = true;
    this.#useDisk(() =>
      log.dropBefore(
        this.#firstKept(this.#coveredIndex, space.isStarved ? 0 : space.keptBytesMax),
        (error) => {
          this.#isDroppingBacklog = false;
          if (!this.#isFreeing) this.#free();
          if (error !== null && !this.#stopped) this.#options.failed(error);
        },
      ),
    );
  }

  #firstKeptForFollowers(coveredIndex: LogIndex, usual: LogIndex): LogIndex {
    const { neededIndex, replica } = this.#options;
    if (neededIndex() >= usual) return usual;
    // A follower takes as long for the snapshot that is made from a checkpoint as for any other.
    const { keyspace } = replica.stateMachine;
    const keptBytes = Math.max(
      this.triggers.enoughBytes * keptFactorMax,
      needsCheckpoint(keyspace) ? keyspace.dataBytes / 2 : 0,
    );
    return Math.max(neededIndex(), replica.log.firstIndexWithin(coveredIndex, keptBytes));
  }

  #fail(reason: string, lacksSpace = false): void {
    const { clock, files, logger, space } = this.#options;
    const making = this.#making;
    this.#making = null;
    this.#holdsWrites = false;
    const pauseMs = this.#backoff.failed();
    this.#retryAtMs = clock.monotonicMs() + pauseMs;
    const fit = making?.fit ?? space.fit;
    this.#retryFit = lacksSpace ? Math.min(2 * fit, fit < 1 ? 1 : Infinity) : Infinity;
    const advice =
      lacksSpace && space.missingBytes > 0
        ? `. Delete keys, or free ${humanBytes(space.missingBytes)} on that volume`
        : "";
    logger.warning(
      `Could not create a snapshot, so the log is not compacted; retrying in ${pauseMs / 1000} s: ${reason}${advice}`,
    );
    if (making !== null) this.#useDisk(() => files.snapshots.discard(making.path));
    space.snapshotEnded(false);
    this.#answer(Infinity, errors.snapshotFailed);
  }

  #answer(coveredIndex: LogIndex, error: string | null): void {
    const due = this.#waiting.filter(({ index }) => index <= coveredIndex);
    this.#waiting = this.#waiting.filter(({ index }) => index > coveredIndex);
    for (const { done } of due) done(error);
  }

  #useDisk(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
      this.#refused(error);
    }
  }

  #refused(error: DiskError | StorageError): void {
    if (error instanceof DiskError && error.isShortage) this.#fail(error.message, error.lacksSpace);
    else this.#options.failed(error);
  }
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}
