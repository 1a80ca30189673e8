// What the subcommands ask running nodes, as any client could.

import type { Address } from "../config/option.ts";
import { notNodeProblem } from "../health/gateway-view.ts";
import { infoFields } from "../health/reply-values.ts";
import { callRemote, type RemoteCall } from "../calls/remote-call.ts";
import { systemClock } from "../platform/system-clock.ts";
import type { Credentials } from "../peer/hello.ts";
import { refusalForNode } from "../resp/link-errors.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { commandNetwork, isEncrypting } from "./encryption.ts";

const timeoutMs = 2000;

/** There is no reply. */
export interface Unanswered {
  readonly kind: "unreachable";
  readonly reason: string;
  /** There was a connection: somebody is there, and does not answer. */
  readonly isConnected: boolean;
}

/** One command to one node, or to another server over its `network`. The reply, or why there is none. */
export function askNode(
  address: Address,
  login: Credentials | null,
  args: readonly string[],
  network = commandNetwork,
): Promise<ReplyValue | Unanswered> {
  return callNode({ ...address, credentials: login, args, network, timeoutMs });
}

/** As `askNode`, for a command to a node that needs a timeout of its own. */
export function askNodeWithin(
  waitMs: number,
  address: Address,
  login: Credentials | null,
  args: readonly string[],
): Promise<ReplyValue | Unanswered> {
  return callNode({ ...address, credentials: login, args, network: commandNetwork, timeoutMs: waitMs });
}

function callNode(call: Omit<RemoteCall, "clock">): Promise<ReplyValue | Unanswered> {
  return new Promise((resolve) => {
    callRemote({ ...call, clock: systemClock }, (answer) =>
      resolve(
        answer.kind === "reply"
          ? answer.value
          : { kind: "unreachable", reason: answer.reason, isConnected: answer.kind === "lost" },
      ),
    );
  });
}

/** What INFO raft tells of one node; null when it gave no answer. */
export interface NodeReport {
  readonly address: Address;
  readonly problem: string | null;
  readonly fields: ReadonlyMap<string, string>;
}

/** Asks a node for the sections of INFO that `vlot status` shows. */
export async function reportOf(
  address: Address,
  login: Credentials | null,
  network = commandNetwork,
): Promise<NodeReport> {
  const reply = await askNode(
    address,
    login,
    ["INFO", "raft", "archive", "tier", "gateways", "gateway"],
    network,
  );
  const fields = infoFields(reply);
  if (reply.kind === "unreachable") return { address, problem: reply.reason, fields };
  if (reply.kind === "error") return { address, problem: refusalForNode(reply.text), fields };
  const problem = fields.has("raft_state") ? null : notNodeProblem((name) => fields.get(name) ?? "");
  return { address, problem, fields };
}

/** The addresses of the other members that a report names. */
export function otherAddresses(report: NodeReport): Address[] {
  const addresses: Address[] = [];
  for (const [name, value] of report.fields) {
    if (!/^raft_node\d+$/.test(name)) continue;
    const host = /(?:^|,)addr=([^,]*)/.exec(value)?.[1];
    const tlsPort = isEncrypting() ? /,tls_port=(\d+)/.exec(value)?.[1] : undefined;
    const port = tlsPort ?? /(?:^|,)port=(\d+)/.exec(value)?.[1];
    if (host !== undefined && port !== undefined) addresses.push({ host, port: Number(port) });
  }
  return addresses;
}
