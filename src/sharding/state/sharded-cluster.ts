// How clusters that own different slots become one sharded cluster, and how a slot that is nobody's gets its first owner.
//
// Who founds a sharded cluster has the right to every slot: some are its own, the others are nobody's until it hands them out, each once. So
// only the founder's log can say that a slot is nobody's. A cluster with slots that wants to belong to another sharded cluster gives up its own:
//
//   joiner    PLEDGE     it belongs to that sharded cluster from here on, with the slots that it has; it goes on serving them, and gets no others
//   founder   GRANT      these slots are the joiner's: the one moment that decides, and void when one of them has an owner
//   joiner    ENTER      it has heard of that; or WITHDRAW, when the founder has said that it cannot be
//
// A slot that has an owner always has one, so what GRANT refuses once it refuses for good: a late one does no harm.
//
// A shard that owns nothing, awaits nothing and has nothing to hand out may LEAVE. No slot can come to it after that, so the others can forget it,
// and its nodes begin anew under other names.

import { assert } from "../../base/assert.ts";
import type { ShardGossip } from "./remote-shard.ts";
import type { Shard } from "./shard.ts";
import type { ShardId } from "./slot-table.ts";
import { type SlotRange, slotsOf } from "./slots.ts";
import { heirOf } from "./lost-shard.ts";

/** That of a slot's first owner. */
const firstEpoch = 1;

/** In the place of a sharded cluster's id, for a shard that has left its own. It has nothing and gets nothing: its nodes begin anew. */
export const noShardedCluster = "-";
const departedMax = 1000;

/** The shard that has founded the sharded cluster, or has replaced the one that did. */
export function bootstrapShardOf({ lost, shardedClusterId }: Shard): ShardId {
  return heirOf(lost, shardedClusterId);
}

/** It is the founder of the sharded cluster that it belongs to. */
export function isBootstrapShard(shard: Shard): boolean {
  return shard.id === bootstrapShardOf(shard);
}

/** It owns slots. */
export function ownsSlots({ id, table }: Shard): boolean {
  return table.runs().some(({ owner }) => owner === id);
}

/** Its founder has yet to say whether it may belong to the sharded cluster with its slots. Whoever has entered one knows somebody there. */
export function isPledged(shard: Shard): boolean {
  const knownCount = shard.remoteShards.size + shard.departed.size + shard.lost.size;
  return !isBootstrapShard(shard) && knownCount === 0 && ownsSlots(shard);
}

/** Nobody depends on its sharded cluster: no other shard has ever been in it. */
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

/** Others may yet ask it for slots that are nobody's. */
export function isNeededByOthers(shard: Shard): boolean {
  return (
    isBootstrapShard(shard) &&
    shard.remoteShards.size > 0 &&
    shard.table.runs().some(({ owner }) => owner === "")
  );
}

/** Takes slots that are nobody's, all or none; another shard than the founder takes what that has granted. The first that cannot be had, or null. */
export function claim(shard: Shard, slots: readonly SlotRange[]): number | null {
  for (const slot of slotsOf(slots))
    if (shard.table.ownerOf(slot) !== "" || shard.table.epochOf(slot) > 0 || isPledged(shard)) return slot;
  for (const slot of slotsOf(slots)) shard.table.set(slot, shard.id, firstEpoch);
  return null;
}

/** Has the founder give slots that are nobody's to another shard, all or none. The first that has another owner, or null. */
export function grant(shard: Shard, to: ShardId, slots: readonly SlotRange[]): number | null {
  for (const slot of slotsOf(slots)) {
    const owner = shard.table.ownerOf(slot);
    if (owner !== "" && owner !== to) return slot;
  }
  for (const slot of slotsOf(slots))
    if (shard.table.ownerOf(slot) === "") shard.table.set(slot, to, firstEpoch);
  return null;
}

/** False when others depend on the sharded cluster that it would leave. */
export function pledge(shard: Shard, shardedClusterId: ShardId): boolean {
  if (isPledged(shard)) return shard.shardedClusterId === shardedClusterId;
  if (!isAlone(shard) || !ownsSlots(shard) || shardedClusterId === shard.id) return false;
  shard.shardedClusterId = shardedClusterId;
  shard.departed.clear();
  return true;
}

/** The founder has granted the slots; `gossip` is that of any shard of the sharded cluster. */
export function enter(shard: Shard, gossip: ShardGossip): void {
  if (isPledged(shard)) shard.meet(gossip);
}

/** The founder has refused, for good. */
export function withdraw(shard: Shard): void {
  if (isPledged(shard)) shard.shardedClusterId = shard.id;
}

/** Whether it owns nothing, awaits nothing, and nobody needs it. */
export function mayLeave(shard: Shard): boolean {
  const isMoving = shard.outgoingMigrations.size + shard.incomingMigrations.size > 0;
  return !isMoving && !shard.transactions.isOpen && !ownsSlots(shard) && !isNeededByOthers(shard);
}

/** From here on no slot can come to it. */
export function leave(shard: Shard): void {
  assert(mayLeave(shard), "a shard that nothing depends on");
  shard.shardedClusterId = noShardedCluster;
}

/** Another shard has left. False while it has slots as far as this one knows, or may get some from here: gossip about that is on its way. */
export function forget(shard: Shard, id: ShardId): boolean {
  // Whoever is about to enter a sharded cluster knows nobody: that is how it is told from those who have.
  if (shard.departed.has(id) || isPledged(shard)) return true;
  const isAwaited = [...shard.outgoingMigrations.values()].some(
    ({ target, stage }) => target === id && stage === "fenced",
  );
  if (isAwaited || shard.table.runs().some(({ owner }) => owner === id)) return false;
  shard.departed.add(id);
  shard.remoteShards.delete(id);
  shard.revision++;
  // Word of the first has long reached everybody.
  const [oldest] = shard.departed;
  if (shard.departed.size > departedMax && oldest !== undefined) shard.departed.delete(oldest);
  return true;
}
