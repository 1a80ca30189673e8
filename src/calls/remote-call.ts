// Calls that open a connection, send their commands and close it.

import { toolClientName } from "../base/tool-client-name.ts";
import type { Address } from "../config/option.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import {
  type NoReply,
  type RemoteAnswer,
  RespClient,
  type RespClientOptions,
  type Route,
} from "./resp-client.ts";
import type { SentElsewhere } from "../engine/ports/calls-port.ts";

export interface RemoteCall extends RespClientOptions {
  readonly args: readonly string[];
  readonly timeoutMs: number;
}

export interface RemotePipeline {
  readonly address: Address;
  /** At least one. */
  readonly commands: readonly (readonly string[])[];
  /** For how long the server may neither read nor write. */
  readonly timeoutMs: number;
}

const portMax = 65_535;

/** Sends one command to a node; `done` is called exactly once, with a route only if the command was answered. */
export function callRemote(
  call: RemoteCall,
  done: (answer: RemoteAnswer, route: Route | null) => void,
): void {
  const listsAddresses = call.args[0] === "CLUSTER" && call.args[1] === "SHARDS";
  const client = new RespClient(listsAddresses ? { ...call, clientName: toolClientName } : call);
  client.send(call.args, call.timeoutMs, (answer) => {
    const { route } = client;
    client.close();
    done(answer, route);
  });
}

/** Sends the commands of MIGRATE to another server; `done` is called once, never before this returns. */
export function sendElsewhere(
  { network, clock }: Pick<RespClientOptions, "clock" | "network">,
  { address, commands, timeoutMs }: RemotePipeline,
  done: (result: SentElsewhere) => void,
): void {
  const answers: ReplyValue[] = [];
  if (address.port < 1 || address.port > portMax)
    return void clock.after(0, () => done({ answers, problem: "writing" }));
  const timeoutRestartsOn = ["connect", "transfer"] as const;
  const client = new RespClient({ network, clock, ...address, credentials: null, timeoutRestartsOn });
  let openCount = commands.length;
  const collect = (answer: RemoteAnswer): void => {
    if (answer.kind === "reply") answers.push(answer.value);
    if (--openCount > 0) return;
    client.close();
    done({ answers, problem: answer.kind === "reply" ? null : failedStage(answer, client.hasSentAll) });
  };
  for (const args of commands) client.send(args, timeoutMs, collect);
}

function failedStage({ kind, cause }: NoReply, hasSentAll: boolean): SentElsewhere["problem"] {
  if (kind === "unreachable" && cause === "timeout") return "connecting";
  return hasSentAll || cause === "protocol" ? "reading" : "writing";
}
