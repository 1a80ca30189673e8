// Carries out a plan of slot migrations, and shows the progress.

import { formatAddress } from "../../config/parse-value.ts";
import { formatSlots, slotCount } from "../../sharding/state/slots.ts";
import { counted } from "../counted.ts";
import { pause } from "../pause.ts";
import { Progress } from "../progress.ts";
import { type LedShard, ShardError, type ShardSession } from "./shard-session.ts";
import { sizeOf, type Transfer } from "./slot-plan.ts";

const pollMs = 100;
/** The source has yet to hear of the target, or has changed since it was asked. */
const outdatedView = /Unknown node name|Slots are not served|already migrating/;

/** One line for each transfer. `nameOf` names a shard by its id. */
export function describeTransfers(transfers: readonly Transfer[], nameOf: (id: string) => string): string[] {
  return transfers.map(
    ({ from, to, slots }) =>
      `Migrate ${counted(sizeOf(slots), "slot", "slots")} (${formatSlots(slots)}) from ${nameOf(from)} to ${nameOf(to)}.`,
  );
}

/** The shard in a message. */
export function nameOfShard(shards: readonly LedShard[], id: string): string {
  const shard = shards.find((each) => each.id === id);
  return shard === undefined ? "the new shard" : `the shard of ${formatAddress(shard.leader)}`;
}

/** The shards at a moment when each slot has one owner. While slots migrate, their leaders may report a slot twice or not at all. */
export function settledShards(session: ShardSession): Promise<readonly LedShard[]> {
  return session.retried(async () => {
    const shards = await session.shards();
    const ownedCount = shards.reduce((sum, { slots }) => sum + sizeOf(slots), 0);
    if (ownedCount === slotCount || shards.some(({ isMigrating }) => isMigrating)) return shards;
    throw new ShardError(`the shards own ${ownedCount} slots instead of ${slotCount}: see vlot doctor`, true);
  });
}

/** Migrates slots until `planOf` finds nothing more to do. Migrations that are under way end first. */
export async function transferSlots(
  session: ShardSession,
  planOf: (shards: readonly LedShard[]) => readonly Transfer[],
): Promise<void> {
  const progress = new Progress(false);
  let [totalCount, shownTenths] = [0, 0];
  for (; ; await pause(pollMs)) {
    const leftCount = await session.retried(async () => {
      const shards = await settledShards(session);
      const transfers = planOf(shards);
      const isBusy = shards.some(({ isMigrating }) => isMigrating);
      if (!isBusy) for (const transfer of transfers) await begin(session, shards, transfer);
      return isBusy || transfers.length > 0 ? sizeOf(transfers.flatMap(({ slots }) => slots)) : null;
    });
    if (leftCount === null) return progress.clear();
    totalCount = Math.max(totalCount, leftCount);
    const text = `${totalCount - leftCount} of ${totalCount} slots have migrated.`;
    const tenths = Math.floor((10 * (totalCount - leftCount)) / Math.max(1, totalCount));
    if (process.stderr.isTTY) progress.showText(text);
    else if (tenths > shownTenths) console.log(text);
    shownTenths = Math.max(shownTenths, tenths);
  }
}

async function begin(
  session: ShardSession,
  shards: readonly LedShard[],
  { from, to, slots }: Transfer,
): Promise<void> {
  const [source, target] = [from, to].map((id) => shards.find((shard) => shard.id === id));
  if (source === undefined || target === undefined)
    throw new ShardError("the cluster has yet to hear of the new shard", true);
  const ranges = slots.flatMap(({ first, last }) => [String(first), String(last)]);
  const args = ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ...ranges, "NODE", target.leaderName];
  await session.ask(source.leader, args, outdatedView);
}
