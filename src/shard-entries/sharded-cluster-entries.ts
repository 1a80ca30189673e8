// The entries that give unassigned slots an owner, and merge clusters that own different slots
// (shard-state/sharded-cluster.ts).
//
//   RAFT.UNION claim id slots cluster          this shard takes unassigned slots; any but the bootstrap shard needs a `grant` first
//   RAFT.UNION grant id slots gossip           the bootstrap shard assigns them to another shard, and records its gossip
//   RAFT.UNION pledge id cluster               this cluster joins another sharded cluster, if that grants its slots; answers the slots
//   RAFT.UNION enter id cluster slots gossip   exactly these slots were granted
//   RAFT.UNION withdraw id                     the grant was refused permanently
//   RAFT.UNION leave id                        this shard, which owns no slots, leaves its sharded cluster; its nodes start over
//   RAFT.UNION part id shard                   another shard has left
//
// `id` is the id of the cluster whose log holds the entry.

import { vacantSlotsLevel } from "../base/version.ts";
import { errors } from "../resp/errors.ts";
import type { Reply } from "../resp/reply.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { Shard } from "../shard-state/shard.ts";
import { formatSlots, parseSlots, rangesOf } from "../shard-state/slots.ts";
import {
  claim,
  enter,
  forget,
  grant,
  isBootstrapShard,
  isPledged,
  leave,
  mayLeave,
  pledge,
  withdraw,
} from "../shard-state/sharded-cluster.ts";
import { type Command, dataCommand } from "../engine/command.ts";
import { shardEntryFacts } from "./facts.ts";
import { gossipOf } from "./shard-entries.ts";

export type ShardedClusterWord = "claim" | "grant" | "pledge" | "enter" | "withdraw" | "leave" | "part";

/** Applies an entry and replies; `rest` follows the cluster's id. False if the entry is malformed. */
type ShardedClusterEntry = (shard: Shard, rest: readonly string[], reply: Reply) => boolean;

const entries: Readonly<Record<ShardedClusterWord, ShardedClusterEntry>> = {
  claim(shard, [text = "", shardedClusterId], reply) {
    const slots = parseSlots(text);
    if (slots === null) return false;
    const busy = shard.shardedClusterId === shardedClusterId ? claim(shard, slots) : null;
    // A grant from another sharded cluster is not valid here.
    if (shard.shardedClusterId !== shardedClusterId) reply.error(shardErrors.otherShardedCluster);
    else if (busy === null) reply.ok();
    else reply.error(shardErrors.slotBusy(busy));
    return true;
  },
  grant(shard, [text = "", ...rest], reply) {
    const slots = parseSlots(text);
    const gossip = gossipOf(rest);
    if (slots === null || gossip === null) return false;
    if (!isBootstrapShard(shard)) {
      reply.error(isPledged(shard) ? shardErrors.shardedClusterForming : shardErrors.notTheBootstrapShard);
      return true;
    }
    const busy = grant(shard, gossip.id, slots);
    if (busy !== null) reply.error(shardErrors.slotBusy(busy));
    else {
      shard.hear({ ...gossip, slots: [] });
      reply.ok();
    }
    return true;
  },
  pledge(shard, [shardedClusterId = ""], reply) {
    if (shardedClusterId === "") return false;
    if (pledge(shard, shardedClusterId)) reply.bulk(ownSlots(shard));
    // The shard was alone when the caller checked, so the caller checks again and retries.
    else reply.error(shardErrors.shardedClusterForming);
    return true;
  },
  enter(shard, [shardedClusterId, slots, ...rest], reply) {
    const gossip = gossipOf(rest);
    if (gossip === null) return false;
    // A grant for an earlier pledge does not cover slots that the shard has taken since.
    if (shard.shardedClusterId === shardedClusterId && ownSlots(shard) === slots) {
      enter(shard, gossip);
      reply.ok();
    } else reply.error(shardErrors.otherShard);
    return true;
  },
  withdraw(shard, _rest, reply) {
    withdraw(shard);
    reply.ok();
    return true;
  },
  leave(shard, _rest, reply) {
    if (!mayLeave(shard)) reply.error(shardErrors.shardNeeded);
    else {
      leave(shard);
      reply.ok();
    }
    return true;
  },
  part(shard, [departed = ""], reply) {
    if (departed === "" || departed === shard.id) return false;
    if (forget(shard, departed)) reply.ok();
    else reply.error(shardErrors.shardHasSlots);
    return true;
  },
};

function ownSlots({ id, table }: Shard): string {
  return formatSlots(rangesOf((slot) => table.ownerOf(slot) === id));
}

export const shardedClusterCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.union",
  summary: "Internal: assigns unowned slots, or merges clusters that own different slots.",
  complexity: "O(N) with N slots",
  level: vacantSlotsLevel,
  run({ keyspace, reply }, [, word = "", id = "", ...rest]) {
    if (!isShardedClusterWord(word)) return reply.error(errors.syntax);
    if (keyspace.following !== null) return reply.error(errors.following);
    const shard = keyspace.shard ?? Shard.first(id);
    const { shardedClusterId } = shard;
    if (!entries[word](shard, rest, reply)) return reply.error(errors.syntax);
    if (shard.shardedClusterId !== shardedClusterId) keyspace.editions = null;
    // An unsharded cluster stays unsharded unless it has pledged.
    if (isPledged(shard)) keyspace.shard = shard;
  },
});

export function isShardedClusterWord(word: string): word is ShardedClusterWord {
  return Object.hasOwn(entries, word);
}

export const shardedClusterEntryCommands: readonly Command[] = [shardedClusterCommand];
