// The allowance that a leader writes into each entry: what its commands may use of the memory, and of disks that are nearly full.
// engine/limits/allowance.ts says how the replicas apply it.

import { type Allowance, newAllowance, resident } from "../../engine/limits/allowance.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { GrowthLimit } from "./growth-limit.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";

type Member = Pick<ClusterMember, "memory" | "raft" | "replica" | "rules" | "space">;

/** Of the memory that is left when growth is refused, each reserve has this share. The rest is for requests and replies. */
const memoryReserveShare = 1 / 4;
/** The shares of a disk's margin for the first reserve, and for each of the others. */
const diskShares = { first: 1 / 8, other: 1 / 16 } as const;

/** As `AppendEntriesResponse.unusedTierBytes`; Infinity without a tier. */
export function unusedTierBytesOf({ tier }: Keyspace): number {
  return tier === null ? Infinity : Math.max(1, Math.floor(tier.budgetBytes - tier.memoryBytes));
}

/** One for each member. */
export class EntryAllowance {
  readonly #member: Member;
  readonly #diskGrowth: GrowthLimit;
  readonly #allowance = newAllowance();

  constructor(member: Member, diskGrowth: GrowthLimit) {
    this.#member = member;
    this.#diskGrowth = diskGrowth;
  }

  /** For the entry that is proposed now; null if nothing limits it. It is valid until the next call. O(members). */
  next(): Allowance | null {
    const { memory, raft, replica, rules } = this.#member;
    if (!rules.logsAllowance) return null;
    const { keyspace } = replica.stateMachine;
    const { dataBytes } = keyspace;
    const ownBytes = memory.spareBytesAt(dataBytes);
    if (ownBytes === Infinity && !this.#diskGrowth.isReached) return null;
    const allowance = this.#allowance;
    allowance.baseBytes = dataBytes;
    allowance.lacksDisk = false;
    this.#limitMemory(ownBytes);
    // The values that a tier has yet to take into memory count in full.
    let unusedBytes = unusedTierBytesOf(keyspace);
    // So do all values on a follower without a tier, unless it has the memory for that.
    if (unusedBytes < Infinity && rules.reportsTier)
      unusedBytes = raft.space.mostUnusedTierBytes(
        unusedBytes,
        dataBytes + allowance.workBytes / resident.share,
      );
    allowance.isTiered = unusedBytes < allowance.dataBytes / 2;
    if (allowance.isTiered) allowance.dataBytes -= unusedBytes;
    if (this.#diskGrowth.isReached) this.#limitDisk();
    return allowance;
  }

  #limitMemory(ownBytes: number): void {
    const { memory, raft } = this.#member;
    const allowance = this.#allowance;
    const { baseBytes } = allowance;
    // A follower's capacity holds although it has yet to apply entries. But those may have added data that take no memory.
    const reportedBytes = raft.space.majorityMemoryBytes(ownBytes) - memory.recentGrowthBytes;
    const capacityBytes = raft.space.majorityCapacityBytes(baseBytes + ownBytes);
    const spareBytes = Math.min(ownBytes, Math.max(capacityBytes - baseBytes, reportedBytes));
    allowance.reserveBytes = memory.keptBytes * memoryReserveShare;
    allowance.dataBytes = spareBytes + memory.transientBytes - memory.keptBytes + allowance.reserveBytes;
    // A command is refused for a single node too, unless that has far less memory than the others.
    const leastBytes = raft.space.leastCapacityBytes(baseBytes + spareBytes) - baseBytes;
    allowance.workBytes = Math.max(leastBytes, spareBytes / 2) - memory.reusableBytes;
  }

  #limitDisk(): void {
    const { marginBytes } = this.#member.space;
    const allowance = this.#allowance;
    const dataBytes = marginBytes * diskShares.first - this.#diskGrowth.addedBytes;
    if (dataBytes > allowance.dataBytes) return;
    allowance.dataBytes = dataBytes;
    allowance.reserveBytes = marginBytes * diskShares.other;
    allowance.lacksDisk = true;
    allowance.isTiered = false;
  }
}
