// CLUSTER PINDB, UNPINDB and PINNEDDBS. With several shards a change is a cross-shard transaction that locks every shard that owns slots:
// each answers RAFT.PINCHECK under its lock, and if none objects, each runs the command itself as its part.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { crossShardLevel } from "../../base/version.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errors } from "../../resp/errors.ts";
import { isPinned, pinnedSlot, toggled } from "../../shard-state/pins.ts";
import {
  type DataCommand,
  dataCommand,
  type Declaration,
  type LocalCommand,
  localCommand,
} from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { type Conditional, unlessOneObjects } from "../../engine/slots/conditions.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import type { Layout } from "../../engine/slots/splits.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { databasesAt } from "../database-index.ts";
import { clusterFacts } from "./members.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";

const changeFacts = {
  since: "0.12.0",
  group: "cluster",
  complexity: "O(N) with N blocked clients",
  flags: ["write", "admin", "noscript", "no_multi"],
  level: crossShardLevel,
  usesAllKeys: "shard",
  syntax: "index:int",
} as const satisfies Partial<Declaration<DataCommand>>;

const pin = dataCommand({
  ...changeFacts,
  name: "cluster|pindb",
  databases: (args) => databasesAt(args, 2),
  effects: "none",
  summary: "Puts all keys of a database into one slot, and so on one shard.",
  changesAllShards: true,
  conditional: checkedOnAllShards,
  run: (context, args) => change(context, args[2]!, true),
});

const unpin = dataCommand({
  ...changeFacts,
  name: "cluster|unpindb",
  databases: (args) => databasesAt(args, 2),
  effects: "none",
  summary: "Lets the keys of a pinned database spread over all slots again.",
  changesAllShards: true,
  conditional: checkedOnAllShards,
  run: (context, args) => change(context, args[2]!, false),
});

const list = localCommand({
  ...clusterFacts,
  name: "cluster|pinneddbs",
  since: "0.12.0",
  summary: "Returns the number and the slot of each pinned database.",
  readsReplicated: () => true,
  run({ cluster: { isLoading, keyspace }, reply }) {
    if (isLoading) return reply.error(errors.loading);
    const pinned = keyspace?.databases.filter((database) => database.bySlot().pinnedSlot !== null) ?? [];
    reply.array(pinned.length);
    for (const { index } of pinned) {
      reply.array(2);
      reply.integer(index);
      reply.integer(pinnedSlot(index));
    }
  },
});

export const pinningCommands: readonly (DataCommand | LocalCommand)[] = [pin, unpin, list];

/** `RAFT.PINCHECK pindb|unpindb index` */
export const pinCheckCommand = dataCommand({
  ...changeFacts,
  name: "raft.pincheck",
  summary: "Internal: tells whether this shard lets a database be pinned or unpinned.",
  group: "raft",
  complexity: "O(N) with N slots",
  flags: ["noscript", "no_multi"],
  internal: true,
  syntax: "word index:int",
  run({ keyspace, reply }, [, word, indexText = ""]) {
    const dbIndex = pinnableIndex(indexText);
    const refusal = typeof dbIndex === "string" ? dbIndex : refusalOf(keyspace, dbIndex, word === pin.name);
    if (refusal === null) reply.ok();
    else reply.error(refusal);
  },
});

function checkedOnAllShards({ command, args }: FoundCall, layout: Layout): Conditional {
  return unlessOneObjects(
    { dbIndex: 0, args },
    [pinCheckCommand.name, command.name, ...args.slice(2)],
    layout,
  );
}

function change(context: DataContext, indexText: string, isWanted: boolean): void {
  const { keyspace, reply } = context;
  const dbIndex = pinnableIndex(indexText);
  if (typeof dbIndex === "string") return reply.error(dbIndex);
  // Neither MULTI nor a script can call it, so within another command it is a committed part.
  const isPart = !context.mayWait;
  if (!isPart && !isOnlyShard(keyspace.shard)) return reply.error(crossShardErrors.pinsWhileShardsChange);
  if (isPinned(keyspace.pins, dbIndex) !== isWanted) keyspace.pins = toggled(keyspace.pins, dbIndex);
  // Blocked commands are routed again, even if gossip delivered the change before this part ran.
  for (const waiter of isPart ? keyspace.waiters.all() : [])
    if (waiter.dbIndex === dbIndex) context.end(waiter.id, null);
  reply.ok();
}

/** The number of the database, or the error reply. */
function pinnableIndex(text: string): number | string {
  const dbIndex = parseSafeInteger(text);
  if (dbIndex === null) return errors.notAnInteger;
  if (dbIndex < 0 || dbIndex >= databaseCount) return errors.databaseOutOfRange;
  return dbIndex === 0 ? crossShardErrors.pinOfDatabaseZero : dbIndex;
}

function refusalOf(keyspace: Keyspace, dbIndex: number, isWanted: boolean): string | null {
  const { pins, shard } = keyspace;
  if (shard === null || isPinned(pins, dbIndex) === isWanted || isOnlyShard(keyspace.shard)) return null;
  return (
    refusalBySlots(shard) ??
    (keyspace.db(dbIndex).size > 0 ? crossShardErrors.pinOfUsedDatabase(dbIndex) : null)
  );
}

/** Why no pin can change now, for one of several shards; null if one can. */
export function refusalBySlots(shard: Shard): string | null {
  // A cluster that owns the other slots could be merged with this one, and bring keys of the pin.
  if (shard.table.runs().some(({ owner }) => owner === "")) return crossShardErrors.pinsWithUnownedSlots;
  // A migration has chosen its keys by the slots that they had when it began.
  return shard.outgoingMigrations.size > 0 ? crossShardErrors.pinsWhileShardsChange : null;
}
