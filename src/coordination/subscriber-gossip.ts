// While this node leads, sends the other shards how many clients of this shard subscribe to each channel and pattern, so that their PUBLISH
// can count them. A new leader sends all totals, and from then on those that change.

import { Backoff } from "../base/backoff.ts";
import { rulesAt } from "../base/level-rules.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { type RemoteCount, remoteKinds } from "../keyspace/remote-subscribers.ts";
import type { SubscriberCounts } from "../keyspace/subscriber-counts.ts";
import { ConnectionPool } from "../calls/connection-pool.ts";
import type { Request } from "../engine/requests/request.ts";
import { listenersArgs } from "../shard-entries/subscriber-entries.ts";
import { levelOfShard } from "../shard-state/remote-levels.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { ShardCalls } from "./shard-calls.ts";

export interface SubscriberGossipOptions extends Pick<ShardEnvironment, "clock" | "config"> {
  readonly calls: ShardCalls;
  readonly member: Pick<ShardMember, "disposition" | "raft" | "replica">;
  /** Offers all commands that are held again. */
  readonly offerHeld: () => void;
}

type Names = NonNullable<SubscriberCounts["changed"]>;

/** What one remote shard has received in this term. */
interface Receiver {
  /** The index of the last update that it has taken; 0 if it needs all totals. */
  index: number;
  /** The names that have changed since the last update was sent. */
  changed: Names;
  /** When the call under way began, on the monotonic clock; null while none is. */
  calledMs: number | null;
  /** The last call has failed. */
  isSilent: boolean;
  readonly backoff: Backoff;
}

export class SubscriberGossip {
  readonly #options: SubscriberGossipOptions;
  readonly #pool = new ConnectionPool();
  readonly #receivers = new Map<ShardId, Receiver>();
  /** The term that `#receivers` belong to; 0 while this node does not lead. */
  #term = 0;
  #isHolding = false;

  constructor(options: SubscriberGossipOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#receivers.clear();
    this.#pool.close();
  }

  /** To be called after entries have been applied, and periodically. */
  tick(): void {
    this.#sendChanges();
    if (!this.#isHolding) return;
    this.#isHolding = false;
    this.#options.offerHeld();
  }

  /** Whether a RAFT.RELAYED has to wait. It does not wait for a shard that has stopped answering. */
  holds({ args }: Request): boolean {
    const { clock, config } = this.#options;
    const index = parseSafeInteger(args[1]!) ?? 0;
    const silentBeforeMs = clock.monotonicMs() - config.get("election-timeout");
    this.#sendChanges();
    const isHeld = [...this.#receivers.values()].some(
      ({ calledMs, isSilent, index: takenIndex }) =>
        !isSilent && (calledMs ?? -Infinity) > silentBeforeMs && takenIndex < index,
    );
    this.#isHolding ||= isHeld;
    return isHeld;
  }

  #sendChanges(): void {
    const { disposition, raft, replica } = this.#options.member;
    const { keyspace, isWithinEntry } = replica.stateMachine;
    const { shard, subscribers } = keyspace;
    const isSending = shard !== null && disposition === "serve" && keyspace.rules.countsRemoteSubscribers;
    const term = isSending ? raft.currentTerm : 0;
    if (term !== this.#term || (term !== 0 && subscribers.changed === null)) {
      this.#term = term;
      this.#receivers.clear();
      subscribers.changed = term === 0 ? null : noNames();
    }
    if (shard === null || subscribers.changed === null || isWithinEntry) return;
    const { changed } = subscribers;
    if (hasNames(changed)) subscribers.changed = noNames();
    for (const id of this.#receivers.keys()) if (!shard.remoteShards.has(id)) this.#receivers.delete(id);
    for (const id of shard.remoteShards.keys()) {
      if (!this.#receivers.has(id) && rulesAt(levelOfShard(keyspace, id)).countsRemoteSubscribers)
        this.#receivers.set(id, {
          index: 0,
          changed: noNames(),
          calledMs: null,
          isSilent: false,
          backoff: new Backoff("call"),
        });
      const receiver = this.#receivers.get(id);
      if (receiver === undefined) continue;
      for (const kind of remoteKinds) for (const name of changed[kind]) receiver.changed[kind].add(name);
      if (receiver.calledMs === null && (receiver.index === 0 || hasNames(receiver.changed)))
        this.#send(id, receiver);
    }
  }

  #send(shardId: ShardId, receiver: Receiver): void {
    const { calls, clock, member } = this.#options;
    const { appliedIndex: toIndex, keyspace } = member.replica.stateMachine;
    const { shard, subscribers } = keyspace;
    const { index: fromIndex, changed } = receiver;
    const counts = remoteKinds.flatMap((kind) =>
      Array.from(fromIndex === 0 ? subscribers.names(kind) : changed[kind], (name): RemoteCount => [
        kind,
        name,
        subscribers.listenerCount(kind, name),
      ]),
    );
    receiver.changed = noNames();
    receiver.calledMs = clock.monotonicMs();
    const args = listenersArgs(shard!.id, { fromIndex, toIndex, counts });
    calls.relay({ shardId, args, pool: this.#pool }, (answer) => {
      receiver.isSilent = answer === null;
      receiver.index = answer?.kind === "integer" && Number(answer.value) === 1 ? toIndex : 0;
      const resume = (): void => {
        receiver.calledMs = null;
        if (this.#receivers.get(shardId) === receiver) this.tick();
      };
      const pauseMs = receiver.backoff.pauseAfter(!receiver.isSilent);
      if (pauseMs > 0) clock.after(pauseMs, resume);
      else resume();
    });
  }
}

function noNames(): Names {
  return { channel: new Set(), pattern: new Set(), shard: new Set() };
}

function hasNames(names: Names): boolean {
  return names.channel.size + names.pattern.size > 0;
}
