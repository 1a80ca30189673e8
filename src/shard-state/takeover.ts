// How a restored shard replaces a permanently lost one. Two entries go into the log of every surviving shard:
//
//   BAR       declares the shard lost: nothing is exchanged with it any more, and slots that are fenced for it stay fenced
//   REPLACE   sets the new owners of the slots (takeover-plan.ts); the fenced slots are served here again, or released
//
// The new shard starts only after all survivors have applied both. A shard that receives a BAR for itself stops serving.
// docs/internals/safety.md has the argument.

import type { OutgoingMigration } from "./migration.ts";
import { finalSuccessorOf, type LostShard, type ShardGossip, unknownNode } from "./remote-shard.ts";
import type { Shard } from "./shard.ts";
import { noShardedCluster } from "./sharded-cluster.ts";
import type { ShardId } from "./slot-table.ts";
import { hasSlot, rangesIn, slotCount, slotsOf } from "./slots.ts";

/** Whether `declareLost` would change anything. */
export function isNewLoss({ lost }: Shard, id: ShardId, successor: ShardId): boolean {
  const known = lost.get(id);
  return known === undefined || (known.successor === "" && successor !== "");
}

/** Records another shard as lost, and ends its migrations to this shard and the unfenced ones from this shard. */
export function declareLost(shard: Shard, id: ShardId, lost: LostShard): void {
  if (!isNewLoss(shard, id, lost.successor)) return;
  shard.lost.set(id, lost);
  shard.remoteShards.delete(id);
  for (const incoming of [...shard.incomingMigrations.values()]) {
    if (incoming.source !== id) continue;
    shard.refuse(incoming);
    // If the lost shard is alive and learned of the refusal, it would serve the slots again.
    shard.forget(incoming.id);
  }
  for (const outgoing of shard.outgoingMigrations.values())
    if (outgoing.target === id && outgoing.stage === "copying") shard.cancel(outgoing.id);
  shard.revision++;
  shard.outgoingRevision++;
}

/**
 * Replaces the lost shard `id` by `successor`; `owners` are all shards with their new slots. False if `id` is not declared lost or
 * has another successor, or if the successor is itself declared lost.
 */
export function replace(
  shard: Shard,
  id: ShardId,
  successor: ShardGossip,
  owners: readonly ShardGossip[],
): boolean {
  const lost = shard.lost.get(id);
  if (lost === undefined || shard.lost.has(successor.id)) return false;
  if (lost.successor !== "" && lost.successor !== successor.id) return false;
  shard.lost.set(id, { ...lost, successor: successor.id });
  for (const outgoing of [...shard.outgoingMigrations.values()])
    if (outgoing.stage === "fenced" && finalSuccessorOf(shard.lost, outgoing.target) === successor.id)
      decideFence(shard, outgoing, [successor, ...owners]);
  shard.meet(successor);
  shard.revision++;
  return true;
}

/** The lost target cannot say whether it accepted, so the plan decides for each slot. */
function decideFence(shard: Shard, outgoing: OutgoingMigration, owners: readonly ShardGossip[]): void {
  for (const { id, slots } of owners)
    for (const run of slots)
      for (const slot of slotsOf([run]))
        if (hasSlot(outgoing.slots, slot)) shard.table.set(slot, id, run.epoch);
  drop(shard, outgoing);
  const given = [...slotsOf(outgoing.slots)].filter((slot) => !shard.table.isOwn(slot));
  if (given.length === 0) return;
  // Their keys are freed as after any migration.
  shard.past.pop();
  shard.addOutgoing({ ...outgoing, slots: rangesIn(given), stage: "released" });
}

/** Whether another shard owns a slot that this one serves, with a higher epoch: a takeover has happened that knew nothing of this shard. */
export function isOverruled(shard: Shard, { id, slots }: ShardGossip): boolean {
  if (id === shard.id || shard.lost.has(id)) return false;
  for (const run of slots)
    for (let slot = run.first; slot <= run.last; slot++)
      if (shard.standingOf(slot) === "served" && run.epoch > shard.table.epochOf(slot)) return true;
  return false;
}

/** Records that this shard has been replaced: it loses all slots, forgets all other shards, and gets no new slots. Its keys stay. */
export function markReplaced(shard: Shard): void {
  for (const outgoing of [...shard.outgoingMigrations.values()]) drop(shard, outgoing);
  shard.incomingMigrations.clear();
  shard.remoteShards.clear();
  shard.lost.clear();
  shard.lost.set(shard.id, { successor: "", nodes: [unknownNode] });
  shard.table.setRun({ first: 0, last: slotCount - 1, owner: "", epoch: 1, settledEpoch: 0 });
  shard.shardedClusterId = noShardedCluster;
  shard.revision++;
}

/** Whether `markReplaced` was applied to this shard. */
export function isReplaced({ id, lost }: Shard): boolean {
  return lost.has(id);
}

function drop(shard: Shard, outgoing: OutgoingMigration): void {
  outgoing.stage = "cancelled";
  shard.end(outgoing.id);
}
