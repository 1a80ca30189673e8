// The time that a leader gives to the log. It is the wall clock's, as a rule. But the log goes back only by RAFT.RESET_TIME: after a leader
// whose clock was fast, or once the clock was put back, the wall is behind the newest stamp, perhaps by hours. Then time goes on from there
// at half speed until the wall has caught up. So keys still expire and nobody waits for hours, though both take up to twice as long.

import type { Clock } from "../../base/clock.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { followsClock, resetSetting } from "../../keyspace/reset-record.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { Log } from "../../storage/log/log.ts";

const catchUpSpeed = 0.5;

interface TimedReplica {
  readonly log: Pick<Log, "lastStampMs" | "memberships">;
  readonly stateMachine: {
    readonly appliedIndex: LogIndex;
    readonly keyspace: Pick<Keyspace, "clockMs" | "settings">;
  };
}

export class LogTime {
  readonly #clock: Clock;
  readonly #replica: TimedReplica;
  /** The latest time in a message from another shard. */
  #heardMs = 0;
  /** From where time goes on while the wall is behind, when that was, and after which reset. */
  #stampMs = 0;
  #monotonicMs = 0;
  #reset: string | undefined = undefined;

  constructor(clock: Clock, replica: TimedReplica) {
    this.#clock = clock;
    this.#replica = replica;
  }

  /** No entry is stamped earlier than `clockMs` from now on: that is the time of a message from another shard. */
  hear(clockMs: number): void {
    if (this.#follows(clockMs)) this.#heardMs = Math.max(this.#heardMs, clockMs);
  }

  /** Milliseconds since 1970, never before the newest entry's. */
  nowMs(): number {
    const { log, stateMachine } = this.#replica;
    const { keyspace } = stateMachine;
    const wallMs = this.#clock.wallMs();
    // Slots that came from another shard have brought its time along.
    if (wallMs >= Math.max(log.lastStampMs, keyspace.clockMs, this.#heardMs)) return wallMs;
    if (!this.#follows(this.#heardMs)) this.#heardMs = 0;
    if (this.#isResetPending) return Math.max(wallMs, log.lastStampMs);
    const lastMs = Math.max(log.lastStampMs, keyspace.clockMs, this.#heardMs);
    if (wallMs >= lastMs) return wallMs;
    const reset = keyspace.settings.get(resetSetting);
    const monotonicMs = this.#clock.monotonicMs();
    const reachedMs = Math.floor(this.#stampMs + (monotonicMs - this.#monotonicMs) * catchUpSpeed);
    if (reachedMs >= lastMs && reset === this.#reset) return reachedMs;
    this.#stampMs = lastMs;
    this.#monotonicMs = monotonicMs;
    this.#reset = reset;
    return lastMs;
  }

  #follows(otherMs: number): boolean {
    const { log, stateMachine } = this.#replica;
    const ownMs = Math.max(this.#clock.wallMs(), log.lastStampMs);
    return followsClock(stateMachine.keyspace, ownMs, otherMs) && !this.#isResetPending;
  }

  /** The keyspace's clock may still be the one that a reset in the log gives up. */
  get #isResetPending(): boolean {
    const { log, stateMachine } = this.#replica;
    return log
      .memberships()
      .some(
        ({ index, membership }) => index > stateMachine.appliedIndex && membership.timeReset !== undefined,
      );
  }
}
