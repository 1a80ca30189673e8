// The interface through which coordination calls other shards. There are two transports, and both are part of the protocol between builds:
//
//   ask     the links that forward clients' commands (forwarded-calls.ts): cross-shard commands and transactions
//   relay   RAFT.RELAY on a client connection: migrations, gossip and messages, which also pass between shards that have no such links

import type { ReportedCall } from "../../engine/call-report.ts";
import type { ConnectionPool } from "../requests/connection-pool.ts";
import { type CallingNode, callNode, type NodeCall, replyOf } from "../requests/node-call.ts";
import type { RemoteAnswer } from "../requests/resp-client.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { addressParts, type ShardNode } from "../../shard-state/remote-shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";

export interface ShardCalls {
  /**
   * Has the leader of any shard run a data command. `done` is called once, after this has returned, unless the returned function is
   * called before.
   */
  ask(call: ShardCall, done: (reply: ShardReply) => void): () => void;
  /**
   * Has a remote shard append an entry to its log, trying one node after the other. `done` is called once, after this has returned, with
   * null if all nodes have failed. The entry may then have been written all the same, unless `wasNotExecuted`.
   */
  relay(call: RelayCall, done: RelayDone): void;
  /** Sends a command to one particular node, whose shard need not be known. */
  callNode(call: NodeCall, done: (answer: RemoteAnswer) => void): void;
}

export interface ShardCall {
  readonly shardId: ShardId;
  readonly args: readonly string[];
  /** On the monotonic clock. */
  readonly untilMs: number;
  /** From then on the reply is not waited for, and is an unknown outcome. */
  readonly abortAtMs?: number | undefined;
  readonly dbIndex?: number;
  /** Whose permissions count; the node's own without one. */
  readonly user?: string;
  readonly protocol?: 2 | 3;
  readonly noTouch?: boolean;
  /** It may be executed twice, so it is also sent again when its outcome is unknown. */
  readonly isRepeatable?: boolean;
  /** The client's command, whose report gets the messages that this call publishes. */
  readonly reported?: ReportedCall;
}

/** The encoded reply as a byte string. Null if the time is up or the keys are another shard's by now, and nothing was executed. */
export type ShardReply = string | null;

export interface RelayCall {
  readonly shardId: ShardId;
  readonly args: readonly string[];
  /** In the order in which they are tried. Default: the shard's known nodes, the likely leader first. */
  readonly nodes?: readonly ShardNode[];
  /** No other node is tried after an unknown outcome. Only such a call can end with `wasNotExecuted`. */
  readonly isAtMostOnce?: boolean;
  /** Called with every error reply. */
  readonly refused?: (text: string) => void;
  readonly pool?: ConnectionPool;
}

type RelayDone = (reply: ReplyValue | null, wasNotExecuted: boolean) => void;

const unknownOutcome = /^-TIMEOUT /;
const notExecuted = /^-(MOVED|TRYAGAIN|CLUSTERDOWN|LOADING) /;

/** Whether a reply says that the shard could not execute the command for the moment, or that nobody knows whether it has. */
export function isTransient(reply: string): boolean {
  return notExecuted.test(reply) || unknownOutcome.test(reply);
}

/** Whether a reply says that the command may have been executed. */
export function isUnknownOutcome(reply: string): boolean {
  return unknownOutcome.test(reply);
}

/** The calls of one member. `nodesOf` lists a remote shard's nodes by the state that the member has applied. */
export function newShardCalls(
  caller: CallingNode,
  forwarded: Pick<ShardCalls, "ask">,
  nodesOf: (shardId: ShardId) => readonly ShardNode[],
): ShardCalls {
  return {
    ask: (call, done) => forwarded.ask(call, done),
    relay: (call, done) => relay(caller, call, call.nodes ?? nodesOf(call.shardId), done),
    callNode: (call, done) => callNode(caller, call, done),
  };
}

function relay(
  caller: CallingNode,
  call: RelayCall,
  [node, ...others]: readonly ShardNode[],
  done: RelayDone,
): void {
  const { shardId, isAtMostOnce = false, pool } = call;
  if (node === undefined) return caller.clock.endOfTurn(() => done(null, isAtMostOnce));
  const args = ["RAFT.RELAY", shardId, ...call.args];
  callNode(caller, { address: addressParts(node.address), args, pool }, (answer) => {
    const reply = replyOf(answer);
    if (reply !== null && reply.kind !== "error") return done(reply, false);
    if (reply !== null) call.refused?.(reply.text);
    const isUnknown = answer.kind === "lost" || reply?.text.startsWith("TIMEOUT ") === true;
    if (isAtMostOnce && isUnknown) done(null, false);
    else relay(caller, call, others, done);
  });
}
