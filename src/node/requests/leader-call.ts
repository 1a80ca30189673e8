// An administrative command that only the leader can carry out, passed on by another node as a client would send it.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import type { Network } from "../../peer/connection.ts";
import { errors } from "../../resp/errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { credentialsOf } from "../configured.ts";
import { callRemote } from "./remote-call.ts";
import type { RemoteAnswer } from "./remote-line.ts";
import type { Done } from "./request.ts";

export interface LeaderCall {
  /** Undefined while none is known. */
  readonly leader: Address | undefined;
  readonly config: Config;
  readonly clock: Clock;
  readonly network: Network;
  readonly args: readonly string[];
}

export interface NodeCall extends Omit<LeaderCall, "leader"> {
  readonly address: Address;
  /** Told why there is no reply. */
  readonly unanswered?: (reason: string) => void;
}

/** As `ClusterPort.askOther`. */
export function askNode(call: NodeCall, done: (answer: ReplyValue | null) => void): void {
  callAs(call, (answer) => {
    if (answer.kind !== "reply") call.unanswered?.(answer.reason);
    done(answer.kind === "reply" ? answer.value : null);
  });
}

/** As `ClusterPort.askLeader`. */
export function askLeader({ leader, ...call }: LeaderCall, done: Done): void {
  if (leader === undefined) return done(errors.clusterDown);
  callAs({ ...call, address: leader }, (answer) => {
    if (answer.kind !== "reply")
      return done(answer.kind === "lost" ? errors.timeoutNoReply : errors.clusterDown);
    done(answer.value.kind === "error" ? answer.value.text : null);
  });
}

function callAs(
  { address, config, clock, network, args }: NodeCall,
  done: (answer: RemoteAnswer) => void,
): void {
  const { host, port } = address;
  const timeoutMs = config.get("proxy-response-timeout");
  callRemote({ network, clock, host, port, credentials: credentialsOf(config), args, timeoutMs }, done);
}
