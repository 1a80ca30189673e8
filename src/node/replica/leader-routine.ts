// Tells a leader's routine work, which is to append commands and to commit them, from everything that can change its role, its members or
// whether it serves. Only the latter has to be passed on to the other parts of the node.

import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Membership, Ready } from "../../raft/types.ts";

/** One for each replica. */
export class LeaderRoutine {
  readonly #raft: Raft;
  #commitIndex: LogIndex = 0;
  #confirmedRound = 0;
  /** Every `Ready` since the last `takeIsUnchanged` was routine. */
  #isRoutine = true;
  /** The membership with which this node served at that time; null if it did not serve, or a change was under way. */
  #servedWith: Membership | null = null;

  constructor(raft: Raft) {
    this.#raft = raft;
  }

  /** To be called with every `Ready`. A heartbeat is no routine, so the other parts still hear from an idle leader. */
  note({ commitIndex, confirmedRound, entries, hardState }: Ready): void {
    const isWork = entries.length > 0 || commitIndex > this.#commitIndex;
    this.#isRoutine &&= isWork && hardState === null && confirmedRound === this.#confirmedRound;
    this.#commitIndex = commitIndex;
    this.#confirmedRound = confirmedRound;
  }

  /** Whether this node has served with the same members since the last call, and has done nothing but routine work. */
  takeIsUnchanged(isThrottled: boolean): boolean {
    const raft = this.#raft;
    const { membership } = raft;
    const isServing = raft.role === "leader" && raft.canServe && !raft.isTransferring && !isThrottled;
    const servesWith =
      isServing && raft.room === "all" && membership === raft.committedMembership ? membership : null;
    const isUnchanged = this.#isRoutine && servesWith !== null && servesWith === this.#servedWith;
    this.#isRoutine = true;
    this.#servedWith = servesWith;
    return isUnchanged;
  }
}
