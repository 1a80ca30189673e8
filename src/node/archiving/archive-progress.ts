// What a node knows of its shard's archive. The tasks that upload keep it up to date, and INFO shows it.

import type { Catalog, Position } from "../../archive/catalog.ts";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { LogIndex } from "../../raft/types.ts";

/** For INFO. Times are in milliseconds since 1970, and null while unknown. */
export interface ArchiveStatus {
  /** `idle`: the cluster has never had data. `standby`: this node is not the leader. `failing`: see `lastError`. */
  readonly state: "idle" | "standby" | "archiving" | "failing";
  /** The newest state that can be restored; 0 if there is none. A follower learns it about once a minute. */
  readonly restorableIndex: LogIndex;
  readonly oldestRestorableMs: number | null;
  readonly newestRestorableMs: number | null;
  /** Applied entries that cannot be restored yet, and the age of the oldest. Both are 0 on a follower. */
  readonly lagEntries: number;
  readonly lagMs: number;
  /** The counters are those of this process. */
  readonly gaps: number;
  readonly uploadedObjects: number;
  readonly uploadedBytes: number;
  readonly failures: number;
  /** "" unless the state is `failing`. */
  readonly lastError: string;
  /** Of the key with which this node encrypts. */
  readonly keyId: string;
}

/** The activities that can fail independently. */
export type Activity = "log" | "upkeep" | "read-back";

/** A persistent error is logged again after this long. */
const repeatWarningMs = 60_000;

/** One for each member. */
export class ArchiveProgress {
  /** Log objects or recorded gaps cover the log up to here. */
  loggedIndex: LogIndex = 0;
  /** The end of the newest chain; null without a snapshot. */
  restorable: Position | null = null;
  oldestRestorableMs: number | null = null;
  /** The time of the oldest applied entry that cannot be restored; null if there is none. */
  behindSinceMs: number | null = null;
  gaps = 0;
  uploadedObjects = 0;
  uploadedBytes = 0;
  failures = 0;
  readonly #errors = new Map<Activity, string>();
  readonly #clock: Clock;
  readonly #logger: Logger;
  #warnedAtMs = -Infinity;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** "" while nothing fails. */
  get lastError(): string {
    return this.#errors.get("log") ?? this.#errors.get("upkeep") ?? this.#errors.get("read-back") ?? "";
  }

  /** The node archives into another folder from now on. */
  reset(): void {
    this.loggedIndex = 0;
    this.restorable = null;
    this.oldestRestorableMs = null;
  }

  /** Updates the progress from a listing of the archive. */
  listed(catalog: Catalog): void {
    const newest = catalog.snapshots.at(-1);
    this.loggedIndex = catalog.lastIndex;
    this.restorable = newest === undefined ? null : catalog.chainFrom(newest).end;
  }

  uploaded(sizeBytes: number): void {
    this.uploadedObjects++;
    this.uploadedBytes += sizeBytes;
  }

  failed(activity: Activity, message: string): void {
    const nowMs = this.#clock.monotonicMs();
    this.failures++;
    if (this.#errors.size === 0 || nowMs - this.#warnedAtMs >= repeatWarningMs) {
      this.#logger.warning(`Archive: ${message}. Retrying; writes are not affected`);
      this.#warnedAtMs = nowMs;
    }
    this.#errors.set(activity, message);
  }

  succeeded(activity: Activity): void {
    if (this.#errors.delete(activity) && this.#errors.size === 0)
      this.#logger.notice("Archive: working again");
  }

  /** The node has stopped this activity. */
  ended(activity: Activity): void {
    this.#errors.delete(activity);
  }
}
