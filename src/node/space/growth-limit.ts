// What a leader does when disks are nearly full (snapshots/disk-space.ts). Writes need its own disk and those of a majority, so it refuses the
// commands that add data once either has no space for more. If only its own disk is the limit, it transfers leadership before that.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import { type LogIndex, noNode } from "../../raft/types.ts";
import type { ClusterMember } from "../cluster-member.ts";
import { itemBytesOf } from "../requests/batch.ts";
import type { Request } from "../../engine/requests/request.ts";

export interface GrowthLimitOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
  readonly logger: Logger;
  readonly member: Pick<ClusterMember, "disposition" | "raft" | "replica" | "rules" | "space">;
}

/** Election timeouts between two attempts to transfer leadership: writes wait during each. */
const pauseTimeouts = 10;

/** One for each member. */
export class GrowthLimit {
  readonly #options: GrowthLimitOptions;
  /** By how much the data may grow, as of the last `poll`. Infinity on a follower. */
  #growthBytes = Infinity;
  /** The last entry that may have been admitted before growth was refused, and the size of the data after it. */
  #admittedIndex = 0;
  #admittedBytes = 0;
  #nextTransferMs = -Infinity;

  constructor(options: GrowthLimitOptions) {
    this.#options = options;
  }

  /** This node leads, and refuses all commands that add data. */
  get isReached(): boolean {
    return this.#growthBytes === 0;
  }

  /** Since then, commands that were let through have added so much that the log's margin is in danger. */
  get isExceeded(): boolean {
    const { replica, space } = this.#options.member;
    const addedBytes = replica.stateMachine.keyspace.dataBytes - this.#admittedBytes;
    return this.isReached && addedBytes > space.marginBytes / 8;
  }

  /** Whether the data may grow by the size of this write, and of those before it that are not applied yet. */
  admits(request: Request): boolean {
    if (this.#growthBytes === Infinity) return true;
    const bytes = itemBytesOf(request, request.views?.all ?? request.args);
    return bytes + this.#options.member.replica.pendingBytes <= this.#growthBytes;
  }

  /** To be called when entries have been applied, and periodically. */
  poll(): void {
    const { raft, replica, space } = this.#options.member;
    const { appliedIndex, keyspace } = replica.stateMachine;
    const ownBytes = space.growthBytes;
    const majorityBytes = raft.majorityGrowthBytes(ownBytes, this.#lagBytes);
    const wasReached = this.isReached;
    this.#growthBytes = raft.role === "leader" ? Math.min(ownBytes, majorityBytes) : Infinity;
    replica.limitBatches(Math.max(this.#growthBytes / 4, space.marginBytes / 16));
    if (!wasReached) this.#admittedIndex = raft.lastIndex + replica.pendingBatches;
    if (this.isReached && (!wasReached || appliedIndex <= this.#admittedIndex))
      this.#admittedBytes = keyspace.dataBytes;
    if (!space.isShort) this.#nextTransferMs = -Infinity;
    else if (majorityBytes > ownBytes + space.marginBytes) this.#transfer();
  }

  readonly #lagBytes = (matchIndex: LogIndex): number => {
    const { log, raft, stateMachine } = this.#options.member.replica;
    if (matchIndex >= raft.commitIndex) return 0;
    if (matchIndex + 1 < log.firstIndex) return stateMachine.keyspace.dataBytes;
    return log.sizeBytesAfter(matchIndex) - log.sizeBytesAfter(raft.commitIndex);
  };

  #transfer(): void {
    const { clock, config, logger, member } = this.#options;
    const { raft } = member;
    const nowMs = clock.monotonicMs();
    if (member.disposition !== "serve" || nowMs < this.#nextTransferMs) return;
    if (raft.transferLeadership(noNode, nowMs) !== null) return;
    // Where followers do not report their space, all may be nearly full. Then each node tries once.
    this.#nextTransferMs = member.rules.reportsDiskSpace
      ? nowMs + pauseTimeouts * config.get("election-timeout")
      : Infinity;
    logger.warning("The disk has little space left for data: transferring leadership to another node");
    member.replica.settle();
  }
}
