// Has messages that clients publish on this shard reach the subscribers of all others, in their order, and never twice. The leader
// tells the others once it has handed a message on itself: those that are on their way when it dies are lost to them.

import { spreadCommand } from "../../commands/shard-entries/spreading.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { ClusterMember } from "../cluster-member.ts";
import { callRemoteShard, type RemoteShardCallOptions } from "./remote-shard-calls.ts";

export interface ShardMessagesOptions extends RemoteShardCallOptions {
  readonly member: Pick<ClusterMember, "raft" | "replica">;
}

/** Messages that one entry of another shard takes. */
const messagesAtOnce = 1000;
/** With more that wait for a shard, the oldest are dropped: nobody gets there who would read them. */
const waitingMax = 20_000;

export class ShardMessages {
  readonly #options: ShardMessagesOptions;
  /** Channel and message, one after the other. */
  readonly #waiting = new Map<ShardId, string[]>();
  readonly #busy = new Set<ShardId>();

  constructor(options: ShardMessagesOptions) {
    this.#options = options;
  }

  /** A client has published a message, in the entry that is being applied. */
  published(channel: string, message: string): void {
    const { raft, replica } = this.#options.member;
    const { keyspace, appliedTerm } = replica.stateMachine;
    // What an earlier leader has written it has spread as well.
    if (keyspace.shard === null || raft.role !== "leader" || appliedTerm !== raft.currentTerm) return;
    for (const id of keyspace.shard.remoteShards.keys()) {
      const waiting = this.#waiting.get(id) ?? [];
      this.#waiting.set(id, waiting);
      waiting.push(channel, message);
      if (waiting.length > 2 * waitingMax) waiting.splice(0, 2 * messagesAtOnce);
      if (!this.#busy.has(id)) this.#sendLater(id);
    }
  }

  #sendLater(id: ShardId): void {
    this.#busy.add(id);
    this.#options.clock.endOfTurn(() => this.#send(id));
  }

  #send(id: ShardId): void {
    const texts = this.#waiting.get(id)?.splice(0, 2 * messagesAtOnce) ?? [];
    const nodes = this.#options.member.replica.stateMachine.keyspace.shard?.remoteShards.get(id)?.nodes ?? [];
    const call = { shard: id, nodes, args: [spreadCommand.name, ...texts], isOnce: true };
    callRemoteShard(this.#options, call, () => {
      if ((this.#waiting.get(id)?.length ?? 0) > 0) return this.#sendLater(id);
      this.#waiting.delete(id);
      this.#busy.delete(id);
    });
  }
}
