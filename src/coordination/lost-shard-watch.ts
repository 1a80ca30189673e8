// Keeps a shard that was declared lost (shard-state/takeover.ts) from serving when its nodes come back. The leader does two things:
//
//   asks    whether its own shard is lost, the first time that this process leads and after a long time without a leader. Commands on
//           slots wait for the answers, for one election timeout at most: a shard that reaches no other one must still serve.
//   tells   each lost shard that it is lost, at its last addresses, until that shard has recorded it

import { declareLostArgs, takeoverCommand } from "../shard-entries/takeover-entries.ts";
import { unknownNode } from "../shard-state/remote-shard.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { isReplaced } from "../shard-state/takeover.ts";
import { askAs, type LeadingMember, ownClientOf } from "../engine/requests/own-call.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { ShardCalls } from "./shard-calls.ts";

export interface LostShardWatchOptions extends Pick<
  ShardEnvironment,
  "clock" | "commands" | "config" | "logger"
> {
  readonly calls: ShardCalls;
  readonly member: LeadingMember & Pick<ShardMember, "level" | "rules" | "replica">;
  /** Held commands may continue. */
  readonly slotsReopened: () => void;
}

/** So many election timeouts without a leader are more than a failover takes. */
const absenceTimeouts = 3;

export class LostShardWatch {
  readonly #options: LostShardWatchOptions;
  /**
   * `due`: commands wait. `unanswered`: commands run, and the question is repeated. `lost`: commands wait until the shard is marked as
   * replaced.
   */
  #state: "due" | "unanswered" | "member" | "lost" = "due";
  /** When this node last had a leader, on the monotonic clock. */
  #ledMs = 0;
  /** When the next question may be asked, or the next attempt be made to mark the shard as replaced. */
  #nextAskMs = 0;
  /** When each lost shard is notified next; Infinity while a notification is in flight, and once one has arrived. */
  readonly #nextNotifyMs = new Map<ShardId, number>();
  #hasWarned = false;

  constructor(options: LostShardWatchOptions) {
    this.#options = options;
  }

  /** Whether commands on slots have to wait. */
  get isHolding(): boolean {
    if (this.#state === "member" || this.#state === "unanswered") return false;
    const shard = this.#shard;
    return shard !== null && shard.remoteShards.size > 0 && this.#options.member.rules.takesOverShards;
  }

  /** Whether they wait only for the answers, which ends within one election timeout. */
  get isAsking(): boolean {
    return this.#state === "due" && this.isHolding;
  }

  /** To be called after entries have been applied, and periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    const shard = this.#shard;
    if (shard === null || !member.rules.takesOverShards) return;
    if (isReplaced(shard)) return this.#reportReplaced();
    const nowMs = clock.monotonicMs();
    const wasAbsent = nowMs - this.#ledMs > absenceTimeouts * this.#timeoutMs;
    if (wasAbsent && this.#state !== "lost") this.#state = "due";
    if (member.disposition !== "wait") this.#ledMs = nowMs;
    if (member.disposition !== "serve") return;
    if (this.#state !== "member" && nowMs >= this.#nextAskMs) {
      if (this.#state === "lost") this.#markReplaced(shard);
      else this.#ask(shard);
    }
    if (shard.lost.size > 0) this.#notifyLost(shard, nowMs);
  }

  get #shard(): Shard | null {
    return this.#options.member.replica.stateMachine.keyspace.shard;
  }

  get #timeoutMs(): number {
    return this.#options.config.get("election-timeout");
  }

  /** Asks all nodes at once, and needs one answer from each shard: another lost shard may be among them. */
  #ask({ id, shardedClusterId, remoteShards }: Shard): void {
    if (remoteShards.size === 0) return void (this.#state = "member");
    const { clock, slotsReopened } = this.#options;
    const args = [takeoverCommand.name, "check", shardedClusterId, id];
    const open = new Map([...remoteShards].map(([other, { nodes }]) => [other, nodes.length]));
    let silentCount = open.size;
    let isOver = false;
    const finish = (): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      this.#nextAskMs = silentCount > 0 ? clock.monotonicMs() + this.#timeoutMs : 0;
      if (this.#state === "lost") return;
      this.#state = silentCount > 0 ? "unanswered" : "member";
      slotsReopened();
    };
    const timer = clock.after(this.#timeoutMs, finish);
    this.#nextAskMs = Infinity;
    for (const [other, { nodes }] of remoteShards)
      for (const node of nodes)
        this.#options.calls.relay({ shardId: other, nodes: [node], args }, (answer) => {
          if (answer?.kind === "integer" && Number(answer.value) === 1) {
            this.#state = "lost";
            finish();
            this.#nextAskMs = 0;
            return this.tick();
          }
          const left = open.get(other);
          if (left === undefined) return;
          if (answer !== null) silentCount--;
          if (answer !== null || left === 1) open.delete(other);
          else open.set(other, left - 1);
          if (open.size === 0) finish();
        });
  }

  #markReplaced({ id, shardedClusterId }: Shard): void {
    const { clock, commands, member } = this.#options;
    this.#nextAskMs = clock.monotonicMs() + this.#timeoutMs;
    const args = declareLostArgs(shardedClusterId, id, { successor: "", nodes: [unknownNode] });
    askAs(ownClientOf(member), commands, { args, dbIndex: 0 }, () => undefined);
  }

  #reportReplaced(): void {
    if (this.#hasWarned) return;
    const { clock, logger, slotsReopened } = this.#options;
    this.#hasWarned = true;
    logger.warning(
      "This shard was declared lost by vlot restore --rejoin, and serves no slots any more. Stop this node; to reuse it, empty its directory and join it to the new shard.",
    );
    clock.endOfTurn(slotsReopened);
  }

  #notifyLost({ lost, shardedClusterId }: Shard, nowMs: number): void {
    for (const [id, known] of lost) {
      if (nowMs < (this.#nextNotifyMs.get(id) ?? 0)) continue;
      this.#nextNotifyMs.set(id, Infinity);
      let open = known.nodes.length;
      let isNotified = false;
      const args = declareLostArgs(shardedClusterId, id, known);
      for (const node of known.nodes)
        this.#options.calls.relay({ shardId: id, nodes: [node], args }, (answer) => {
          isNotified ||= answer !== null;
          if (--open === 0 && !isNotified) this.#nextNotifyMs.set(id, nowMs + this.#timeoutMs);
        });
    }
  }
}
