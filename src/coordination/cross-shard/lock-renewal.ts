// While an attempt takes long, its coordinator tells the shards that it is alive, so that they do not abort the transaction (resolver.ts).
// The replies tell the coordinator in turn whether waiting is still of use. Most attempts end before the first renewal.

import type { Timer } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { readOutcome, renewArgs } from "../../shard-entries/cross-shard/messages.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { decoded, type Session } from "./session.ts";

const renewalsPerElectionTimeout = { first: 4, most: 256 } as const;
const openRenewalsMax = 256;
/** For this many bytes of its PREPARE or COMMIT, a shard may be silent for another `election-timeout`. */
const bytesPerElectionTimeout = 16 * 1024 * 1024;

/** Shared by the attempts of one transaction. */
export class RenewalPace {
  /** In election timeouts. It doubles with each attempt that exceeds it, so that a shard which is only slow is not given up for ever. */
  silentTimeoutsMax = 1;
  /** Renewals per election timeout. It grows with each attempt that a shard aborts, because that shard's timeout may be shorter. */
  rate: number = renewalsPerElectionTimeout.first;
}

interface Participant {
  /** The arguments of the PREPARE, or of the COMMIT once that is sent. */
  args: readonly string[];
  /** It has been sent the COMMIT. Only the reply to that shows that its log works. */
  isCommitting: boolean;
  /** When it got `args` or last answered, on the monotonic clock. */
  heardMs: number;
  /** Each cancels a renewal that is under way. */
  readonly open: Set<() => void>;
}

/** For one attempt, until `stop`. */
export class LockRenewal {
  /** Called when the attempt cannot commit: a shard has aborted it, or does not answer. */
  failed: (() => void) | null = null;
  readonly #session: Session;
  readonly #id: string;
  readonly #pace: RenewalPace;
  readonly #participants = new Map<ShardId, Participant>();
  #timer: Timer;
  /** The renewals for a shard have been unanswered for half an election timeout. */
  #hasStalled = false;

  constructor(session: Session, id: string, pace: RenewalPace) {
    this.#pace = pace;
    this.#session = session;
    this.#id = id;
    this.#timer = this.#schedule();
  }

  /** Until when all shards of the attempt are known to have been available, on the monotonic clock. */
  get heardMs(): number {
    return Math.min(...this.#participants.values().map(({ heardMs }) => heardMs));
  }

  /** That PREPARE is being sent to the shard. */
  add(shardId: ShardId, args: readonly string[]): void {
    this.#participants.set(shardId, {
      args,
      isCommitting: false,
      heardMs: this.#session.clock.monotonicMs(),
      open: new Set(),
    });
  }

  /** That COMMIT is being sent to the home, which was added before. */
  commit(home: ShardId, args: readonly string[]): void {
    const participant = this.#participants.get(home)!;
    participant.args = args;
    participant.isCommitting = true;
    participant.heardMs = this.#session.clock.monotonicMs();
  }

  /** A shard has aborted the attempt for lack of renewals. If its link has stalled, more of them would only add to its load. */
  aborted(): void {
    if (this.#hasStalled) return;
    this.#pace.rate = Math.min(4 * this.#pace.rate, renewalsPerElectionTimeout.most);
  }

  stop(): void {
    this.#timer.cancel();
    for (const { open } of this.#participants.values()) for (const cancel of open) cancel();
  }

  #schedule(): Timer {
    const { clock, config } = this.#session;
    return clock.after(config.get("election-timeout") / this.#pace.rate, () => this.#renewAll());
  }

  #renewAll(): void {
    const { keyspace, silentShards } = this.#session;
    if (!rulesAt(levelOfAllShards(keyspace())).renewsLocks) return;
    const silent = [...this.#participants].filter(([, participant]) => this.#isSilent(participant));
    for (const [shardId] of silent) silentShards.add(shardId);
    if (silent.length > 0) {
      this.#pace.silentTimeoutsMax *= 2;
      return this.failed?.();
    }
    this.#timer = this.#schedule();
    // On a slow line, the answer to the last renewal may wait behind the values of the PREPARE.
    for (const [shardId, participant] of this.#participants) {
      this.#hasStalled ||= participant.open.size >= this.#pace.rate / 2;
      if (participant.open.size < openRenewalsMax) this.#renew(shardId, participant);
    }
  }

  /** Only a request that was sent can be late: this node itself may have stalled. */
  #isSilent({ args, heardMs, isCommitting, open }: Participant): boolean {
    const { clock, config } = this.#session;
    const excess =
      (clock.monotonicMs() - heardMs) / config.get("election-timeout") - this.#pace.silentTimeoutsMax;
    if ((open.size === 0 && !isCommitting) || excess < 0) return false;
    return excess >= args.reduce((sum, { length }) => sum + length, 0) / bytesPerElectionTimeout;
  }

  #renew(shardId: ShardId, participant: Participant): void {
    const { calls, clock } = this.#session;
    const cancel = calls.ask({ shardId, args: renewArgs(this.#id), isRepeatable: true }, (answer) => {
      const outcome = decoded(answer, readOutcome)?.outcome;
      participant.open.delete(cancel);
      if (outcome !== undefined && !participant.isCommitting) participant.heardMs = clock.monotonicMs();
      if (outcome === "aborted" && this.failed !== null) this.aborted();
      if (outcome === undefined || outcome === "aborted") this.failed?.();
    });
    participant.open.add(cancel);
  }
}
