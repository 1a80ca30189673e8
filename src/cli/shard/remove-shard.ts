// `vlot shard remove`: gives a shard's slots to the others, and takes its nodes out of the cluster. The node that names the shard leaves
// last, so the same command continues a run that was interrupted.

import type { Address } from "../../config/option.ts";
import { formatAddress, isSameAddress } from "../../config/parse-value.ts";
import { checkedPlan, measureMemory } from "./shard-memory.ts";
import { type LedShard, ShardError, type ShardSession } from "./shard-session.ts";
import { planDrain } from "./slot-plan.ts";
import { describeTransfers, shardsToPlanFor, transferSlots } from "./slot-transfers.ts";

/** The shard is still freeing the keys of its last slots, or another node is just leaving it. */
const notYet =
  /containing keys|owns slots, moves some|about to leave|one voting change only|transfer is in progress/;

/** Returns the exit status. Throws ShardError. */
export async function removeShard(session: ShardSession, named: Address, isDryRun: boolean): Promise<number> {
  const shards = await shardsToPlanFor(session, isDryRun);
  const info = await session.info(named);
  const shard = shards.find(
    ({ id, nodes }) => id === info?.get("raft_dbid") || nodes.some((node) => isSameAddress(node, named)),
  );
  if (shard === undefined && info?.get("raft_state") === "uninitialized") {
    console.log(`${formatAddress(named)} belongs to no cluster: there is nothing to remove.`);
    return 0;
  }
  if (shard === undefined)
    throw new ShardError(`${formatAddress(named)} is not a node of this cluster: see vlot status`);
  if (shards.length === 1) throw new ShardError("the cluster has no other shard that could take the slots");
  const memory = await measureMemory(session, shards);
  const transfers = await checkedPlan(session, shards, planDrain(shards, shard.id, memory), memory);
  const names = shard.nodes.map(formatAddress).join(", ");
  for (const line of describeTransfers(transfers, shards, memory)) console.log(line);
  console.log(`Remove ${names} from the cluster.`);
  if (isDryRun) {
    console.log("This was a dry run: nothing was changed.");
    return 0;
  }
  session.avoid(shards, shard.id);
  await transferSlots(session, memory, (now) => planDrain(now, shard.id, memory));
  if (info?.get("raft_is_witness") === "yes")
    console.log(
      `The witness is removed first, and exits. After an interruption, name one of ${names} instead.`,
    );
  await removeNodes(session, shard, info?.get("raft_node_id") ?? "");
  console.log(`The shard is removed. Its nodes belong to no cluster now, and can be stopped: ${names}.`);
  return 0;
}

/** Nodes that do not answer are removed first, while the others have a majority; then witnesses, which must not outnumber the data nodes. */
async function removeNodes(
  session: ShardSession,
  { id, nodes }: LedShard,
  lastNodeId: string,
): Promise<void> {
  const infos = await Promise.all(nodes.map((node) => session.info(node)));
  const isLast = (at: number): number => Number(infos[at]?.get("raft_node_id") === lastNodeId);
  const running = [...nodes.keys()]
    .filter((at) => infos[at] !== null)
    .sort((one, other) => isLast(one) - isLast(other));
  await session.retried(async () => {
    const { leader } = (await session.shards()).find((shard) => shard.id === id)!;
    const members = await session.text(leader, ["INFO", "raft"]);
    const lines = [...members.matchAll(/^raft_node\d+:id=(\d+),.*/gm)];
    for (const [, nodeId = ""] of lines.sort((one, other) => removalRank(one) - removalRank(other)))
      if (!infos.some((info) => info?.get("raft_node_id") === nodeId))
        await session.ask(leader, ["RAFT.NODE", "REMOVE", nodeId], notYet);
  });
  for (const at of running)
    await session.retried(() => session.ask(nodes[at]!, ["CLUSTER", "RESET"], notYet));
  await session.retried(async () => {
    if ((await session.places()).some((place) => place.id === id))
      throw new ShardError("the other shards have not heard that the shard has left", true);
  });
}

/** By a member's line in INFO. */
function removalRank([line]: RegExpMatchArray): number {
  return Number(line.includes(",witness=yes") && line.includes(",state=connected"));
}
