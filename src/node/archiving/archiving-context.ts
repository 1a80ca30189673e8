// What the tasks that archive have in common: the member whose log they read, and how they wait and retry.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Archive, ShardArchive } from "../../archive/shard-archive.ts";
import { Backoff } from "../../base/backoff.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Random } from "../../base/random.ts";
import { callback, type Task } from "../../base/task.ts";
import type { Config } from "../../config/config.ts";
import { StoreError } from "../../object-store/object-store.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import type { StoredSnapshot } from "../../storage/snapshots/snapshot-store.ts";
import type { Replica } from "../replica/replica.ts";
import type { Tiering } from "../tier/tiering.ts";
import type { Compactor } from "../snapshots/compactor.ts";
import type { Activity, ArchiveProgress } from "./archive-progress.ts";

export interface ArchiverOptions {
  readonly archive: Archive;
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly disk: Disk;
  readonly files: NodeFiles;
  readonly member: {
    readonly replica: Replica;
    readonly compactor: Compactor;
    readonly tiering: Pick<Tiering, "corruption" | "directory">;
  };
  /** This node's log is corrupt. */
  readonly failed: (error: Error) => void;
}

export interface ArchivingContext extends ArchiverOptions {
  readonly shard: ShardArchive;
  readonly progress: ArchiveProgress;
}

/** This node could not provide a snapshot. */
export class SnapshotUnavailable extends Error {}

const intervalsPerMinute = 60;

/** The period of listing and merging: a minute, or less with a short `archive-interval`. */
export function minuteMsOf(config: Config): number {
  return intervalsPerMinute * Math.min(1000, config.get("archive-interval"));
}

/** Runs `attempt` until it succeeds, with backoff. */
export function* retried<Result>(
  { clock, config, progress }: ArchivingContext,
  activity: Activity,
  attempt: () => Task<Result>,
): Task<Result> {
  const backoff = new Backoff("transfer", config.get("archive-interval") / 4);
  for (;;) {
    try {
      const result = yield* attempt();
      progress.succeeded(activity);
      return result;
    } catch (error) {
      const isExpected =
        error instanceof StoreError || error instanceof ArchiveError || error instanceof SnapshotUnavailable;
      if (!isExpected) throw error;
      progress.failed(activity, error.message);
    }
    yield* new Alarm(clock).wait(backoff.failed());
  }
}

/** This node's snapshot, which is made first unless it covers the entry at `index`, an applied one. Throws SnapshotUnavailable. */
export function* snapshotCovering(
  { files, member }: ArchivingContext,
  index: LogIndex,
): Task<StoredSnapshot> {
  if ((files.snapshots.newest?.point.index ?? -1) < index) {
    const error = yield* callback<string | null>((done) => member.compactor.request(done));
    if (error !== null) throw new SnapshotUnavailable(`cannot create a snapshot to upload (${error})`);
  }
  const { newest } = files.snapshots;
  if (newest === null || newest.point.index < index)
    throw new SnapshotUnavailable("cannot create a snapshot to upload");
  return newest;
}

/** A wait of one task that somebody else can end early. */
export class Alarm {
  readonly #clock: Clock;
  #ring: (() => void) | null = null;
  #hasRung = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Ends the wait, or else the next one, after the caller's work is done. */
  ring(): void {
    if (this.#hasRung) return;
    this.#hasRung = true;
    this.#clock.endOfTurn(() => {
      if (this.#hasRung) this.#ring?.();
    });
  }

  /** `forMs` may be Infinity. */
  *wait(forMs: number): Task<void> {
    const timers: Timer[] = [];
    try {
      if (!this.#hasRung)
        yield* callback<void>((done) => {
          this.#ring = done;
          if (forMs !== Infinity) timers.push(this.#clock.after(Math.ceil(forMs), done));
        });
    } finally {
      timers[0]?.cancel();
      this.#ring = null;
      this.#hasRung = false;
    }
  }
}
