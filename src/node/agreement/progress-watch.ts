// Notices a member that does not apply what its cluster commits, whatever the cause.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import { noNode } from "../../raft/types.ts";
import type { ClusterMember } from "../member/cluster-member.ts";

/** A member is stalled after so many election timeouts without progress. */
const stalledTimeouts = 5;

export interface ProgressWatchOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
  readonly member: Pick<ClusterMember, "loadingStatus" | "raft" | "replica" | "transport">;
}

/** Measures for how long a member has had entries to get, commit or apply, and has made no progress with them. */
export class ProgressWatch {
  readonly #options: ProgressWatchOptions;
  /** Changes with any progress. */
  #progress = 0;
  #sinceMs = Infinity;

  constructor(options: ProgressWatchOptions) {
    this.#options = options;
  }

  /** 0 unless the member is stalled. */
  get stalledMs(): number {
    const { clock, config } = this.#options;
    this.tick();
    const stalledMs = clock.monotonicMs() - this.#sinceMs;
    return stalledMs >= stalledTimeouts * config.get("election-timeout") ? Math.floor(stalledMs) : 0;
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    const { raft, replica, transport } = member;
    const { appliedIndex, lastApplied } = replica.stateMachine;
    const receipt = transport.snapshotReceiver.status;
    const progress =
      appliedIndex +
      lastApplied.position +
      (receipt?.receivedBytes ?? 0) +
      (member.loadingStatus?.loadedBytes ?? 0);
    // A leader whose log is full says so to its clients, and serves reads.
    const dueIndex = raft.role === "leader" && raft.fullness === null ? raft.lastIndex : raft.leaderCommit;
    const isCurrent = raft.leaderId !== noNode && appliedIndex >= dueIndex;
    const isInstalling = receipt !== null && receipt.receivedBytes === receipt.id.sizeBytes;
    if (isCurrent || isInstalling || progress !== this.#progress) this.#sinceMs = Infinity;
    else this.#sinceMs = Math.min(this.#sinceMs, clock.monotonicMs());
    this.#progress = progress;
  }
}
