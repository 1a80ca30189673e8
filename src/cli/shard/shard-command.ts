// `vlot shard`: its arguments, and what becomes of its errors.

import type { Environment } from "../../base/environment.ts";
import { usageError } from "../../config/config-error.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { connectionFlags, connectionUsage, nodeTarget } from "../connection-flags.ts";
import { addressArgument, printUsage, secondsFlag, subcommandFlags } from "../flags.ts";
import { printable } from "../terminal.ts";
import { addShard } from "./add-shard.ts";
import { removeShard } from "./remove-shard.ts";
import { ShardError, ShardSession } from "./shard-session.ts";

const nodesMax = 16;

const usage = `Usage: vlot shard add NODE NEW... [--pin | --no-pin] [--dry-run]
       vlot shard remove NODE OLD [--dry-run]

add makes the running nodes NEW, which belong to no cluster, one new shard, and gives it an equal share of the slots.
remove gives the slots of the shard that has the node OLD to the other shards, and takes its nodes out of the cluster.
Clients keep running meanwhile. If the command is interrupted, run it again.

  --dry-run    print the plan, and change nothing
  --pin        pin the prefixes that scripts need on one shard, without asking
  --no-pin     do not pin them
  --timeout    how long a step is repeated while a node or a leader is missing (default 60s)

${connectionUsage}`;

/** Returns the exit status. Throws ConfigError. */
export async function shard(args: readonly string[], env: Environment): Promise<number> {
  const known = ["dry-run", "pin", "no-pin", "timeout", ...connectionFlags, "help"];
  const { words, flags } = subcommandFlags("shard", args, known, 2 + nodesMax);
  if (flags.has("help")) return printUsage(usage);
  const [action, node = "", ...named] = words;
  const nodes = named.map(addressArgument);
  if (action === "add" ? nodes.length === 0 : action !== "remove" || nodes.length !== 1)
    throw usageError("use vlot shard add NODE NEW..., or vlot shard remove NODE OLD");
  if (new Set(nodes.map(formatAddress)).size < nodes.length) throw usageError("a node is named twice");
  if (flags.has("pin") && flags.has("no-pin")) throw usageError("give either --pin or --no-pin");
  const { address, login } = nodeTarget(node, flags, env);
  const session = new ShardSession(
    address,
    login,
    1000 * secondsFlag("timeout", flags.get("timeout") ?? "60", 0, 86_400),
  );
  const isDryRun = flags.has("dry-run");
  const pins = flags.has("pin") || (flags.has("no-pin") ? false : null);
  try {
    await checkAddresses(session, address, action === "add" ? nodes : []);
    return await (action === "add"
      ? addShard(session, nodes, { isDryRun, pins })
      : removeShard(session, nodes[0]!, isDryRun));
  } catch (error) {
    if (!(error instanceof ShardError)) throw error;
    const advice = error.isTransient ? " Run the same command again to continue." : "";
    console.error(printable(`vlot shard: ${error.message.replace(/\.$/, "")}.${advice}`));
    return 1;
  }
}

/** A wrong address fails at once, and not after the timeout. */
async function checkAddresses(
  session: ShardSession,
  member: Address,
  others: readonly Address[],
): Promise<void> {
  for (const node of [member, ...others])
    await session.ask(node, ["PING"]).catch((error: unknown) => {
      if (!(error instanceof ShardError) || !error.isTransient) throw error;
      throw new ShardError(`${error.message}. Check the address, and whether the node needs --tls`);
    });
  if ((await session.info(member))?.get("raft_state") === "uninitialized")
    throw new ShardError(
      `${formatAddress(member)} belongs to no cluster: the first address must be a node of the cluster`,
    );
}
