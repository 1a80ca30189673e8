// How a local command reaches all shards.

import type { ReplyValue } from "../../resp/reply-parser.ts";

export interface ShardsPort {
  /**
   * Has the leader of each shard run a repeatable data command, as this node. `done` gets the encoded replies in a later turn, this node's
   * shard first, with null for a shard that has not answered within `timeoutMs`.
   */
  askAll(
    args: readonly string[],
    timeoutMs: number,
    done: (replies: readonly (string | null)[]) => void,
  ): void;
  /** The same for one shard. `timeoutMs` ends only the attempts to send it. Null also if the command's keys are another shard's by now. */
  ask(
    shardId: string,
    args: readonly string[],
    timeoutMs: number,
    done: (reply: string | null) => void,
  ): void;
  /** Sends a command to the node at `address`, on a connection that is kept until `closeConnections`. Null when no answer came. */
  poll(
    address: string,
    args: readonly string[],
    timeoutMs: number,
    done: (answer: ReplyValue | null) => void,
  ): void;
  closeConnections(): void;
  /** The feature level that a shard is known to have. */
  levelOf(shardId: string): number;
}

/** One line of INFO keyspace. */
export interface DatabaseFigures {
  readonly index: number;
  readonly keys: number;
  readonly expires: number;
  readonly averageTtlMs: number;
}
