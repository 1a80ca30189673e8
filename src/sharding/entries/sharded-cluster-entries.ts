// The entries by which slots that are nobody's get an owner, and clusters that own different slots become one (sharding/state/sharded-cluster.ts).
//
//   RAFT.UNION claim id slots cluster            this shard takes slots that are nobody's; one that has not founded the sharded cluster does after `grant`
//   RAFT.UNION grant id slots gossip             the founder gives them to another shard, and hears from it
//   RAFT.UNION pledge id cluster                 this cluster belongs to another sharded cluster, if that has its slots for it; answers which they are
//   RAFT.UNION enter id cluster slots gossip     it has, for exactly these slots
//   RAFT.UNION withdraw id                       it has not, and never will
//   RAFT.UNION leave id                          this shard, which owns nothing, belongs to no sharded cluster any more: its nodes begin anew
//   RAFT.UNION part id shard                     another one has left
//
// `id` is that of the cluster in whose log this is.

import { vacantSlotsLevel } from "../../base/version.ts";
import { errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { Shard } from "../state/shard.ts";
import { formatSlots, parseSlots, rangesOf } from "../state/slots.ts";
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
} from "../state/sharded-cluster.ts";
import type { Command, DataCommand } from "../../engine/command.ts";
import { shardEntryFacts } from "./facts.ts";
import { gossipOf } from "./shard-entries.ts";

export type ShardedClusterWord = "claim" | "grant" | "pledge" | "enter" | "withdraw" | "leave" | "part";

/** Answers an entry, given what follows the cluster's id; false when it is none. */
type ShardedClusterEntry = (shard: Shard, rest: readonly string[], reply: Reply) => boolean;

const entries: Readonly<Record<ShardedClusterWord, ShardedClusterEntry>> = {
  claim(shard, [text = "", shardedClusterId], reply) {
    const slots = parseSlots(text);
    if (slots === null) return false;
    const busy = shard.shardedClusterId === shardedClusterId ? claim(shard, slots) : null;
    // What another founder has granted says nothing here.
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
      reply.error(isPledged(shard) ? shardErrors.shardedClusterForming : shardErrors.notTheFounder);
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
    // It was by itself a moment ago, or would not have been asked: whoever asks looks again.
    else reply.error(shardErrors.shardedClusterForming);
    return true;
  },
  enter(shard, [shardedClusterId, slots, ...rest], reply) {
    const gossip = gossipOf(rest);
    if (gossip === null) return false;
    // What was granted to an earlier pledge says nothing of slots that have come since.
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

export const shardedClusterCommand: DataCommand = {
  ...shardEntryFacts,
  name: "raft.union",
  summary: "Internal: assigns unowned slots, or merges clusters that own different slots.",
  complexity: "O(N) where N is the number of slots.",
  level: vacantSlotsLevel,
  run({ keyspace, reply }, [, word = "", id = "", ...rest]) {
    if (!isShardedClusterWord(word)) return reply.error(errors.syntax);
    if (keyspace.following !== null) return reply.error(errors.following);
    const shard = keyspace.shard ?? Shard.first(id);
    const { shardedClusterId } = shard;
    if (!entries[word](shard, rest, reply)) return reply.error(errors.syntax);
    if (shard.shardedClusterId !== shardedClusterId) keyspace.editions = null;
    // A cluster by itself remains one when this has changed nothing.
    if (isPledged(shard)) keyspace.shard = shard;
  },
};

export function isShardedClusterWord(word: string): word is ShardedClusterWord {
  return Object.hasOwn(entries, word);
}

export const shardedClusterEntryCommands: readonly Command[] = [shardedClusterCommand];
