// Whether a node has loaded its data. After a start it reads its last snapshot and applies the log after that, and only a leader can tell it
// how much of that log is committed. A new node gets all data from other nodes. Until then its data are incomplete, so it reports that it is
// loading.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Raft } from "../../raft/raft.ts";
import { hasFinalRole, type LogIndex } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";

export interface LoadingStatus {
  /** Since 1970. */
  readonly startedAtSeconds: number;
  /** Of snapshot and log on the node's own disk; what comes from others is not counted. */
  readonly totalBytes: number;
  readonly loadedBytes: number;
}

export interface DataLoadingOptions {
  readonly clock: Pick<Clock, "monotonicMs" | "wallMs">;
  readonly logger: Logger;
  readonly files: Pick<NodeFiles, "log" | "snapshots">;
  readonly raft: Raft;
  readonly stateMachine: StateMachine;
}

const reportIntervalMs = 5000;

/** The loading of one member since its start. */
export class DataLoading {
  readonly #options: DataLoadingOptions;
  readonly #startedAtSeconds: number;
  /** Last index of the log at the start. */
  readonly #foundIndex: LogIndex;
  readonly #knownIndex: LogIndex;
  /** What there is to read on disk. */
  readonly #snapshotBytes: number;
  readonly #logBytes: number;
  #isDone = false;
  #reportedMs: number;

  constructor(options: DataLoadingOptions) {
    const { clock, files, raft } = options;
    const { newest } = files.snapshots;
    this.#options = options;
    this.#startedAtSeconds = Math.floor(clock.wallMs() / 1000);
    this.#reportedMs = clock.monotonicMs();
    this.#foundIndex = files.log.lastIndex;
    this.#knownIndex = raft.commitIndex;
    this.#snapshotBytes = newest?.sizeBytes ?? 0;
    this.#logBytes = files.log.sizeBytesAfter(newest?.point.index ?? 0);
  }

  /** What was found on disk, as far as it is known to be committed, is still being read or applied. */
  get isReplaying(): boolean {
    const { raft, stateMachine } = this.#options;
    const { appliedIndex, isLoaded } = stateMachine;
    return !isLoaded || (appliedIndex < this.#foundIndex && appliedIndex < raft.commitIndex);
  }

  /** Loading has ended. This never becomes false again. */
  get isDone(): boolean {
    this.applied();
    return this.#isDone;
  }

  /** To be called when entries have been applied. */
  applied(): void {
    if (!this.#isDone) this.#isDone = this.#hasAll;
  }

  /** Null when loading has ended. `snapshotBytes` of the snapshot have been read. */
  statusAfter(snapshotBytes: number): LoadingStatus | null {
    if (this.isDone) return null;
    const { isLoaded } = this.#options.stateMachine;
    return {
      startedAtSeconds: this.#startedAtSeconds,
      totalBytes: this.#snapshotBytes + this.#logBytes,
      loadedBytes: isLoaded
        ? this.#snapshotBytes + Math.max(0, this.#logBytes - this.#unappliedBytes)
        : snapshotBytes,
    };
  }

  /** Logs the progress now and then. To be called periodically, with the argument of `statusAfter`. */
  report(snapshotBytes: number): void {
    const { clock, logger, stateMachine } = this.#options;
    if (this.#isDone || !this.isReplaying || clock.monotonicMs() - this.#reportedMs < reportIntervalMs)
      return;
    this.#reportedMs = clock.monotonicMs();
    const { loadedBytes, totalBytes } = this.statusAfter(snapshotBytes)!;
    const step = stateMachine.isLoaded
      ? `replaying the log at index ${stateMachine.appliedIndex} of ${this.#foundIndex}`
      : "reading the snapshot";
    logger.notice(
      `Loading: ${step}, ${Math.floor((100 * loadedBytes) / totalBytes)} % of ${(totalBytes / 1e6).toFixed(1)} MB done`,
    );
  }

  get #hasAll(): boolean {
    const { raft, stateMachine } = this.#options;
    const { appliedIndex } = stateMachine;
    if (this.isReplaying) return false;
    // A node votes once it has caught up. A non-voting replica has when it has applied the newest membership.
    const own = raft.membership.members.find(({ id }) => id === raft.id);
    if (!hasFinalRole(own) || appliedIndex < raft.membershipIndex) return false;
    // The end of the log may never have been committed, and may have been truncated since.
    return appliedIndex >= this.#foundIndex || raft.commitIndex > this.#knownIndex;
  }

  /** Of the log that was found. */
  get #unappliedBytes(): number {
    const { log } = this.#options.files;
    const from = this.#options.stateMachine.appliedIndex;
    const to = Math.min(this.#foundIndex, log.lastIndex);
    return from >= to ? 0 : log.sizeBytesAfter(from) - log.sizeBytesAfter(to);
  }
}
