// A gateway's copy of the replicated state: a keyspace without keys. It has the slots, pins, levels and indexes that the leaders have told,
// so the router and the coordinator work on it as on a follower of the home shard.

import { databaseCount } from "../keyspace/database-count.ts";
import { indexKinds } from "../keyspace/definitions.ts";
import { Keyspace } from "../keyspace/keyspace.ts";
import { formatPins } from "../shard-state/pins.ts";
import { levelSettingOf } from "../shard-state/remote-levels.ts";
import { Shard } from "../shard-state/shard.ts";
import type { ShardId, SlotTable } from "../shard-state/slot-table.ts";
import { slotCount } from "../shard-state/slots.ts";
import { witnessSettingOf } from "../shard-state/witnesses.ts";
import type { ShardState } from "./protocol.ts";
import type { ShardWatch } from "./shard-watch.ts";

/** One for each gateway. */
export class ClusterMap {
  readonly keyspace = new Keyspace(databaseCount);
  #flushCount = 0;

  /** Builds the copy from the newest state of each shard. O(slots × shards). */
  follow(home: ShardWatch, watches: readonly ShardWatch[]): void {
    const { keyspace } = this;
    const { state } = home;
    if (state === null) return;
    keyspace.level = state.level;
    keyspace.limits = state.limits;
    const pins = watches.reduce(
      (newest, { state: each }) => (each && each.pins.epoch > newest.epoch ? each.pins : newest),
      state.pins,
    );
    if (formatPins(pins) !== formatPins(keyspace.pins)) keyspace.pins = pins;
    this.#followDefinitions(state);
    const others = watches.filter((watch) => watch !== home);
    if (state.sharding === null && others.length === 0) keyspace.shard = null;
    else {
      if (keyspace.shard?.id !== home.id) keyspace.shard = new Shard(home.id, home.id);
      this.#followOthers(keyspace.shard, others, state);
      followSlots(keyspace.shard.table, watches);
    }
  }

  #followDefinitions({ flushCount, indexes }: ShardState): void {
    const { definitions } = this.keyspace;
    if (flushCount !== this.#flushCount) definitions.clear("script");
    this.#flushCount = flushCount;
    for (const kind of indexKinds)
      for (const [name] of [...definitions.entries(kind)]) definitions.delete(kind, name);
    for (const [kind, name, text] of indexes) definitions.set(kind, name, text);
  }

  #followOthers(shard: Shard, others: readonly ShardWatch[], home: ShardState): void {
    const before = [...shard.remoteShards.keys()].join();
    shard.remoteShards.clear();
    this.keyspace.settings.clear();
    for (const { id, nodes, state } of others) {
      shard.remoteShards.set(id, { asOf: 0, nodes });
      const level = state?.level ?? home.sharding?.others.find((other) => other.id === id)?.level ?? 0;
      this.keyspace.settings.set(levelSettingOf(id), String(level));
      this.keyspace.settings.set(witnessSettingOf(id), String(state?.witnessCount ?? 0));
    }
    if ([...shard.remoteShards.keys()].join() !== before) shard.revision++;
  }
}

/** The owner with the highest epoch wins, as in gossip; at equal epochs, what a shard says of itself. */
function followSlots(table: SlotTable, watches: readonly ShardWatch[]): void {
  const byId = new Map(watches.map((watch) => [watch.id, watch]));
  const owners = new Array<ShardId>(slotCount).fill("");
  const ranks = new Float64Array(slotCount).fill(-1);
  for (const { id, state } of watches) {
    for (const { epoch, first, last, owner } of state?.sharding?.slots ?? []) {
      const rank = 2 * epoch + Number(owner === id);
      for (let slot = first; slot <= last && byId.has(owner); slot++) {
        if (rank <= ranks[slot]!) continue;
        ranks[slot] = rank;
        owners[slot] = owner;
      }
    }
  }
  // A shard may give slots up without a new owner.
  for (const { id, state } of watches)
    for (const { epoch, first, last, owner } of state?.sharding?.slots ?? [])
      for (let slot = first; slot <= last && owner === ""; slot++)
        if (owners[slot] === id && ranks[slot]! <= 2 * epoch) owners[slot] = "";
  for (let slot = 0; slot < slotCount; slot++)
    if (table.ownerOf(slot) !== owners[slot]) table.set(slot, owners[slot]!, 0);
}
