// How far a node's applied state is behind what the cluster has committed. It is measured in time, because entries differ in their cost: the
// commit index is marked, and the lag is how long it takes until that entry has been applied here.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Term } from "../../raft/types.ts";
import type { DataLoading } from "./data-loading.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";

export interface ApplyLagOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
  readonly raft: Raft;
  readonly stateMachine: Pick<StateMachine, "appliedIndex">;
  readonly dataLoading: Pick<DataLoading, "isReplaying">;
}

/** With a lag of so many election timeouts, a node leaves leadership to others. */
const leadingLagMax = 0.5;
/** With a lag of so many, a follower is not ready for clients. */
const readyLagMax = 2;

export class ApplyLag {
  readonly #options: ApplyLagOptions;
  readonly #electionTimeoutMs: () => number;
  /** 0 while everything is applied. */
  #markedIndex: LogIndex = 0;
  #markedMs = 0;
  /** How long it took to reach the mark before. */
  #lastLagMs = 0;
  #lagMs = 0;
  /** The first commit index that the leader of `#term` has told; 0 before it has. */
  #firstCommit: LogIndex = 0;
  #term: Term = 0;

  constructor(options: ApplyLagOptions) {
    this.#options = options;
    this.#electionTimeoutMs = options.config.watch("election-timeout");
  }

  /** This node has applied all that its leader had committed when they met, and has not fallen far behind since. */
  get hasCaughtUp(): boolean {
    this.tick();
    const hasReached = this.#firstCommit > 0 && this.#options.stateMachine.appliedIndex >= this.#firstCommit;
    return hasReached && this.#lagMs <= readyLagMax * this.#electionTimeoutMs();
  }

  applied(): void {
    this.tick();
  }

  /** Entries may have been committed. */
  changed(): void {
    this.tick();
  }

  tick(): void {
    const { dataLoading, raft } = this.#options;
    if (this.#firstCommit === 0 || this.#term !== raft.currentTerm) this.#firstCommit = raft.leaderCommit;
    this.#term = raft.currentTerm;
    this.#measure(Math.max(raft.commitIndex, raft.leaderCommit));
    raft.setLoading(dataLoading.isReplaying || this.#lagMs > leadingLagMax * this.#electionTimeoutMs());
  }

  #measure(commitIndex: LogIndex): void {
    const { clock, stateMachine } = this.#options;
    if (stateMachine.appliedIndex >= commitIndex) {
      this.#markedIndex = this.#lagMs = 0;
      return;
    }
    const nowMs = clock.monotonicMs();
    if (stateMachine.appliedIndex >= this.#markedIndex) {
      this.#lastLagMs = this.#markedIndex === 0 ? 0 : nowMs - this.#markedMs;
      this.#markedIndex = commitIndex;
      this.#markedMs = nowMs;
    }
    this.#lagMs = Math.max(this.#lastLagMs, nowMs - this.#markedMs);
  }
}
