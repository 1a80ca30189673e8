// `vlot shard add`: makes new nodes one shard of a cluster, and gives it an equal share of the slots. Each step looks at what is there, so
// the same command continues a run that was interrupted.

import { quoteArgument } from "../../base/quoting.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { sharedOptionNames } from "../../health/node-view.ts";
import { forecastOf, prefixesIn, prefixesOfAll } from "../../health/prefix-rules.ts";
import type { InfoSections } from "../../health/info-fields.ts";
import { optionsIn } from "../../health/reply-values.ts";
import { isConfirmed, printable } from "../terminal.ts";
import { checkedPlan, measureMemory } from "./shard-memory.ts";
import { type LedShard, ShardError, type ShardSession } from "./shard-session.ts";
import { type ClusterMemory, planGrowth, type Transfer } from "./slot-plan.ts";
import { describeTransfers, shardsToPlanFor, transferSlots } from "./slot-transfers.ts";

export interface AddOptions {
  readonly isDryRun: boolean;
  /** Whether the prefixes that scripts need on one shard are pinned; null to ask. */
  readonly pins: boolean | null;
}

/** The id of a shard that does not exist yet, in a plan. */
const unborn = "";

/** The new nodes must have been started with the cluster's values of these options. */
const fixedOptionNames = ["cluster-password", "cluster-enabled"];

/** Returns the exit status. Throws ShardError. */
export async function addShard(
  session: ShardSession,
  given: readonly Address[],
  options: AddOptions,
): Promise<number> {
  const shards = await shardsToPlanFor(session, options.isDryRun);
  const model = shards.find(({ slots }) => slots.length > 0)!;
  await checkNewNodes(session, given, model.leader);
  const nodes = await witnessesLast(session, given);
  const begunId = await shardBegunBy(session, nodes, shards);
  const prefixes = await prefixesToPin(session, shards);
  const names = nodes.map(formatAddress).join(", ");
  const planned = await planFor(session, shards, begunId ?? unborn);
  console.log(begunId === null ? `Make ${names} a new shard.` : `Continue with the shard of ${names}.`);
  for (const line of describeTransfers(planned.transfers, shards, planned.memory)) console.log(line);
  console.log(`Give it the cluster-wide options and the follower-mode of ${formatAddress(model.leader)}.`);
  if (nodes.length < 3)
    console.log("Warning: with fewer than three nodes, the shard is unavailable when one of them is.");
  if (options.isDryRun) {
    if (prefixes.length > 0)
      console.log("The command will ask whether to pin these prefixes, unless it gets --pin or --no-pin.");
    console.log("This was a dry run: nothing was changed.");
    return 0;
  }
  if (!(await pinPrefixes(session, model, prefixes, options.pins))) return 1;
  // Pinning has changed the sizes of slots.
  const { memory } = prefixes.length === 0 ? planned : await planFor(session, shards, begunId ?? unborn);
  const id = await formShard(session, nodes, model);
  await copyOptions(session, nodes, model.id);
  await transferSlots(session, memory, (now) => planGrowth(now, id, memory));
  console.log(`The shard of ${names} is added.`);
  return 0;
}

/** Throws ShardError if the share of the new shard does not fit. Whatever limit it has now, it will get that of the others. */
async function planFor(
  session: ShardSession,
  shards: readonly LedShard[],
  id: string,
): Promise<{ readonly transfers: readonly Transfer[]; readonly memory: ClusterMemory }> {
  const { slotBytes, ofShard } = await measureMemory(session, shards);
  const memory: ClusterMemory = { slotBytes, ofShard: () => ofShard(unborn) };
  return { transfers: await checkedPlan(session, shards, planGrowth(shards, id, memory), memory), memory };
}

/** Finds what would otherwise fail when a part of the work is done. */
async function checkNewNodes(
  session: ShardSession,
  nodes: readonly Address[],
  member: Address,
): Promise<void> {
  const names = await Promise.all(
    nodes.map((node) => session.retried(() => session.text(node, ["CLUSTER", "MYID"]))),
  );
  if (new Set(names).size < names.length) throw new ShardError("two of the addresses lead to the same node");
  const fixedOptionsOf = (node: Address): Promise<ReadonlyMap<string, string>> =>
    session.retried(() => optionsOf(session, node, fixedOptionNames));
  const wanted = await fixedOptionsOf(member);
  for (const node of nodes) {
    const values = await fixedOptionsOf(node);
    const name = fixedOptionNames.find((each) => values.get(each) !== wanted.get(each));
    if (name !== undefined)
      throw new ShardError(
        `the ${name} of ${formatAddress(node)} differs from that of ${formatAddress(member)}`,
      );
  }
}

/** Only a data node can bootstrap the shard, and a witness cannot join before enough data nodes have. */
async function witnessesLast(session: ShardSession, nodes: readonly Address[]): Promise<readonly Address[]> {
  const infos = await Promise.all(nodes.map((node) => session.retried(() => infoOf(session, node))));
  const witnesses = nodes.filter((_, at) => infos[at]!.get("raft_is_witness") === "yes");
  if (2 * witnesses.length > nodes.length)
    throw new ShardError("most of the new nodes are witnesses, which have no data: name more data nodes");
  return [...nodes.filter((node) => !witnesses.includes(node)), ...witnesses];
}

/** The id of the shard that some of the nodes have formed already; null if all are new. */
async function shardBegunBy(
  session: ShardSession,
  nodes: readonly Address[],
  shards: readonly LedShard[],
): Promise<string | null> {
  const infos = await Promise.all(nodes.map((node) => session.retried(() => infoOf(session, node))));
  const members = infos.filter((info) => info.get("raft_state") !== "uninitialized");
  const id = members[0]?.get("raft_dbid");
  if (id === undefined) return null;
  const isKnown = shards.some((shard) => shard.id === id);
  const isWhole = members.every(
    (info) => info.get("raft_dbid") === id && Number(info.get("raft_num_nodes")) <= members.length,
  );
  // CLUSTER MEET begins with a cluster that has no slots.
  const at = infos.indexOf(members[0]!);
  if (isWhole && (isKnown ? shards.length > 1 : await hasNoSlots(session, nodes[at]!))) return id;
  throw new ShardError(
    `${formatAddress(nodes[at]!)} belongs to a cluster already. Start the new nodes with empty directories, and without --init or --join`,
  );
}

async function infoOf(session: ShardSession, node: Address): Promise<InfoSections> {
  const info = await session.info(node);
  if (info === null) throw new ShardError(`${formatAddress(node)} does not answer`, true);
  if (info.get("raft_state") === "") throw new ShardError(`${formatAddress(node)} is not a vlot node`);
  return info;
}

async function hasNoSlots(session: ShardSession, node: Address): Promise<boolean> {
  const places = await session.retried(() => session.placesAt(node));
  return places.every(({ slots }) => slots.length === 0);
}

/** Prints and returns the prefixes that scripts need on one shard, while one shard has all slots. */
async function prefixesToPin(session: ShardSession, shards: readonly LedShard[]): Promise<readonly string[]> {
  const [owner, ...others] = shards.filter(({ slots }) => slots.length > 0);
  if (owner === undefined || others.length > 0) return [];
  const infos = await Promise.all(owner.nodes.map((node) => session.info(node)));
  const views = prefixesOfAll(
    infos.flatMap((info) => (info === null ? [] : [{ address: "", prefixes: prefixesIn(info) }])),
  );
  for (const view of views) console.log(printable(`Warning: ${forecastOf(view)}`));
  return views.map(({ prefix }) => prefix);
}

/** False if the operator has not decided. */
async function pinPrefixes(
  session: ShardSession,
  { nodes }: LedShard,
  prefixes: readonly string[],
  wanted: boolean | null,
): Promise<boolean> {
  if (prefixes.length === 0 || wanted === false) return true;
  const shown = prefixes.map(quoteArgument).join(", ");
  if (wanted === null && !process.stdin.isTTY) {
    console.error(
      `vlot shard: nothing was changed. Use --pin to keep the keys of ${shown} on one shard, or --no-pin to let them spread.`,
    );
    return false;
  }
  if (wanted === null && !isConfirmed("shard", `Pin ${shown}, so that the keys of each stay on one shard?`))
    return isConfirmed("shard", "Add the shard without pinning them?");
  for (const prefix of prefixes) {
    await session.retried(async () =>
      session.ask(await leaderAmong(session, nodes), ["CLUSTER", "PINPREFIX", prefix]),
    );
    console.log(`Pinned the prefix ${quoteArgument(prefix)}.`);
  }
  return true;
}

async function leaderAmong(session: ShardSession, nodes: readonly Address[]): Promise<Address> {
  for (const node of nodes) if ((await session.info(node))?.get("raft_role") === "leader") return node;
  throw new ShardError(`the shard of ${nodes.map(formatAddress).join(", ")} has no leader`, true);
}

/** Returns the shard's id once all nodes vote in it, and the cluster knows it. */
async function formShard(session: ShardSession, nodes: readonly Address[], model: LedShard): Promise<string> {
  const isNew = async (node: Address): Promise<boolean> =>
    (await infoOf(session, node)).get("raft_state") === "uninitialized";
  const areNew = await session.retried(() => Promise.all(nodes.map(isNew)));
  const first = nodes[Math.max(0, areNew.indexOf(false))]!;
  await session.retried(async () => {
    const { host, port } = await leaderAmong(session, model.nodes);
    // A node that was removed from a cluster begins a shard only after a reset.
    if ((await infoOf(session, first)).get("raft_former_node_id") !== "")
      await session.ask(first, ["CLUSTER", "RESET"]);
    await session.ask(first, ["CLUSTER", "MEET", host, String(port)]);
  });
  for (const node of nodes)
    await session.retried(async () => {
      if (await isNew(node)) await session.ask(node, ["RAFT.CLUSTER", "JOIN", formatAddress(first)]);
      if ((await infoOf(session, node)).get("raft_is_voting") === "no")
        throw new ShardError(`${formatAddress(node)} has not become a voting member`, true);
    });
  const id = (await session.retried(() => infoOf(session, first))).get("raft_dbid");
  await session.retried(async () => {
    if (!(await session.places()).some((place) => place.id === id))
      throw new ShardError("the cluster has not heard of the new shard", true);
  });
  return id;
}

/** A new shard inherits what was set by CONFIG SET. This also gives it what the other nodes have from their flags and files. */
async function copyOptions(session: ShardSession, nodes: readonly Address[], modelId: string): Promise<void> {
  const wanted = await session.retried(async () => {
    const model = (await session.shards()).find(({ id }) => id === modelId)!;
    return optionsOf(session, model.leader);
  });
  for (const node of nodes)
    await session.retried(async () => {
      for (const [name, value] of await optionsOf(session, node)) {
        const text = wanted.get(name) ?? value;
        if (text === value) continue;
        await session.ask(node, ["RAFT.CONFIG", "SET", name, text]);
        const note =
          name === "follower-mode" ? " Add it to that node's flags or file, or it is lost at a restart." : "";
        console.log(
          `Set ${name} to ${quoteArgument(text)} on ${formatAddress(node)}, as on the other nodes.${note}`,
        );
      }
    });
}

async function optionsOf(
  session: ShardSession,
  node: Address,
  names = sharedOptionNames,
): Promise<ReadonlyMap<string, string>> {
  return optionsIn(await session.ask(node, ["CONFIG", "GET", ...names]));
}
