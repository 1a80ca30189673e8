// How clusters that own different slots merge into one sharded cluster, and how an unassigned slot gets its first owner.
//
// The bootstrap shard of a sharded cluster controls every slot: it owns some, and assigns each of the others once. So only its log
// can tell that a slot is unassigned. A cluster with slots joins another sharded cluster, and gives up its own, in three steps:
//
//   joining shard     PLEDGE   it now belongs to that sharded cluster; it continues to serve its slots, and gets no others
//   bootstrap shard   GRANT    assigns those slots to the joining shard. This decides, and is void if one of them has an owner
//   joining shard     ENTER    it has learned of the grant; or WITHDRAW, if the bootstrap shard has refused
//
// An assigned slot never becomes unassigned, so a GRANT that is refused once is always refused, and a late one does no harm.
//
// A shard without slots, migrations, open transactions or slots to assign may LEAVE. No slot can migrate to it after that, so the
// other shards can forget it, and its nodes start over with new ids.

import { assert } from "../base/assert.ts";
import { finalSuccessorOf, type ShardGossip } from "./remote-shard.ts";
import type { Shard } from "./shard.ts";
import type { ShardId } from "./slot-table.ts";
import { type SlotRange, slotsOf } from "./slots.ts";

/** The epoch of a slot's first owner. */
const firstEpoch = 1;

/** The `shardedClusterId` of a shard that has left its sharded cluster. Such a shard has no slots, and never gets any. */
export const noShardedCluster = "-";
const departedMax = 1000;

/** The shard that has bootstrapped the sharded cluster, or its successor. */
export function bootstrapShardOf({ lost, shardedClusterId }: Shard): ShardId {
  return finalSuccessorOf(lost, shardedClusterId);
}

/** Whether the shard is the bootstrap shard of its sharded cluster. */
export function isBootstrapShard(shard: Shard): boolean {
  return shard.id === bootstrapShardOf(shard);
}

/** Whether the shard owns any slot. */
export function ownsSlots({ id, table }: Shard): boolean {
  return table.runs().some(({ owner }) => owner === id);
}

/** Whether the shard waits for the bootstrap shard to grant its slots. A shard that has entered knows at least one other shard. */
export function isPledged(shard: Shard): boolean {
  const knownCount = shard.remoteShards.size + shard.departed.size + shard.lost.size;
  return !isBootstrapShard(shard) && knownCount === 0 && ownsSlots(shard);
}

/** Whether no other shard depends on this shard's sharded cluster. */
export function isAlone(shard: Shard): boolean {
  return (
    isBootstrapShard(shard) &&
    shard.remoteShards.size +
      shard.lost.size +
      shard.outgoingMigrations.size +
      shard.incomingMigrations.size ===
      0 &&
    shard.table.runs().every(({ owner }) => owner === shard.id || owner === "")
  );
}

/** Whether other shards may still ask this shard for unassigned slots. */
export function isNeededByOthers(shard: Shard): boolean {
  return (
    isBootstrapShard(shard) &&
    shard.remoteShards.size > 0 &&
    shard.table.runs().some(({ owner }) => owner === "")
  );
}

/**
 * Takes unassigned slots, all or none. A shard other than the bootstrap shard takes only slots that were granted to it. Returns
 * the first slot that cannot be taken, or null.
 */
export function claim(shard: Shard, slots: readonly SlotRange[]): number | null {
  for (const slot of slotsOf(slots))
    if (shard.table.ownerOf(slot) !== "" || shard.table.epochOf(slot) > 0 || isPledged(shard)) return slot;
  for (const slot of slotsOf(slots)) shard.table.set(slot, shard.id, firstEpoch);
  return null;
}

/** On the bootstrap shard: assigns slots to another shard, all or none. Returns the first slot with another owner, or null. */
export function grant(shard: Shard, to: ShardId, slots: readonly SlotRange[]): number | null {
  for (const slot of slotsOf(slots)) {
    const owner = shard.table.ownerOf(slot);
    if (owner !== "" && owner !== to) return slot;
  }
  for (const slot of slotsOf(slots))
    if (shard.table.ownerOf(slot) === "") shard.table.set(slot, to, firstEpoch);
  return null;
}

/** Applies PLEDGE. False if other shards depend on the sharded cluster that this shard would leave. */
export function pledge(shard: Shard, shardedClusterId: ShardId): boolean {
  if (isPledged(shard)) return shard.shardedClusterId === shardedClusterId;
  if (!isAlone(shard) || !ownsSlots(shard) || shardedClusterId === shard.id) return false;
  shard.shardedClusterId = shardedClusterId;
  shard.departed.clear();
  return true;
}

/** The bootstrap shard has granted the slots; `gossip` comes from any shard of the sharded cluster. */
export function enter(shard: Shard, gossip: ShardGossip): void {
  if (isPledged(shard)) shard.meet(gossip);
}

/** The bootstrap shard has refused permanently. */
export function withdraw(shard: Shard): void {
  if (isPledged(shard)) shard.shardedClusterId = shard.id;
}

/** Whether the shard has no slots, migrations or open transactions, and no other shard needs it. */
export function mayLeave(shard: Shard): boolean {
  const isMoving = shard.outgoingMigrations.size + shard.incomingMigrations.size > 0;
  return !isMoving && !shard.transactions.isOpen && !ownsSlots(shard) && !isNeededByOthers(shard);
}

/** Leaves the sharded cluster. No slot can migrate to the shard afterwards. */
export function leave(shard: Shard): void {
  assert(mayLeave(shard), "a shard that nothing depends on");
  shard.shardedClusterId = noShardedCluster;
}

/**
 * Forgets a shard that has left. False while that shard is still recorded as an owner of slots, or slots are fenced for it: the
 * gossip that settles this has yet to arrive.
 */
export function forget(shard: Shard, id: ShardId): boolean {
  // A pledged shard must record no other shard, because `isPledged` recognizes it by that.
  if (shard.departed.has(id) || isPledged(shard)) return true;
  const isAwaited = [...shard.outgoingMigrations.values()].some(
    ({ target, stage }) => target === id && stage === "fenced",
  );
  if (isAwaited || shard.table.runs().some(({ owner }) => owner === id)) return false;
  shard.departed.add(id);
  shard.remoteShards.delete(id);
  shard.revision++;
  // All shards learned long ago that the oldest one has left.
  const [oldest] = shard.departed;
  if (shard.departed.size > departedMax && oldest !== undefined) shard.departed.delete(oldest);
  return true;
}

/** Whether the shard knows another. */
export function hasRemoteShards(shard: Shard | null): boolean {
  return shard !== null && shard.remoteShards.size > 0;
}

/** Whether the shard owns all slots, and knows no other. */
export function isOnlyShard(shard: Shard | null): boolean {
  if (shard === null) return true;
  const ownsAll = shard.table.runs().every(({ owner }) => owner === shard.id);
  return ownsAll && shard.remoteShards.size === 0 && shard.outgoingMigrations.size === 0;
}
