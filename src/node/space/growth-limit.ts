// What a leader does when disks (snapshots/disk-space.ts) or memory (memory-space.ts) are nearly full. Writes need its own and those of a
// majority, so it refuses the commands that add data once either has no space for more. If only its own is the limit, it transfers
// leadership before that.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import { type LogIndex, noNode } from "../../raft/types.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { itemBytesOf } from "../../state-machine/batch.ts";
import type { Request } from "../../engine/requests/request.ts";

export interface GrowthLimitOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
  readonly logger: Logger;
  readonly member: Pick<
    ClusterMember,
    "disposition" | "memory" | "proxyTarget" | "raft" | "replica" | "rules" | "space"
  >;
}

/** What the data use up. */
export interface Resource {
  /** As a log line begins. */
  readonly name: string;
  /** This node's. */
  readonly space: { readonly growthBytes: number; readonly isShort: boolean; readonly marginBytes: number };
  /** A write needs so many times its size until it is applied. */
  readonly writeFactor: number;
  /** By so many margins a majority must have more space than a leader that transfers leadership. */
  readonly transferMargins: number;
  /** What the leader's work takes for the moment. It would take as much on the next leader, so it is no reason for a transfer. */
  temporaryBytes(): number;
  /** By how much the data may grow on a majority. */
  majorityBytes(ownBytes: number): number;
  /** Whether followers report it at the cluster's feature level. */
  isReported(): boolean;
}

/** Election timeouts between two attempts to transfer leadership: writes wait during each. */
const pauseTimeouts = 10;

/** The disks of the member's shard. */
export function diskOf({ member }: GrowthLimitOptions): Resource {
  const lagBytes = (matchIndex: LogIndex): number => {
    const { log, raft, stateMachine } = member.replica;
    if (matchIndex >= raft.commitIndex) return 0;
    if (matchIndex + 1 < log.firstIndex) return stateMachine.keyspace.dataBytes;
    return log.sizeBytesAfter(matchIndex) - log.sizeBytesAfter(raft.commitIndex);
  };
  return {
    name: "The disk",
    space: member.space,
    writeFactor: 1,
    transferMargins: 1,
    temporaryBytes: () => 0,
    majorityBytes: (ownBytes) => member.raft.space.majorityGrowthBytes(ownBytes, lagBytes),
    isReported: () => member.rules.reportsDiskSpace,
  };
}

/** The memory of the member's shard. A node of an older build has no protection, so it must not get the leadership for that reason. */
export function memoryOf({ config, member }: GrowthLimitOptions): Resource {
  const isOn = config.watch("oom-protection");
  const isReported = (): boolean => member.rules.reportsMemory;
  return {
    name: "The memory",
    space: member.memory,
    writeFactor: 3,
    // Processes with the same data differ by up to a margin.
    transferMargins: 2,
    temporaryBytes: () => Math.max(member.memory.recentGrowthBytes, member.proxyTarget.unsentBytes),
    majorityBytes: (ownBytes) =>
      isOn() && isReported() ? member.raft.space.majorityMemoryBytes(ownBytes) : ownBytes,
    isReported,
  };
}

/** One for each resource of a member. */
export class GrowthLimit {
  readonly #options: GrowthLimitOptions;
  readonly #resource: Resource;
  #growthBytes = Infinity;
  /** The last entry that may have been admitted before growth was refused, and the size of the data after it. */
  #admittedIndex = 0;
  #admittedBytes = 0;
  #nextTransferMs = -Infinity;

  constructor(options: GrowthLimitOptions, resource: Resource) {
    this.#options = options;
    this.#resource = resource;
  }

  /** By how much the data may grow, as of the last `tick`. Infinity on a follower. */
  get growthBytes(): number {
    return this.#growthBytes;
  }

  /** This node leads, and refuses all commands that add data. */
  get isReached(): boolean {
    return this.#growthBytes === 0;
  }

  /** What the commands that were let through have added since then. */
  get addedBytes(): number {
    return this.#options.member.replica.stateMachine.keyspace.dataBytes - this.#admittedBytes;
  }

  /** That is so much that the margin is in danger. */
  get isExceeded(): boolean {
    return this.isReached && this.addedBytes > this.#resource.space.marginBytes / 8;
  }

  /** Whether the data may grow by the size of this write, and of those before it that are not applied yet. */
  admits(request: Request): boolean {
    if (this.#growthBytes === Infinity) return true;
    const bytes = itemBytesOf(request, request.views?.all ?? request.args) * this.#resource.writeFactor;
    return bytes + this.#options.member.replica.pendingBytes <= this.#growthBytes;
  }

  /** To be called when entries have been applied, and periodically. */
  tick(): void {
    const { raft, replica } = this.#options.member;
    const { space } = this.#resource;
    const wasReached = this.isReached;
    if (!space.isShort) this.#nextTransferMs = -Infinity;
    this.#growthBytes = Infinity;
    if (raft.role !== "leader") return;
    const { appliedIndex, keyspace } = replica.stateMachine;
    const ownBytes = space.growthBytes;
    const majorityBytes = this.#resource.majorityBytes(ownBytes);
    this.#growthBytes = Math.min(ownBytes, majorityBytes);
    if (!wasReached) this.#admittedIndex = raft.lastIndex + replica.pendingBatches;
    if (this.isReached && (!wasReached || appliedIndex <= this.#admittedIndex))
      this.#admittedBytes = keyspace.dataBytes;
    if (!space.isShort) return;
    const gainedBytes = majorityBytes - ownBytes - space.marginBytes * this.#resource.transferMargins;
    if (gainedBytes > 0 && gainedBytes > this.#resource.temporaryBytes()) this.#transfer();
  }

  #transfer(): void {
    const { clock, config, logger, member } = this.#options;
    const { raft } = member;
    const nowMs = clock.monotonicMs();
    if (member.disposition !== "serve" || nowMs < this.#nextTransferMs) return;
    if (raft.transferLeadership(noNode, nowMs) !== null) return;
    // Where followers do not report their space, all may be nearly full. Then each node tries once.
    this.#nextTransferMs = this.#resource.isReported()
      ? nowMs + pauseTimeouts * config.get("election-timeout")
      : Infinity;
    logger.warning(
      `${this.#resource.name} has little space left for data: transferring leadership to another node`,
    );
    member.replica.settle();
  }
}
