// Ends the reads that are blocked on a leader when their time is up, without a log entry. The reply says that nothing has arrived, so the
// leader first confirms that it still leads, as for any read.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { LogTime } from "./log-time.ts";
import type { Reads } from "./reads.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";

export interface ReadTimeoutsOptions {
  readonly clock: Clock;
  readonly raft: Pick<Raft, "commitIndex">;
  readonly reads: Pick<Reads, "isConfirmed" | "requestRound">;
  readonly stateMachine: StateMachine;
  readonly time: LogTime;
  /** Asks for a turn. */
  readonly wake: () => void;
}

/** The reads that were due at `dueMs` end once `round` is confirmed and `index` is applied. */
interface Confirmation {
  readonly dueMs: number;
  readonly round: number;
  readonly index: LogIndex;
}

/** The log's time need not advance as the timer's does. */
const timerMsMax = 1000;

/** One for each replica. */
export class ReadTimeouts {
  readonly #options: ReadTimeoutsOptions;
  #confirmation: Confirmation | null = null;
  #timer: Timer | null = null;
  /** The deadline for which the timer is set. */
  #timedMs = Infinity;

  constructor(options: ReadTimeoutsOptions) {
    this.#options = options;
  }

  get isWaiting(): boolean {
    return this.#confirmation !== null;
  }

  /** To be called in each turn, before messages leave. */
  start(): void {
    const { raft, reads, stateMachine, time } = this.#options;
    const first = stateMachine.keyspace.waiters.firstDueRead;
    if (first === undefined || this.#confirmation !== null) return;
    const dueMs = time.nowMs();
    const round = first.dueMs <= dueMs ? reads.requestRound() : null;
    if (round !== null) this.#confirmation = { dueMs, round, index: raft.commitIndex };
  }

  /** To be called at the end of each turn. True if a read was answered. */
  answer(): boolean {
    const { reads, stateMachine } = this.#options;
    const { waiters } = stateMachine.keyspace;
    const open = this.#confirmation;
    const isReady = open !== null && reads.isConfirmed(open.round) && stateMachine.appliedIndex >= open.index;
    if (isReady) {
      this.#confirmation = null;
      while ((waiters.firstDueRead?.dueMs ?? Infinity) <= open.dueMs)
        stateMachine.endRead(waiters.firstDueRead!.id, "timeout");
    }
    this.#setTimer(this.#confirmation === null ? (waiters.firstDueRead?.dueMs ?? Infinity) : Infinity);
    return isReady;
  }

  /** This node no longer leads. */
  deposed(): void {
    this.#confirmation = null;
  }

  #setTimer(dueMs: number): void {
    if (dueMs === this.#timedMs) return;
    const { clock, time, wake } = this.#options;
    this.#timer?.cancel();
    this.#timedMs = dueMs;
    if (dueMs === Infinity) return;
    this.#timer = clock.after(Math.min(Math.max(1, Math.ceil(dueMs - time.nowMs())), timerMsMax), () => {
      this.#timedMs = Infinity;
      wake();
    });
  }
}
