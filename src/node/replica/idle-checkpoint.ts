// Records on disk up to which index the log is synced, once nothing has been committed for a while. Recovery then knows exactly where the
// log of an idle node ends.

import type { Clock } from "../../base/clock.ts";
import type { LogIndex } from "../../raft/types.ts";

export interface IdleCheckpointOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly raft: { readonly commitIndex: LogIndex };
  readonly checkpoint: (index: LogIndex) => void;
}

/** How long nothing is committed before the node counts as idle. */
const checkpointAfterMs = 1000;

export class IdleCheckpoint {
  /** The index that was last recorded. */
  index: LogIndex = 0;
  readonly #options: IdleCheckpointOptions;
  #idleAtIndex: LogIndex = 0;
  #idleSinceMs = 0;

  constructor(options: IdleCheckpointOptions) {
    this.#options = options;
  }

  /** To be called now and then. */
  tick(): void {
    const { clock, raft, checkpoint } = this.#options;
    const { commitIndex } = raft;
    const nowMs = clock.monotonicMs();
    if (commitIndex !== this.#idleAtIndex) {
      this.#idleAtIndex = commitIndex;
      this.#idleSinceMs = nowMs;
    } else if (commitIndex !== this.index && nowMs - this.#idleSinceMs >= checkpointAfterMs) {
      this.index = commitIndex;
      checkpoint(commitIndex);
    }
  }
}
