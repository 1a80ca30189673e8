// Logs the seen-times of consumers that only the leader knows (keyspace/seen-times.ts).

import type { Clock } from "../../base/clock.ts";
import { seenArgs, seenCommand } from "../../commands/streams/seen-times.ts";
import { ownWrite } from "../../engine/requests/own-call.ts";
import type { Intake } from "../requests/intake.ts";
import type { Fullness } from "./fullness.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";

export interface SeenTimeWriterOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly fullness: Pick<Fullness, "refusesWrites">;
  readonly intake: Intake;
  readonly stateMachine: Pick<StateMachine, "keyspace">;
  /** Asks for a turn. */
  readonly wake: () => void;
}

/** A new leader, a stale read and a backup have times that are at most so much too old. */
const logEveryMs = 30_000;

/** One for each replica. */
export class SeenTimeWriter {
  readonly #options: SeenTimeWriterOptions;
  /** On the monotonic clock; Infinity while there is nothing to log. */
  #dueMs = Infinity;

  constructor(options: SeenTimeWriterOptions) {
    this.#options = options;
  }

  get isDeferred(): boolean {
    return this.#options.stateMachine.keyspace.seenTimes.hasUntaken;
  }

  /** To be called in each turn. */
  tick(): void {
    if (!this.isDeferred) return void (this.#dueMs = Infinity);
    const nowMs = this.#options.clock.monotonicMs();
    this.#dueMs = Math.min(this.#dueMs, nowMs + logEveryMs);
    if (nowMs < this.#dueMs) return;
    this.#dueMs = Infinity;
    this.log(null);
  }

  /** Logs the times for the keys with these names; with null, all. */
  log(keys: readonly string[] | null): void {
    if (!this.isDeferred) return;
    const { fullness, intake, stateMachine, wake } = this.#options;
    const { seenTimes } = stateMachine.keyspace;
    for (const time of seenTimes.take(keys)) {
      const done = (reply: Uint8Array | null): void =>
        seenTimes.ended(time, reply === null || fullness.refusesWrites);
      intake.addWrite(ownWrite(seenCommand, seenArgs(time), done, time.dbIndex));
      wake();
    }
  }
}
