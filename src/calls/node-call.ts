// A command from this node to another one, sent as a client would send it, with the cluster's credentials.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import type { Network } from "../peer/connection.ts";
import { errors } from "../resp/errors.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { credentialsOf } from "./credentials.ts";
import type { ConnectionPool } from "./connection-pool.ts";
import { callRemote } from "./remote-call.ts";
import type { Done } from "../engine/requests/request.ts";
import type { RemoteAnswer } from "./resp-client.ts";

/** The services of the calling node. */
export interface CallingNode {
  readonly config: Config;
  readonly clock: Clock;
  readonly network: Network;
}

export interface NodeCall {
  readonly address: Address;
  readonly args: readonly string[];
  /** Default: `proxy-response-timeout`. */
  readonly timeoutMs?: number;
  /** Default: `timeoutMs`. */
  readonly connectTimeoutMs?: number;
  /** Without one, the call opens a connection of its own. */
  readonly pool?: ConnectionPool | undefined;
}

/** `done` is called exactly once, after this has returned. */
export function callNode(
  { config, clock, network }: CallingNode,
  { address: { host, port }, timeoutMs = config.get("proxy-response-timeout"), pool, ...rest }: NodeCall,
  done: (answer: RemoteAnswer) => void,
): void {
  const call = { ...rest, network, clock, host, port, credentials: credentialsOf(config), timeoutMs };
  if (pool === undefined) callRemote(call, done);
  else pool.call(call, done);
}

/** Null when no reply came. */
export function replyOf(answer: RemoteAnswer): ReplyValue | null {
  return answer.kind === "reply" ? answer.value : null;
}

/** As `CallsPort.askLeader`. `leader` is undefined while none is known. */
export function askLeader(
  node: CallingNode,
  leader: Address | undefined,
  args: readonly string[],
  done: Done,
): void {
  if (leader === undefined) return done(errors.clusterDown);
  callNode(node, { address: leader, args }, (answer) => {
    if (answer.kind !== "reply")
      return done(answer.kind === "lost" ? errors.timeoutNoReply : errors.clusterDown);
    done(answer.value.kind === "error" ? answer.value.text : null);
  });
}
