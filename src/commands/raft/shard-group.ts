// RedisRaft's RAFT.SHARDGROUP. GET returns the slots that this shard owns, and LINK merges two clusters. RedisRaft's ADD and REPLACE,
// which assign slots from outside, are not supported: the logs of the shards decide who owns a slot.

import { errorFor } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { meetUntilDone } from "../cluster/meeting.ts";
import { membersOf } from "../cluster/members.ts";
import { outcomeLater } from "../outcome-later.ts";
import { rangesOf, slotCount, type SlotRange } from "../../shard-state/slots.ts";
import { isWord, parseAddress } from "./arguments.ts";
import { raftFacts } from "./facts.ts";
import { nameIn } from "../../shard-state/views/node-view.ts";

/** RedisRaft's codes for the state of a slot range. */
const stable = 1;
const importing = 2;
const migrating = 3;

const shardGroup = localCommand({
  ...raftFacts,
  name: "raft.shardgroup",
  summary: "Returns this shard's slots and nodes, or links this shard with another cluster.",
  syntax: "operation=<GET | LINK address>",
  run(context, args) {
    const { reply } = context;
    const word = args[1] as string;
    if (isWord(word, "get")) {
      if (args.length === 2) describe(context);
      else reply.error(errorFor.wrongArity("raft.shardgroup"));
    } else if (isWord(word, "link")) {
      if (args.length === 3) link(context, args[2] as string);
      else reply.error(errorFor.wrongArity("raft.shardgroup"));
    } else if (isWord(word, "add") || isWord(word, "replace")) reply.error(shardErrors.slotsFromOutside);
    else reply.error(shardErrors.shardGroupSupports);
  },
});

function describe(context: LocalContext): void {
  const { cluster, reply } = context;
  const members = membersOf(context);
  if (members.length === 0) return;
  const shard = cluster.keyspace?.shard ?? null;
  const id = shard?.id ?? cluster.clusterId;
  const ranges: (SlotRange & { readonly type: number })[] = [];
  if (shard === null) ranges.push({ first: 0, last: slotCount - 1, type: stable });
  else {
    const isOwn = (slot: number): boolean => shard.table.isOwn(slot);
    const isLeaving = (slot: number): boolean => isOwn(slot) && shard.outgoingMigrationOf(slot) !== undefined;
    for (const range of rangesOf((slot) => isOwn(slot) && !isLeaving(slot)))
      ranges.push({ ...range, type: stable });
    for (const range of rangesOf(isLeaving)) ranges.push({ ...range, type: migrating });
    for (const { slots, stage } of shard.incomingMigrations.values())
      if (stage === "staging") for (const range of slots) ranges.push({ ...range, type: importing });
  }
  reply.array(3);
  reply.bulk(id);
  reply.array(ranges.length);
  for (const { first, last, type } of ranges) {
    reply.array(3);
    for (const number of [first, last, type]) reply.integer(number);
  }
  reply.array(members.length);
  for (const member of members) {
    reply.array(2);
    reply.bulk(nameIn(id, member.id));
    reply.bulk(`${member.host}:${member.port}`);
  }
}

function link(context: LocalContext, text: string): void {
  const { reply, client, cluster } = context;
  const address = parseAddress(text);
  if (address === null) return reply.error(shardErrors.linkAddressInvalid);
  const error = cluster.stateError();
  if (error !== null) return reply.error(error);
  meetUntilDone(context, address, outcomeLater(client));
}

export const shardGroupCommands: readonly LocalCommand[] = [shardGroup];
