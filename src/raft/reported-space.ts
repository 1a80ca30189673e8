// What a leader knows of the disks and the memory of its followers, from their acknowledgements. Each figure takes O(members).

import { resendAfterHeartbeats } from "./options.ts";
import { capacityBytesOf, diskBytesOf, type LagBytes, memoryBytesOf } from "./peers.ts";
import type { RaftState } from "./state.ts";

/** One for each core. In each method, `ownBytes` is this node's figure. */
export class ReportedSpace {
  readonly #state: RaftState;

  constructor(state: RaftState) {
    this.#state = state;
  }

  /** By how much the data may grow on the disks of a majority. `lagBytes` tells what a follower has yet to store of the committed entries. */
  majorityGrowthBytes(ownBytes: number, lagBytes: LagBytes): number {
    return this.#state.peers.majorityGrowthBytes(ownBytes, this.#silentSinceMs, diskBytesOf, lagBytes);
  }

  /** The same for memory. A witness has no data, so it counts like the voter with the least memory. */
  majorityMemoryBytes(ownBytes: number): number {
    return this.#state.peers.majorityGrowthBytes(ownBytes, this.#silentSinceMs, memoryBytesOf, null);
  }

  /** The same for `AppendEntriesResponse.capacityBytes`. */
  majorityCapacityBytes(ownBytes: number): number {
    return this.#state.peers.majorityGrowthBytes(ownBytes, this.#silentSinceMs, capacityBytesOf, null);
  }

  /** The least capacity of any member that answers. */
  leastCapacityBytes(ownBytes: number): number {
    return this.#state.peers.leastReportedBytes(ownBytes, this.#silentSinceMs, capacityBytesOf);
  }

  /** The most `AppendEntriesResponse.unusedTierBytes` of any member that answers, and has a capacity below `capacityBytes`. */
  mostUnusedTierBytes(ownBytes: number, capacityBytes: number): number {
    return -this.#state.peers.leastReportedBytes(-ownBytes, this.#silentSinceMs, (progress) =>
      (capacityBytesOf(progress) ?? Infinity) < capacityBytes ? -progress.unusedTierBytes : null,
    );
  }

  get #silentSinceMs(): number {
    return this.#state.nowMs - resendAfterHeartbeats * this.#state.heartbeatIntervalMs;
  }
}
