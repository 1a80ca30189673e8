// The interface through which coordination calls other shards. There are two transports, and both are part of the protocol between builds:
//
//   ask     the links that forward clients' commands (forwarded-calls.ts): cross-shard commands and transactions
//   relay   RAFT.RELAY on a client connection: migrations, gossip and messages, which also pass between shards that have no such links

import { callback, startTask, type Task } from "../base/task.ts";
import { type CallOutcome, noReply, outcomeOfError, unsent } from "../engine/slots/call-outcome.ts";
import type { ShardCall } from "../forwarding/forwarded-calls.ts";
import type { ConnectionPool } from "../calls/connection-pool.ts";
import { type CallingNode, callNode, type NodeCall, replyOf } from "../calls/node-call.ts";
import type { RemoteAnswer } from "../calls/resp-client.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { addressParts, type ShardNode } from "../shard-state/remote-shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";

export interface ShardCalls {
  /**
   * Has the leader of any shard run a data command. `done` is called once, after this has returned, unless the returned function is
   * called before.
   */
  ask(call: ShardCall, done: (outcome: CallOutcome) => void): () => void;
  /**
   * Has a remote shard append an entry to its log, trying one node after the other. `done` is called once, after this has returned, with
   * null if all nodes have failed, and then with the outcome at each of them.
   */
  relay(call: RelayCall, done: RelayDone): void;
  /** Sends a command to one particular node, whose shard need not be known. */
  callNode(call: NodeCall, done: (answer: RemoteAnswer) => void): void;
}

export interface RelayCall {
  readonly shardId: ShardId;
  readonly args: readonly string[];
  /** In the order in which they are tried. Default: the shard's known nodes, the likely leader first. */
  readonly nodes?: readonly Pick<ShardNode, "address">[];
  /** No other node is tried after an unknown outcome. */
  readonly isAtMostOnce?: boolean;
  /**
   * Clients are waiting, and nodes may have died silently. So each of several nodes gets two election timeouts at first. If a call is lost,
   * all are tried again with twice the time, up to `proxy-response-timeout`.
   */
  readonly isUrgent?: boolean;
  readonly pool?: ConnectionPool;
}

const urgentElectionTimeouts = 2;

type RelayDone = (reply: ReplyValue | null, failures: readonly CallOutcome[]) => void;

/** Sends the calls at once. `heard` gets all outcomes so far after each, and whether that was the last. Returns what cancels the rest. */
export function askEach(
  calls: Pick<ShardCalls, "ask">,
  all: readonly ShardCall[],
  heard: (outcomes: readonly CallOutcome[], isLast: boolean) => void,
): () => void {
  const outcomes = all.map(() => unsent);
  let openCount = all.length;
  const cancels = all.map((call, at) =>
    calls.ask(call, (outcome) => {
      outcomes[at] = outcome;
      heard(outcomes, --openCount === 0);
    }),
  );
  return () => cancels.forEach((cancel) => cancel());
}

/** The calls of one member. `nodesOf` lists a remote shard's nodes by the state that the member has applied. */
export function newShardCalls(
  caller: CallingNode,
  forwarded: Pick<ShardCalls, "ask">,
  nodesOf: (shardId: ShardId) => readonly ShardNode[],
): ShardCalls {
  return {
    ask: (call, done) => forwarded.ask(call, done),
    relay: (call, done) => void startTask(relay(caller, call, call.nodes ?? nodesOf(call.shardId), done)),
    callNode: (call, done) => callNode(caller, call, done),
  };
}

function* relay(
  caller: CallingNode,
  call: RelayCall,
  nodes: readonly Pick<ShardNode, "address">[],
  done: RelayDone,
): Task<void> {
  const { config } = caller;
  const args = ["RAFT.RELAY", call.shardId, ...call.args];
  const failures: CallOutcome[] = [];
  const longestMs = config.get("proxy-response-timeout");
  const isHurried = call.isUrgent === true && nodes.length > 1;
  let wantedMs = isHurried ? urgentElectionTimeouts * config.get("election-timeout") : longestMs;
  for (let triesAgain = true; triesAgain; wantedMs *= 2) {
    const timeoutMs = Math.min(wantedMs, longestMs);
    // Nothing may answer at the address, as after a move, and the next node has to wait meanwhile.
    const connectTimeoutMs = Math.min(timeoutMs, config.get("connection-timeout"));
    triesAgain = false;
    for (const { address } of nodes) {
      const nodeCall = { address: addressParts(address), args, timeoutMs, connectTimeoutMs, pool: call.pool };
      const answer = yield* callback<RemoteAnswer>((answered) => callNode(caller, nodeCall, answered));
      const reply = replyOf(answer);
      if (reply !== null && reply.kind !== "error") return done(reply, failures);
      const failure =
        reply === null ? (answer.kind === "lost" ? noReply : unsent) : outcomeOfError(reply.text);
      failures.push(failure);
      if (call.isAtMostOnce === true && failure.kind === "unknown") return done(null, failures);
      triesAgain ||= answer.kind === "lost" && timeoutMs < longestMs;
    }
  }
  caller.clock.endOfTurn(() => done(null, failures));
}
