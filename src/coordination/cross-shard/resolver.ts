// While this node leads a shard, resolves the cross-shard transactions that their coordinator has not finished. A participant asks the home
// about a part that has not been renewed for long; a home notifies the participants of a commit that has not been forgotten for long. This is
// safe if the coordinator is only slow: its transaction is aborted and retried, or finished for it.

import { rulesAt } from "../../base/level-rules.ts";
import { callback, startTask, type Task } from "../../base/task.ts";
import type { CallOutcome } from "../../engine/slots/call-outcome.ts";
import {
  finishArgs,
  forgetArgs,
  type Outcome,
  readOutcome,
  renewArgs,
  resolveArgs,
} from "../../shard-entries/cross-shard/messages.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import { finalSuccessorOf } from "../../shard-state/remote-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Decision, PreparedPart } from "../../shard-state/transactions.ts";
import type { CoordinationOptions } from "../member.ts";
import { decoded } from "./session.ts";
import type { Unresolved } from "./status.ts";

export type ResolverOptions = CoordinationOptions<
  "clock" | "config" | "logger",
  "disposition" | "proxyTarget" | "replica" | "wake"
>;

const pollIntervalMs = 20;
const busyMax = 64;
/** Once a gateway is lost, a part is abandoned after this share of `election-timeout`, so that its keys are free within that timeout. */
const lostGatewayShare = 0.75;

/** On the monotonic clock. */
interface OpenTransaction {
  /** When this node first saw it. */
  readonly seenMs: number;
  renewedMs: number;
  /** When a renewal was last seen to be possibly behind a frame on a slow line. */
  delayedMs: number;
}

export class Resolver {
  readonly #options: ResolverOptions;
  #open = new Map<string, OpenTransaction>();
  readonly #busy = new Set<string>();
  #polledAtMs = 0;

  constructor(options: ResolverOptions) {
    this.#options = options;
  }

  get unresolved(): Unresolved {
    const { clock, member } = this.#options;
    const transactions = member.replica.stateMachine.keyspace.shard?.transactions;
    const [first] = transactions?.prepared ?? [];
    const nowMs = clock.monotonicMs();
    return {
      preparedCount: transactions?.prepared.size ?? 0,
      decisionCount: transactions?.decisions.size ?? 0,
      oldest:
        first === undefined
          ? null
          : { id: first[0], home: first[1].home, ageMs: nowMs - (this.#open.get(first[0])?.seenMs ?? nowMs) },
    };
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, config, member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    if (shard?.transactions.isOpen !== true) return this.#open.clear();
    const nowMs = clock.monotonicMs();
    member.wake();
    if (nowMs - this.#polledAtMs < pollIntervalMs) return;
    this.#polledAtMs = nowMs;
    const { transactions } = shard;
    const { prepared, decisions } = transactions;
    const ids = [...prepared.keys(), ...decisions.keys()];
    this.#open = new Map(
      ids.map((id) => [id, this.#open.get(id) ?? { seenMs: nowMs, renewedMs: nowMs, delayedMs: -Infinity }]),
    );
    const timeoutMs = config.get("election-timeout");
    for (const [id, open] of this.#open) {
      if (transactions.takeRenewal(id)) open.renewedMs = nowMs;
      if (member.disposition !== "serve" || open.renewedMs > nowMs - lostGatewayShare * timeoutMs) continue;
      // Only a frame that began before the next renewal was due counts, so other clients' traffic cannot keep the locks.
      if (member.proxyTarget.isFrameArriving(open.renewedMs + timeoutMs / 2, nowMs - timeoutMs / 4))
        open.delayedMs = nowMs;
      if (open.delayedMs > nowMs - timeoutMs / 2) continue;
      // Otherwise each blocked command of a gateway that hangs would reserve the key in turn.
      member.proxyTarget.dropSilentGateways();
      const hasLostGateway = member.proxyTarget.gatewayLostMs > nowMs - 2 * timeoutMs;
      if (!hasLostGateway && open.renewedMs > nowMs - timeoutMs) continue;
      transactions.markAbandoned(id);
      if (this.#busy.has(id) || this.#busy.size >= busyMax) continue;
      const part = prepared.get(id);
      this.#busy.add(id);
      startTask(
        this.#then(
          id,
          part === undefined ? this.#complete(shard, id, decisions.get(id)!) : this.#resolve(shard, id, part),
        ),
      );
    }
  }

  *#then(id: string, task: Task<void>): Task<void> {
    yield* task;
    this.#busy.delete(id);
  }

  *#resolve(shard: Shard, id: string, { home }: PreparedPart): Task<void> {
    // A shard cannot leave while a participant may need its decision.
    const decided = shard.departed.has(home)
      ? null
      : yield* this.#ask(finalSuccessorOf(shard.lost, home), resolveArgs(this.#clockMs, id, shard.id));
    if (decided === null && !shard.departed.has(home)) return;
    const ending = decided?.endings.get(shard.id) ?? null;
    const finished = yield* this.#ask(
      shard.id,
      finishArgs(Math.max(this.#clockMs, decided?.clockMs ?? 0), id, ending),
    );
    if (finished !== null)
      this.#options.logger.verbose(
        `Cross-shard transaction ${id} was ${finished.outcome} without its coordinator`,
      );
  }

  *#complete(shard: Shard, id: string, decision: Decision): Task<void> {
    const mayAsk = rulesAt(levelOfAllShards(this.#options.member.replica.stateMachine.keyspace)).renewsLocks;
    let clockMs = this.#clockMs;
    for (const [participant, ending] of decision) {
      if (shard.departed.has(participant)) continue;
      const shardId = finalSuccessorOf(shard.lost, participant);
      // On a slow line, the reply to a FINISH with large values may always come too late.
      const known = mayAsk ? yield* this.#ask(shardId, renewArgs(id)) : null;
      const finished =
        known?.outcome === "committed" ? known : yield* this.#ask(shardId, finishArgs(clockMs, id, ending));
      if (finished === null) return;
      clockMs = Math.max(clockMs, finished.clockMs);
    }
    yield* this.#ask(shard.id, forgetArgs(clockMs, [id]));
  }

  get #clockMs(): number {
    return Math.ceil(this.#options.member.replica.stateMachine.keyspace.clockMs);
  }

  *#ask(shardId: ShardId, args: readonly string[]): Task<Outcome | null> {
    const call = { shardId, args, isRepeatable: true };
    return decoded(yield* callback<CallOutcome>((done) => this.#options.calls.ask(call, done)), readOutcome);
  }
}
