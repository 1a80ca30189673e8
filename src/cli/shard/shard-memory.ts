// Asks the shards how large their slots are, and tells the operator when a plan does not fit into their memory.

import { quoteArgument } from "../../base/quoting.ts";
import { type SlotSizes, slotSizesCommand, slotSizesIn } from "../../commands/raft/slot-sizes.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { InfoSections } from "../../health/info-fields.ts";
import { integerOf, itemsOf } from "../../health/reply-values.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { slotCount, slotsOf } from "../../shard-state/slots.ts";
import { megabytes } from "../progress.ts";
import { counted, printable } from "../terminal.ts";
import { type LedShard, nameOfShard, ShardError, type ShardSession, unlessFailed } from "./shard-session.ts";
import { bytesIn, type ClusterMemory, isShortage, type Plan, type Transfer } from "./slot-plan.ts";

/** A node visits about a million keys a second while it serves clients. */
const measureMsMax = 600_000;

/** No slots may be migrating. A shard that is not among `shards` counts as the first one that has slots, whose options it would get. */
export async function measureMemory(
  session: ShardSession,
  shards: readonly LedShard[],
): Promise<ClusterMemory> {
  const measured = await Promise.all(shards.map(({ id }) => session.retried(() => sizesOf(session, id))));
  const slotBytes = Array.from({ length: slotCount }, (_, slot) =>
    Math.max(...measured.map((sizes) => sizes.slotBytes[slot]!)),
  );
  const model = measured[shards.findIndex(({ slots }) => slots.length > 0)]!;
  const ofShard: ClusterMemory["ofShard"] = (id) => {
    const { limitBytes, otherBytes } = measured[shards.findIndex((shard) => shard.id === id)] ?? model;
    return { limitBytes: limitBytes === 0 ? Infinity : limitBytes, otherBytes };
  };
  return { slotBytes, ofShard };
}

/** The transfers of a plan. Throws ShardError if it is a shortage. */
export async function checkedPlan(
  session: ShardSession,
  shards: readonly LedShard[],
  plan: Plan,
  memory: ClusterMemory,
): Promise<readonly Transfer[]> {
  if (!isShortage(plan)) return plan;
  const { slotBytes } = memory;
  const largest = plan.slots.reduce((one, other) => (slotBytes[other]! > slotBytes[one]! ? other : one));
  const pins = await pinsOf(session, shards.find(({ slots }) => slots.length > 0)!.leader, largest);
  const free = Array.from(
    plan.freeBytes,
    ([id, bytes]) => `${nameOfShard(shards, id)} has ${megabytes(bytes)}`,
  );
  throw new ShardError(
    [
      "a shard would exceed its maxmemory, so the slots stay where they are",
      `The ${counted(plan.slots.length, "slot takes", "slots take")} ${megabytes(bytesIn(plan.slots, memory))}`,
      `A slot is never split, and the largest is slot ${largest} with ${megabytes(slotBytes[largest]!)}${pins}`,
      `Of free memory, ${free.join(", ")}`,
      `Raise maxmemory, or ${pins === "" ? "delete keys" : "unpin or delete those keys"}, and run the command again`,
    ].join(". "),
  );
}

async function sizesOf(session: ShardSession, id: string): Promise<SlotSizes> {
  const shard = (await session.shards()).find((each) => each.id === id);
  if (shard === undefined) throw new ShardError("a shard has left the cluster meanwhile", true);
  const command = [slotSizesCommand.name.toUpperCase()];
  const sizes = slotSizesIn(
    await unlessFailed("permanent", session.ask(shard.leader, command, undefined, measureMsMax)),
  );
  return sizes ?? estimatedSizesOf(session, shard);
}

/** For a node of an earlier version, or a user without the permission: as if all keys had the same size. */
async function estimatedSizesOf(session: ShardSession, { leader, slots }: LedShard): Promise<SlotSizes> {
  const info = new InfoSections(await session.text(leader, ["INFO", "memory"]));
  const [limitBytes = 0, usedBytes = 0] = ["maxmemory", "used_memory"].map((name) => Number(info.get(name)));
  const statistics = ["CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", String(slotCount - 1)];
  const rows = rowsIn(await unlessFailed("permanent", session.ask(leader, statistics)));
  const counts = new Map(rows.map(([slot, fields]) => [integerOf(slot), integerOf(itemsOf(fields)[1])]));
  if (rows.length === 0) for (const slot of slotsOf(slots)) counts.set(slot, 1);
  const keyCount = [...counts.values()].reduce((sum, count) => sum + count, 0);
  const bytesPerKey = keyCount === 0 ? 0 : usedBytes / keyCount;
  if (limitBytes > 0)
    console.log(
      printable(
        `Warning: ${formatAddress(leader)} does not answer RAFT.SLOTSIZES, which needs version 0.16 and permission. The sizes of its slots are estimates.`,
      ),
    );
  const slotBytes = Array.from({ length: slotCount }, (_, slot) => (counts.get(slot) ?? 0) * bytesPerKey);
  return { limitBytes, otherBytes: keyCount === 0 ? usedBytes : 0, slotBytes };
}

/** What is pinned to the slot, to follow it in a message; "" for nothing. */
async function pinsOf(session: ShardSession, node: Address, slot: number): Promise<string> {
  const pinned = async (subcommand: string): Promise<ReplyValue[]> =>
    rowsIn(await session.retried(() => unlessFailed("permanent", session.ask(node, ["CLUSTER", subcommand]))))
      .filter((row) => integerOf(row[1]) === slot)
      .map((row) => row[0]!);
  const names = [
    ...(await pinned("PINNEDPREFIXES")).map(
      (name) => `prefix ${quoteArgument("text" in name ? name.text : "")}`,
    ),
    ...(await pinned("PINNEDDBS")).map((index) => `database ${integerOf(index)}`),
  ];
  return names.length === 0 ? "" : ` (pinned ${names.join(", ")})`;
}

function rowsIn(reply: ReplyValue | null): (readonly ReplyValue[])[] {
  return itemsOf(reply).map(itemsOf);
}
