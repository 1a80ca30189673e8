// Sends the PREPAREs of a transaction to all its shards at once. That saves a commit's latency for each shard after the first, but takes
// locks in any order and so can deadlock. A transaction that has some locks and waits too long for the rest therefore gives up, and its
// node locks shards one after another for a while.

import type { Timer } from "../../base/clock.ts";
import { callback, type Task } from "../../base/task.ts";
import type { CallOutcome } from "../../engine/slots/call-outcome.ts";
import type { ShardCall } from "../../forwarding/forwarded-calls.ts";
import { askEach } from "../shard-calls.ts";
import { callsOf, type Session } from "./session.ts";

/** The other shards get this long after the first reply, plus twice the time that the first reply took. */
const graceMs = 10;
/**
 * But that extra time is at most this share of `election-timeout`. A slow first reply has probably waited for another deadlock, so
 * each of several deadlocks in a row would otherwise last three times as long as the one before.
 */
const patienceShare = 1 / 8;
const orderedForMs = 10_000;

/** False for a while after a transaction of this node has given up. */
export function mayPrepareInParallel({ clock, locking }: Session): boolean {
  return clock.monotonicMs() >= locking.orderedUntilMs;
}

/** The outcomes in the order of the calls; null if the transaction has to be aborted on all shards. */
export function prepareInParallel(
  session: Session,
  all: readonly ShardCall[],
): Task<readonly CallOutcome[] | null> {
  const { clock, config, locking } = session;
  const startMs = clock.monotonicMs();
  return callback((done) => {
    let timer: Timer | null = null;
    const giveUp = (): void => {
      cancel();
      locking.orderedUntilMs = clock.monotonicMs() + orderedForMs;
      done(null);
    };
    const cancel = askEach(callsOf(session), all, (outcomes, isLast) => {
      const extraMs = Math.min(
        2 * (clock.monotonicMs() - startMs),
        patienceShare * config.get("election-timeout"),
      );
      if (!isLast) return void (timer ??= clock.after(graceMs + extraMs, giveUp));
      timer?.cancel();
      done(outcomes);
    });
  });
}
