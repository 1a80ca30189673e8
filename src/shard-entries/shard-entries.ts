// The entries that make a cluster a shard, and that record the gossip of other shards.
//
//   RAFT.SHARD found id [gossip]          this cluster is the first shard of a sharded cluster, and owns all slots
//   RAFT.SHARD join id cluster [gossip]   this cluster is a further shard, and owns no slots; it must have no keys
//   RAFT.SHARD hear gossip                another shard's id, log index, nodes, and slots with epochs as `0-99:3,105:7`

import { assert } from "../base/assert.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { errors } from "../resp/errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { noPins, slotOfKey } from "../shard-state/pins.ts";
import { formatNodes, parseNodes, type ShardGossip } from "../shard-state/remote-shard.ts";
import { Shard } from "../shard-state/shard.ts";
import { formatSlots, parseSlots } from "../shard-state/slots.ts";
import { isPledged, mayLeave, noShardedCluster } from "../shard-state/sharded-cluster.ts";
import { isOverruled, markReplaced } from "../shard-state/takeover.ts";
import { type Command, dataCommand } from "../engine/command.ts";
import type { DataContext } from "../engine/context.ts";
import { shardEntryFacts } from "./facts.ts";

export const shardCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.shard",
  summary: "Internal: makes this cluster a shard, or records another shard.",
  complexity: "O(N) with N slots",
  run(context, args) {
    const { keyspace, reply } = context;
    const [, word = "", id = "", shardedClusterId = ""] = args;
    const told = args.slice({ found: 3, join: 4, hear: 2 }[word] ?? args.length);
    const gossip = told.length === 0 ? null : gossipOf(told);
    if (gossip === null && (told.length > 0 || word === "hear")) return reply.error(errors.syntax);
    const isGossip = word === "hear" && keyspace.shard !== null;
    if (keyspace.following !== null && !isGossip) return reply.error(errors.following);
    if (word === "found") keyspace.shard ??= Shard.first(id);
    else if (word === "join") {
      if (!mayJoin(keyspace, shardedClusterId)) return reply.error(shardErrors.shardNotEmpty);
      if (keyspace.shard?.shardedClusterId !== shardedClusterId) {
        keyspace.shard = new Shard(id, shardedClusterId);
        keyspace.pins = noPins;
      }
    } else if (word !== "hear") return reply.error(errors.syntax);
    if (keyspace.shard === null) return reply.error(shardErrors.notOneOfSeveral);
    const mayBeReplaced = isGossip && keyspace.rules.takesOverShards && !isPledged(keyspace.shard);
    if (gossip !== null && mayBeReplaced && isOverruled(keyspace.shard, gossip))
      stopReplacedShard(context, keyspace.shard);
    else if (gossip !== null) keyspace.shard.hear(gossip);
    reply.ok();
  },
});

/** Applies `markReplaced`. Blocked commands are retried, and then refused. */
export function stopReplacedShard(context: DataContext, shard: Shard): void {
  markReplaced(shard);
  assert(!shard.table.ownsSlots(shard.id), "a replaced shard to own no slot");
  context.keyspace.replicationStream = null;
  for (const waiter of context.keyspace.waiters.all()) context.end(waiter.id, null);
}

/** Whether the cluster is a shard of that sharded cluster, or can become one: for that it must have no keys, and be free to leave. */
export function mayJoin({ shard, databases }: Keyspace, shardedClusterId: string): boolean {
  if (shard?.shardedClusterId === shardedClusterId) return true;
  const isFree = shard === null || (mayLeave(shard) && shard.shardedClusterId !== noShardedCluster);
  return isFree && databases.every(({ size }) => size === 0);
}

/** Turns a copy of one shard's data into the data of an unsharded cluster. The shard itself continues to run. */
export function leaveOthers(keyspace: Keyspace): void {
  const { shard } = keyspace;
  if (shard === null) return;
  keepSlots(keyspace, shard);
  keyspace.shard = null;
}

/** Turns the data into the data of `shard`, and removes the keys outside its slots. */
export function keepSlots(keyspace: Keyspace, shard: Shard): void {
  const editions = keyspace.shard === shard ? keyspace.editions : null;
  keyspace.shard = null;
  for (const staging of keyspace.stagings.values())
    for (const database of keyspace.databases) staging.removeSome(database, Infinity);
  for (const id of [...keyspace.stagings.keys()]) keyspace.endStaging(id);
  for (const database of keyspace.databases) {
    const foreign: string[] = [];
    for (const { key } of database.listing.storedEntries())
      if (!shard.table.isOwn(slotOfKey(keyspace.pins, database.index, key))) foreign.push(key);
    for (const key of foreign) database.remove(key);
  }
  keyspace.shard = shard;
  keyspace.editions = editions;
}

/** Encodes a shard's gossip as arguments. */
export function gossipArgs({ id, asOf, nodes, slots }: ShardGossip): readonly string[] {
  const runs = slots.map((run) => `${formatSlots([run])}:${run.epoch}`);
  return [id, String(asOf), formatNodes(nodes), runs.join()];
}

/** The gossip that `gossipArgs` has encoded in these arguments; null if they are malformed. */
export function gossipOf([
  id = "",
  asOfText = "",
  nodesText = "",
  runs = "",
]: readonly string[]): ShardGossip | null {
  const nodes = parseNodes(nodesText);
  const asOf = parseSafeInteger(asOfText);
  if (id === "" || nodes === null || asOf === null) return null;
  const slots = [];
  for (const run of runs === "" ? [] : runs.split(",")) {
    const [range = "", epochText = ""] = run.split(":");
    const [slot] = parseSlots(range) ?? [];
    const epoch = parseSafeInteger(epochText);
    if (slot === undefined || epoch === null) return null;
    slots.push({ ...slot, epoch });
  }
  return { id, asOf, nodes, slots };
}

export const shardEntryCommands: readonly Command[] = [shardCommand];
