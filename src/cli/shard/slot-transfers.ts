// Carries out a plan of slot migrations, and shows the progress.

import { formatSlots, countOfSlots, slotCount, slotsOf } from "../../shard-state/slots.ts";
import { megabytes, Progress } from "../progress.ts";
import { pause } from "../retries.ts";
import { counted } from "../terminal.ts";
import { checkedPlan } from "./shard-memory.ts";
import { type LedShard, nameOfShard, ShardError, type ShardSession } from "./shard-session.ts";
import { bytesIn, type ClusterMemory, isShortage, type Plan, type Transfer } from "./slot-plan.ts";

const pollMs = 100;
/** The source shard does not know the target yet, or its slots have changed since it was asked. */
const outdatedView = /Unknown node name|Slots are not served|already migrating/;

/** One line for each transfer. */
export function describeTransfers(
  transfers: readonly Transfer[],
  shards: readonly LedShard[],
  memory: ClusterMemory,
): string[] {
  return transfers.map(({ from, to, slots }) => {
    const what = `${counted(countOfSlots(slots), "slot", "slots")} (${formatSlots(slots)})`;
    const size = megabytes(bytesIn(slotsOf(slots), memory));
    return `Migrate ${what} from ${nameOfShard(shards, from)} to ${nameOfShard(shards, to)}. They take ${size}.`;
  });
}

/** The shards when the migrations that are under way have ended, such as those of an interrupted run. A dry run does not wait. */
export async function shardsToPlanFor(
  session: ShardSession,
  isDryRun: boolean,
): Promise<readonly LedShard[]> {
  let shards = await settledShards(session);
  const isBusy = (): boolean => !isDryRun && shards.some(({ isMigrating }) => isMigrating);
  if (isBusy()) console.log("Waiting for the slot migrations that are under way.");
  for (; isBusy(); shards = await settledShards(session)) await pause(pollMs);
  return shards;
}

/** The shards at a moment when each slot has one owner. While slots migrate, their leaders may report a slot twice or not at all. */
function settledShards(session: ShardSession): Promise<readonly LedShard[]> {
  return session.retried(async () => {
    const shards = await session.shards();
    const ownedCount = shards.reduce((sum, { slots }) => sum + countOfSlots(slots), 0);
    if (ownedCount === slotCount || shards.some(({ isMigrating }) => isMigrating)) return shards;
    throw new ShardError(`the shards own ${ownedCount} slots instead of ${slotCount}: see vlot doctor`, true);
  });
}

/** Migrates slots until `planOf` finds nothing more to do. Migrations that are under way end first. */
export async function transferSlots(
  session: ShardSession,
  memory: ClusterMemory,
  planOf: (shards: readonly LedShard[]) => Plan,
): Promise<void> {
  const progress = new Progress(false);
  let [totalCount, shownTenths] = [0, 0];
  for (; ; await pause(pollMs)) {
    const leftCount = await session.retried(async () => {
      const shards = await settledShards(session);
      const plan = planOf(shards);
      const isBusy = shards.some(({ isMigrating }) => isMigrating);
      // During a migration a slot may count for two shards.
      if (isBusy && isShortage(plan)) return plan.slots.length;
      const transfers = await checkedPlan(session, shards, plan, memory);
      if (!isBusy) for (const transfer of transfers) await begin(session, shards, transfer);
      return isBusy || transfers.length > 0 ? countOfSlots(transfers.flatMap(({ slots }) => slots)) : null;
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
