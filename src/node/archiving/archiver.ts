// A member's part in the continuous archive. The leader uploads (log-uploader.ts, archive-upkeep.ts). A follower only reads.
// No write ever waits for any of this.

import { folderName } from "../../archive/object-names.ts";
import { ShardArchive } from "../../archive/shard-archive.ts";
import { type RunningTask, startTask, type Task } from "../../base/task.ts";
import type { LogIndex } from "../../raft/types.ts";
import { isPledged, noShardedCluster } from "../../shard-state/sharded-cluster.ts";
import { LogDamagedError } from "../../storage/errors.ts";
import { ArchiveProgress, type ArchiveStatus } from "./archive-progress.ts";
import { ArchiveUpkeep } from "./archive-upkeep.ts";
import {
  Alarm,
  type ArchiverOptions,
  type ArchivingContext,
  minuteMsOf,
  retried,
} from "./archiving-context.ts";
import { LogUploader } from "./log-uploader.ts";
import { ArchiveError } from "../../archive/archive-error.ts";
import { checkAccess } from "./read-back.ts";

/** One for each member with `archive-url`. */
export class Archiver {
  readonly #options: ArchiverOptions;
  readonly #progress: ArchiveProgress;
  /** The id of the cluster in whose folder this shard is archived; null while there is nothing to archive. */
  #clusterId: string | null = null;
  /** The term that the tasks were started for; 0 on a follower. */
  #leaderTerm = 0;
  #tasks: readonly RunningTask[] = [];
  #uploader: LogUploader | null = null;
  /** Makes a follower list the archive now; and the snapshot for which that was last requested. */
  #listNow: Alarm | null = null;
  #listedFor: unknown = null;
  /** The time of the cluster's first data, if this node was the leader then. Nothing was due in the archive before. */
  #firstDataMs = 0;
  #isStopped = false;

  constructor(options: ArchiverOptions) {
    this.#options = options;
    this.#progress = new ArchiveProgress(options.clock, options.logger);
  }

  /** The first entry that may not be in the archive. */
  get unarchivedIndex(): LogIndex {
    return this.#progress.loggedIndex + 1;
  }

  get status(): ArchiveStatus {
    const { clock, member } = this.#options;
    const { restorable, oldestRestorableMs, behindSinceMs, lastError } = this.#progress;
    const { gaps, uploadedObjects, uploadedBytes, failures } = this.#progress;
    const isLeader = this.#uploader !== null;
    const restorableIndex = restorable?.last ?? 0;
    const role = isLeader ? "archiving" : this.#clusterId === null ? "idle" : "standby";
    return {
      state: lastError === "" ? role : "failing",
      restorableIndex,
      oldestRestorableMs,
      newestRestorableMs: restorable?.stampMs ?? null,
      lagEntries: isLeader ? Math.max(0, member.replica.stateMachine.appliedIndex - restorableIndex) : 0,
      lagMs: isLeader
        ? Math.max(0, clock.wallMs() - Math.max(behindSinceMs ?? Infinity, this.#firstDataMs))
        : 0,
      gaps,
      uploadedObjects,
      uploadedBytes,
      failures,
      lastError,
      keyId: this.#options.archive.keys[0].id,
    };
  }

  applied(): void {
    this.tick();
  }

  changed(): void {
    this.tick();
  }

  /** Cheap. */
  tick(): void {
    const { compactor, replica } = this.#options.member;
    const { raft, stateMachine } = replica;
    if (this.#isStopped || !stateMachine.isLoaded) return;
    const isLeader = raft.role === "leader" && stateMachine.appliedTerm === raft.currentTerm;
    const leaderTerm = isLeader ? raft.currentTerm : 0;
    const clusterId = this.#currentClusterId();
    if (this.#leaderTerm > 0 && this.#clusterId === null) this.#firstDataMs = stateMachine.stampMs;
    if (leaderTerm !== this.#leaderTerm || clusterId !== this.#clusterId)
      this.#restart(leaderTerm, clusterId);
    const progress = this.#progress;
    if (this.#uploader !== null && stateMachine.appliedIndex > (progress.restorable?.last ?? 0)) {
      progress.behindSinceMs ??= this.#options.clock.wallMs();
      this.#uploader.entries.ring();
    }
    // The log is about to be shortened.
    if (compactor.making !== null && compactor.making !== this.#listedFor) this.#listNow?.ring();
    this.#listedFor = compactor.making;
  }

  stop(): void {
    this.#isStopped = true;
    for (const task of this.#tasks) task.cancel();
  }

  /** A cluster that has never had data is not archived, because it may be about to become a shard of another. */
  #currentClusterId(): string | null {
    const { files, member } = this.#options;
    const { shard, revision, definitions } = member.replica.stateMachine.keyspace;
    const own = files.identity.clusterId;
    if (shard !== null && shard.shardedClusterId !== own && !isPledged(shard))
      return shard.shardedClusterId === noShardedCluster ? this.#clusterId : shard.shardedClusterId;
    const isInUse = revision > 0 || (shard?.remoteShards.size ?? 0) > 0 || definitions.count("library") > 0;
    return isInUse || this.#clusterId === own ? own : null;
  }

  #restart(leaderTerm: number, clusterId: string | null): void {
    const { archive, clock, files } = this.#options;
    const progress = this.#progress;
    for (const task of this.#tasks) task.cancel();
    if (clusterId !== this.#clusterId) progress.reset();
    progress.behindSinceMs = null;
    progress.ended("log");
    progress.ended("read-back");
    this.#leaderTerm = leaderTerm;
    this.#clusterId = clusterId;
    this.#tasks = [];
    this.#uploader = null;
    this.#listNow = null;
    if (clusterId === null) return progress.ended("upkeep");
    const shard = new ShardArchive(
      archive,
      `${folderName(clusterId)}/${folderName(files.identity.clusterId)}/`,
    );
    const context = { ...this.#options, shard, progress };
    if (leaderTerm === 0) {
      this.#listNow = new Alarm(clock);
      this.#tasks = [startTask(standBy(context, this.#listNow))];
      return;
    }
    const upkeep = new ArchiveUpkeep(context);
    this.#uploader = new LogUploader(
      context,
      () => upkeep.needed.ring(),
      (sizeBytes) => upkeep.logged(sizeBytes),
    );
    this.#tasks = [upkeep.run(this.#uploader), this.#uploader.run()].map((task) =>
      startTask(this.#readingLog(task)),
    );
  }

  *#readingLog(task: Task<void>): Task<void> {
    try {
      yield* task;
    } catch (error) {
      if (!(error instanceof LogDamagedError)) throw error;
      this.#options.failed(error);
    }
  }
}

// A follower's part in the archive. It lists the archive now and then, so that it keeps the entries that it would have to upload after a
// failover, and so that a wrong key or directory on this node is reported before it becomes leader.

/** An archive that is behind and has not grown for this long, plus two intervals, is not being written. */
const stallAllowanceMs = 60_000;

/** Never ends. `listNow` ends the pause between two listings. */
function* standBy(context: ArchivingContext, listNow: Alarm): Task<void> {
  const { clock, config, member, progress, shard } = context;
  let behind: { readonly lastIndex: LogIndex; readonly sinceMs: number } | null = null;
  function* check(): Task<void> {
    const catalog = yield* shard.catalogOfEnd();
    const { lastIndex } = catalog;
    progress.listed(catalog);
    progress.oldestRestorableMs = (yield* shard.firstOnline(catalog.snapshots))?.stampMs ?? null;
    yield* checkAccess(shard, catalog);
    const nowMs = clock.monotonicMs();
    if (member.replica.stateMachine.appliedIndex <= lastIndex) behind = null;
    else if (behind?.lastIndex !== lastIndex) behind = { lastIndex, sinceMs: nowMs };
    else if (nowMs - behind.sinceMs >= stallAllowanceMs + 2 * config.get("archive-interval"))
      throw new ArchiveError(
        "NOT_ARCHIVED",
        `${shard.urlOf("")} still lacks the entries after ${lastIndex}: the leader uploads nothing, or to another place. ` +
          "With file://, all nodes must share one directory",
      );
  }
  for (;;) {
    yield* retried(context, "upkeep", check);
    yield* listNow.wait(minuteMsOf(config));
  }
}
