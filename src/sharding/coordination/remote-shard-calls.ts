// What the leader of one shard says to another shard: entries for that one's log, each by RAFT.RELAY to one node after the other until
// one has had it written.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { Network } from "../../peer/connection.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { addressParts, type ShardNode } from "../state/remote-shard.ts";
import type { ShardId } from "../state/slot-table.ts";
import { credentialsOf } from "../../node/configured.ts";
import { callRemote } from "../../node/requests/remote-call.ts";
import type { RemoteAnswer } from "../../node/requests/remote-line.ts";
import type { IdleLines } from "./idle-lines.ts";

export interface RemoteShardCallOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly network: Network;
  /** Connections to use again; without them each call has one of its own. */
  readonly lines?: IdleLines;
}

export interface RemoteShardCall {
  readonly shard: ShardId;
  /** The likely leader first. */
  readonly nodes: readonly ShardNode[];
  readonly args: readonly string[];
  /** Rather not at all than twice. */
  readonly isOnce?: boolean;
  /** Hears of every error that a node has answered with. */
  readonly refused?: (text: string) => void;
}

/**
 * `done` is called once, with null when nobody has answered; the entry may have been written all the same, unless the call was to be made
 * once and is `wasNotExecuted`.
 */
export function callRemoteShard(
  options: RemoteShardCallOptions,
  call: RemoteShardCall,
  done: (answer: ReplyValue | null, wasNotExecuted: boolean) => void,
): void {
  const { shard, nodes, args, isOnce = false } = call;
  const [node, ...others] = nodes;
  if (node === undefined) {
    options.clock.endOfTurn(() => done(null, isOnce));
    return;
  }
  const { config } = options;
  const remote = {
    ...options,
    ...addressParts(node.address),
    credentials: credentialsOf(config),
    args: ["RAFT.RELAY", shard, ...args],
    timeoutMs: config.get("proxy-response-timeout"),
  };
  const heard = (answer: RemoteAnswer): void => {
    const error = answer.kind === "reply" && answer.value.kind === "error" ? answer.value.text : null;
    const isUnknown = answer.kind === "lost" || error?.startsWith("TIMEOUT ") === true;
    if (error !== null) call.refused?.(error);
    if (answer.kind === "reply" && error === null) done(answer.value, false);
    else if (isOnce && isUnknown) done(null, false);
    else callRemoteShard(options, { ...call, nodes: others }, done);
  };
  if (options.lines === undefined) callRemote(remote, heard);
  else options.lines.call(remote, heard);
}
