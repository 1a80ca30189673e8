// What can be done to the cluster from the console. Each is one command, sent where it is executed, with the rights of the user.

import { textOf } from "../../base/byte-strings.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress, parseAddress } from "../../config/parse-value.ts";
import type { ClusterView } from "../../health/cluster-poller.ts";
import { type NodeCalls, typedText, type Unreachable } from "./node-calls.ts";

/** The timeout of a membership change. One that takes longer has no majority. */
const changeMsMax = 30_000;
/** A new node gets all data before it votes, but belongs to the cluster before that. */
const joinMsMax = 120_000;

export interface ActionCall {
  readonly calls: NodeCalls;
  readonly nodes: ClusterView["nodes"];
  readonly body: Readonly<Record<string, unknown>>;
}

/** Performs the action. Returns the reason if it has failed, and otherwise null. */
export async function act({ calls, nodes, body }: ActionCall): Promise<string | null> {
  const leader = nodes.find(({ role }) => role === "leader");
  const address = leader === undefined ? null : parseAddress(leader.address, null);
  if (address === null)
    return "There is no leader now, so nothing can be changed. Try again when there is one.";
  const { action, id } = body;
  const isMember = nodes.some((node) => node.id === id);
  // A node that is down reports no id, so REMOVE also accepts an id that is not among `nodes`.
  const wanted = typeof id === "number" && Number.isSafeInteger(id) && id > 0 ? String(id) : null;
  switch (action) {
    case "remove":
      return wanted === null ? unclear : outcomeOf(calls, address, ["RAFT.NODE", "REMOVE", wanted]);
    case "lead":
      return wanted === null || !isMember
        ? unclear
        : outcomeOf(calls, address, ["RAFT.TRANSFER_LEADER", wanted]);
    case "add":
      return join(calls, address, body);
    case "replace":
      return wanted === null ? unclear : join(calls, address, body, ["REPLACE", wanted]);
    default:
      return unclear;
  }
}

const unclear = "This node does not recognize the request. Reload the page.";

async function outcomeOf(
  calls: NodeCalls,
  address: Address,
  args: readonly string[],
): Promise<string | null> {
  const reply = await calls.ask(address, args, { timeoutMs: changeMsMax });
  if (reply.kind === "unreachable") return silenceText(address, reply);
  return reply.kind === "error" ? textOf(reply.text) : null;
}

/** Has the new node join. It has no users yet, so it gets the password that was typed for it, and never that of the logged-in user. */
async function join(
  calls: NodeCalls,
  leader: Address,
  { address: typed, password }: Readonly<Record<string, unknown>>,
  more: readonly string[] = [],
): Promise<string | null> {
  const address = typeof typed === "string" ? parseAddress(typed.trim(), null) : null;
  if (address === null) return "Enter the address of the new node as host:port.";
  const credentials = { user: "default", password: typedText(typeof password === "string" ? password : "") };
  const args = ["RAFT.CLUSTER", "JOIN", formatAddress(leader), ...more];
  const reply = await calls.ask(address, args, { timeoutMs: joinMsMax, credentials });
  if (reply.kind === "unreachable") return silenceText(address, reply);
  return reply.kind === "error" ? textOf(reply.text) : null;
}

function silenceText(address: Address, { reason, isSent }: Unreachable): string {
  const silence = `${formatAddress(address)} does not answer (${reason})`;
  return isSent
    ? `${silence}, so the outcome is unknown. Check the nodes before you try again.`
    : `Nothing was changed: ${silence}.`;
}
