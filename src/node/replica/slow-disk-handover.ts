// Hands leadership over when the leader's disk stalls and the followers' disks do not. The followers commit without the leader's disk, but
// sooner or later the leader needs it on the event loop (for a new segment), and then all clients would wait. When the followers are slow
// too, another leader would be no better, and the leader stays.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import { noNode } from "../../raft/types.ts";
import type { Replica } from "./replica.ts";

export interface SlowDiskHandoverOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
  readonly logger: Logger;
  readonly replica: Pick<Replica, "groupCommit" | "raft" | "settle" | "sync">;
}

/** The followers count as fast when they commit an entry within this part of an election timeout. */
const fastCommitPart = 0.25;
/** Election timeouts between two attempts of one node: disks that stall in turns must not keep leadership moving. */
const pauseTimeouts = 30;

export class SlowDiskHandover {
  readonly #options: SlowDiskHandoverOptions;
  #nextAttemptMs = -Infinity;

  constructor(options: SlowDiskHandoverOptions) {
    this.#options = options;
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, config, logger, replica } = this.#options;
    const { groupCommit, raft, sync } = replica;
    const timeoutMs = config.get("election-timeout");
    const { overdueMs } = sync;
    const nowMs = clock.monotonicMs();
    if (raft.role !== "leader" || overdueMs < timeoutMs || nowMs < this.#nextAttemptMs) return;
    if (groupCommit.commitMsAfter(raft.stableIndex) > fastCommitPart * timeoutMs) return;
    if (raft.transferLeadership(noNode, nowMs) !== null) return;
    this.#nextAttemptMs = nowMs + pauseTimeouts * timeoutMs;
    logger.warning(
      `A log sync is overdue by ${Math.round(overdueMs)} ms: transferring leadership to another node`,
    );
    replica.settle();
  }
}
