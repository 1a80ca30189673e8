// The leader's upload of its log: once per `archive-interval` while there are writes, and without pause while it is behind. Only applied
// entries are uploaded. Those are committed, so they are the same on every node, and a deposed leader that keeps uploading does no harm.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Catalog } from "../../archive/catalog.ts";
import { packRecords } from "../../archive/log-objects.ts";
import { gapName, type LogObject, logName, startName } from "../../archive/object-names.ts";
import { objectBytesMax } from "../../archive/shard-archive.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import type { Task } from "../../base/task.ts";
import type { LogIndex } from "../../raft/types.ts";
import { Alarm, type ArchivingContext, retried, snapshotCovering } from "./archiving-context.ts";

/** One for each term of leadership. */
export class LogUploader {
  /** Signalled when entries have been applied. */
  readonly entries: Alarm;
  /** The unbroken run of log objects that this leader extends follows this index. */
  runStart: LogIndex = 0;
  /** The last log object of that run; null while it is empty. */
  newest: LogObject | null = null;
  readonly #context: ArchivingContext;
  /** For the contents of each object in turn: new memory would cost a page fault for every 4 kB. */
  readonly #space = Buffer.allocUnsafeSlow(objectBytesMax);
  readonly #runStarted: () => void;
  readonly #logged: (sizeBytes: number) => void;

  /** `runStarted` is called when the archive may need a snapshot from which the run can be restored; `logged` after each log object. */
  constructor(context: ArchivingContext, runStarted: () => void, logged: (sizeBytes: number) => void) {
    this.#logged = logged;
    this.#context = context;
    this.#runStarted = runStarted;
    this.entries = new Alarm(context.clock);
  }

  /** Never ends. Throws LogDamagedError. */
  *run(): Task<void> {
    const context = this.#context;
    const { clock, config, member, progress } = context;
    const pause = new Alarm(clock);
    // Until the store answers, the lag counts from what this node saw there as a follower.
    this.#behindFrom(Math.max(member.replica.log.firstIndex, progress.loggedIndex + 1));
    yield* retried(context, "log", () => this.#resume());
    for (;;) {
      while (member.replica.stateMachine.appliedIndex <= progress.loggedIndex)
        yield* this.entries.wait(Infinity);
      const startedMs = clock.monotonicMs();
      const dueIndex = member.replica.stateMachine.appliedIndex;
      while (progress.loggedIndex < dueIndex) yield* retried(context, "log", () => this.#uploadNext());
      const leftMs = startedMs + config.get("archive-interval") - clock.monotonicMs();
      if (leftMs > 0) yield* pause.wait(leftMs);
    }
  }

  /** Finds out where earlier leaders have stopped. */
  *#resume(): Task<void> {
    const { member, progress, shard } = this.#context;
    const catalog = yield* shard.catalogOfEnd();
    this.#checkHistory(catalog);
    progress.listed(catalog);
    this.runStart = catalog.lastIndex;
    // An older snapshot may be from before this shard joined its cluster.
    if (catalog.lastIndex === 0) yield* this.#startRun(member.replica.stateMachine.appliedIndex);
    else this.#runStarted();
  }

  /** Throws ArchiveError if the archive is of another log with the same cluster id. */
  #checkHistory(catalog: Catalog): void {
    const { log } = this.#context.member.replica;
    const ends = [catalog.logs.at(-1), catalog.snapshots.at(-1)].flatMap((end) => end ?? []);
    const differing = ends.find(
      ({ last, crc }) => last > log.lastIndex || (last >= log.firstIndex - 1 && log.crcAt(last) !== crc),
    );
    if (differing === undefined) return;
    throw new ArchiveError(
      "CORRUPT",
      `${this.#context.shard.urlOf("")} has an entry ${differing.last} that this leader's log does not have. ` +
        "If the nodes were started from copies of their disks, give the cluster a new archive-url",
    );
  }

  *#uploadNext(): Task<void> {
    const { member, progress, shard } = this.#context;
    const { log, stateMachine } = member.replica;
    const first = progress.loggedIndex + 1;
    if (first < log.firstIndex) return yield* this.#startRun(first);
    const reset = log
      .memberships()
      .find(({ index, membership }) => index >= first && membership.timeReset !== undefined);
    const last = Math.min(
      stateMachine.appliedIndex,
      log.lastIndexWithin(first, objectBytesMax),
      reset?.index ?? Infinity,
    );
    const packed = packRecords(log.records(first, last), this.#space);
    progress.uploaded(yield* shard.write(logName(packed.log), packed.contents));
    if (packed.contents.length > objectBytesMax) freeBytes(packed.contents);
    progress.loggedIndex = last;
    this.newest = packed.log;
    this.extendChain();
    this.#logged(packed.log.sizeBytes);
  }

  /** If the newest chain reaches this leader's run, it extends to the end of the run. */
  extendChain(): void {
    const { member, progress } = this.#context;
    const { log, stateMachine } = member.replica;
    if (progress.restorable === null || progress.restorable.last < this.runStart) return;
    if (this.newest !== null && this.newest.last > progress.restorable.last)
      progress.restorable = this.newest;
    const next = progress.restorable.last + 1;
    if (next > stateMachine.appliedIndex) progress.behindSinceMs = null;
    else if (next >= log.firstIndex) this.#behindFrom(next);
  }

  /** Counts the lag from the first write at or after `first`. The entries that open a term have the time of their predecessor, or none. */
  #behindFrom(first: LogIndex): void {
    const { member, progress } = this.#context;
    const { log } = member.replica;
    for (let index = first; index <= log.lastIndex; index++) {
      const { kind, stampMs } = log.entry(index);
      if (kind !== "command" && kind !== "clock") continue;
      progress.behindSinceMs = stampMs;
      return;
    }
    progress.behindSinceMs = null;
  }

  /** Continues from a snapshot that covers `index`, because the archive is empty or the log no longer has the next entry. */
  *#startRun(index: LogIndex): Task<void> {
    const { logger, member, progress, shard } = this.#context;
    const { point } = yield* snapshotCovering(this.#context, index);
    if (progress.loggedIndex > 0) {
      const gap = { first: progress.loggedIndex + 1, last: point.index };
      progress.uploaded(yield* shard.write(gapName(gap), new Uint8Array(0)));
      progress.gaps++;
      logger.warning(
        `Archive: entries ${gap.first} to ${gap.last} were compacted before they could be uploaded, so no state between them can be restored. ` +
          "The archive continues with a new snapshot. To survive a longer outage, raise archive-backlog-size",
      );
    }
    // A new cluster's first commands precede its first snapshot. They are uploaded too, so that `vlot log` shows them.
    const { log } = member.replica;
    const isNew = progress.loggedIndex === 0 && log.sizeBytes <= objectBytesMax;
    const start = isNew ? log.firstIndex - 1 : point.index;
    if (progress.loggedIndex === 0 && start > 0)
      progress.uploaded(yield* shard.write(startName(start), new Uint8Array(0)));
    progress.loggedIndex = start;
    this.runStart = point.index;
    this.newest = null;
    this.#runStarted();
  }
}
