// For `vlot wait --slots`: whether all shards have their slots.

import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { ShardPlace } from "../../health/shard-places.ts";
import { formatSlots, slotCount } from "../../sharding/state/slots.ts";
import { nameOfShard, ShardError, type ShardSession } from "./shard-session.ts";
import { sizeOf } from "./slot-plan.ts";

/** What is still missing, as the node at `start` and the leaders report it; null if nothing is. */
export async function problemOfSlots(
  session: ShardSession,
  start: Address,
  shardsMin: number,
): Promise<string | null> {
  try {
    return await findProblem(session, start, shardsMin);
  } catch (error) {
    if (error instanceof ShardError) return error.message;
    throw error;
  }
}

async function findProblem(session: ShardSession, start: Address, shardsMin: number): Promise<string | null> {
  const shards = await session.shards();
  // Until the shards of `processes` have met, the first one looks like a whole cluster.
  const expectedCount = Math.max(shardsMin, await processCountOf(session, start));
  if (shards.length < expectedCount) return `the cluster has ${shards.length} of ${expectedCount} shards`;
  const migrating = shards.find(({ isMigrating }) => isMigrating);
  if (migrating !== undefined) return `slots are migrating from ${nameOfShard(shards, migrating.id)}`;
  const empty = shards.find(({ slots }) => slots.length === 0);
  if (empty !== undefined) return `${nameOfShard(shards, empty.id)} has no slots`;
  const ownedCount = shards.reduce((sum, { slots }) => sum + sizeOf(slots), 0);
  if (ownedCount !== slotCount) return `the shards own ${ownedCount} of ${slotCount} slots`;
  for (const node of [start, ...shards.map(({ leader }) => leader)])
    if (layoutOf(await session.placesAt(node)) !== layoutOf(shards))
      return `${formatAddress(node)} does not know the owners of all slots yet`;
  return null;
}

async function processCountOf(session: ShardSession, node: Address): Promise<number> {
  const reply = await session.ask(node, ["CONFIG", "GET", "processes"]);
  const value = reply.kind === "array" ? reply.items[1] : undefined;
  return value?.kind === "bulk" ? Number(value.text) : 1;
}

function layoutOf(places: readonly ShardPlace[]): string {
  return places
    .map(({ id, slots }) => `${id} ${formatSlots(slots)}`)
    .sort()
    .join();
}
