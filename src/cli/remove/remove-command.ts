// `vlot remove`: takes a machine out of all its shards. Nothing is removed until every shard has passed the checks.

import type { Environment } from "../../base/environment.ts";
import { isIpAddress, isLoopbackHost } from "../../base/ip-address.ts";
import { shellWord } from "../../base/quoting.ts";
import { usageError } from "../../config/config-error.ts";
import { formatAddress, parseAddress } from "../../config/parse-value.ts";
import { loginAdvice, loginRefusal } from "../../health/findings.ts";
import type { Credentials } from "../../peer/hello.ts";
import { ownAddresses } from "../../platform/own-addresses.ts";
import { errors } from "../../resp/errors.ts";
import { reportOf } from "../ask-node.ts";
import { connectionFlags, connectionUsage, nodeTarget } from "../connection-flags.ts";
import { commandNetwork } from "../encryption.ts";
import { addressArgument, printUsage, secondsFlag, subcommandFlags } from "../flags.ts";
import { hostsOf } from "../member-address.ts";
import { startAddress } from "../polled-cluster.ts";
import { ShardError, ShardSession } from "../shard/shard-session.ts";
import { isConfirmed, printable } from "../terminal.ts";
import { membersOfShards, type ShardMembers } from "./members.ts";
import {
  addressesIn,
  endsFaultTolerance,
  type MachineName,
  machinesDown,
  refusalOf,
  type Removal,
  removalsOf,
} from "./removal-plan.ts";

const usage = `Usage: vlot remove MACHINE [--node NODE] [--dry-run] [--yes] [--timeout 15s]

Removes a machine, dead or alive, from all its shards. MACHINE is its name, its IP address, or the host:port or id of one of its nodes.
Nothing is removed if a shard would lose its majority or its data. If the command is interrupted, run it again.

  --node       the node to ask for the members
  --dry-run    check, and list the nodes that would be removed
  --yes        do not ask before removing a running voter without which the cluster cannot survive a failure
  --timeout    how long each step waits for a leader

${connectionUsage}`;

/** Another change of the shard is under way. */
const notYet = /one voting change only|transfer is in progress/;

/** Returns the exit status. Throws ConfigError. */
export async function remove(args: readonly string[], env: Environment): Promise<number> {
  const known = ["node", "dry-run", "yes", "timeout", ...connectionFlags, "help"];
  const {
    words: [machine = ""],
    flags,
  } = subcommandFlags("remove", args, known, 1);
  if (flags.has("help")) return printUsage(usage);
  if (machine === "") throw usageError("vlot remove takes a machine's name or address, or a node's id");
  const timeoutMs = 1000 * secondsFlag("timeout", flags.get("timeout") ?? "15", 0, 86_400);
  const { address, login } = nodeTarget(flags.get("node") ?? "", flags, env);
  const name = await machineName(machine);
  const start = await startAddress(address, login);
  const session = new ShardSession(start, login, timeoutMs);
  let outcome = "Nothing has been changed.";
  try {
    const { problem } = await reportOf(start, login);
    if (problem !== null)
      throw new ShardError(
        `cannot ask ${formatAddress(start)}: ${problem.replace(/\.$/, "")}. ${loginRefusal.test(problem) ? loginAdvice : "Name a running node with --node"}`,
      );
    const shards = await session.retried(() => membersOfShards(session, start, login));
    const removals = chosenRemovals(shards, machine, name);
    for (const refusal of removals.map(refusalOf)) if (refusal !== null) throw new ShardError(refusal);
    if (flags.has("dry-run")) {
      console.log(`This would remove ${addressesIn(removals)}. ${outcome}`);
      return 0;
    }
    if (removals.some(endsFaultTolerance)) {
      console.log(`${machine} is running. Without it, the cluster stops if one more machine fails.`);
      if (!flags.has("yes") && !isConfirmed("remove", "Remove it?")) throw new ShardError("not confirmed");
    }
    outcome = "Run the same command again to continue.";
    for (const removal of removals) {
      await session.retried(() => removeMember(session, removal, login));
      console.log(`Removed node ${removal.member.id} at ${formatAddress(removal.member.address)}.`);
    }
    return 0;
  } catch (error) {
    if (!(error instanceof ShardError)) throw error;
    console.error(printable(`vlot remove: ${error.message.replace(/\.$/, "")}. ${outcome}`));
    return 1;
  }
}

async function machineName(text: string): Promise<MachineName> {
  if (/^\d+$/.test(text)) return { kind: "id", id: Number(text) };
  const address = addressArgument(text);
  const hasPort = /^:\d+$/.test(text) || parseAddress(text, null) !== null;
  const found = await hostsOf(address, commandNetwork);
  // `vlot status` shows this machine as 127.0.0.1, and its own name may lead to any loopback address.
  const isLocal = isIpAddress(address.host) ? address.host === "127.0.0.1" : found.some(isLoopbackHost);
  const own = isLocal
    ? ownAddresses()
        .filter(({ isInternal }) => !isInternal)
        .map((each) => each.address)
    : [];
  return { kind: "host", host: address.host, hosts: [...found, ...own], port: hasPort ? address.port : null };
}

/** Members are listed by address, and the name of a dead machine may lead nowhere, or to its replacement. Only a person may confirm a guess. */
function chosenRemovals(
  shards: readonly ShardMembers[],
  machine: string,
  name: MachineName,
): readonly Removal[] {
  const removals = removalsOf(shards, name);
  const down = machinesDown(shards);
  const mayBeStale =
    name.kind === "host" &&
    !isIpAddress(name.host) &&
    down.length > 0 &&
    removals.every(({ member }) => member.isUp && member.address.host !== name.host);
  if (removals.length > 0 && !mayBeStale) return removals;
  const finding =
    removals.length === 0
      ? `${machine} leads to no member`
      : `${machine} leads to the running machine of ${addressesIn(removals)}`;
  if (!mayBeStale) throw new ShardError(`${finding}: see vlot status`);
  const doubt = `${finding}, but may have been the name of a machine that is down`;
  const { address } = down[0]!.member;
  if (
    down.length === 1 &&
    process.stdin.isTTY &&
    isConfirmed("remove", printable(`${doubt}. Remove that machine, ${formatAddress(address)}?`))
  )
    return removalsOf(shards, { kind: "host", ...address, hosts: [] });
  const commands = down.map(({ member }) => `vlot remove ${shellWord(formatAddress(member.address))}`);
  throw new ShardError(`${doubt}. Give an address in place of the name: ${commands.join(", or ")}`);
}

/** Returns when the shard's leader has removed the member, or no longer lists it. Throws ShardError. */
async function removeMember(
  session: ShardSession,
  { shard, member }: Removal,
  login: Credentials | null,
): Promise<void> {
  for (const { id, askedAt } of shard.members.filter(({ isUp }) => isUp)) {
    const { fields } = await reportOf(askedAt, login);
    if (fields.get("raft_role") !== "leader" || fields.get("raft_node_id") !== String(id)) continue;
    try {
      await session.ask(askedAt, ["RAFT.NODE", "REMOVE", String(member.id)], notYet);
    } catch (error) {
      // An earlier attempt has succeeded without a reply.
      if (!(error instanceof ShardError && error.message.endsWith(errors.nodeIdUnknown))) throw error;
    }
    return;
  }
  throw new ShardError(`the shard of ${formatAddress(member.address)} has no leader`, true);
}
