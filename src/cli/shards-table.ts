// A cluster of several shards on one screen: a line for each shard, and one for slots on their way.

import { shardSummaries, type ShardSummary } from "../health/summaries.ts";
import type { NodeView } from "../health/node-view.ts";
import { bytesText } from "../health/phrases.ts";
import type { MigrationView, WholeView } from "../health/shards-poller.ts";
import { countOfSlots, parseSlots } from "../sharding/state/slots.ts";
import { cellOf, printable, tableOf } from "./terminal.ts";

/** The lines; shards are numbered in the order of the view. */
export function shardLines({ shards, moves }: Pick<WholeView, "shards" | "moves">): readonly string[] {
  const rows = shardSummaries(shards).map((shard) => [
    String(shard.number),
    shard.slots || "none",
    cellOf(shard.keys),
    cellOf(shard.memoryBytes, bytesText),
    shard.leader ?? leaderlessText(shard),
    shard.others.map(otherText).join(", "),
  ]);
  const numberOf = (id: string): string => String(shards.findIndex((shard) => shard.id === id) + 1);
  return [
    ...tableOf([["SHARD", "SLOTS", "KEYS", "MEMORY", "LEADER", "OTHERS"], ...rows]),
    ...moves.map((migration) => migrationText(migration, numberOf)),
  ].map(printable);
}

function leaderlessText({ answering, hasMajority, others }: ShardSummary): string {
  return hasMajority ? "NONE YET" : `NO MAJORITY (${answering} of ${others.length})`;
}

function otherText({ address, lag, problem, role }: NodeView): string {
  if (problem !== null) return `${address} (${problem})`;
  if (role !== "follower") return `${address} (${role})`;
  return lag === null || lag === 0 ? address : `${address} (lag ${lag})`;
}

function migrationText(
  { from, to, slots, partsDone, parts }: MigrationView,
  numberOf: (id: string) => string,
): string {
  const count = countOfSlots(parseSlots(slots) ?? []);
  const progress = parts === 1 ? "" : `, ${partsDone} of ${parts} parts done`;
  return `${count} ${count === 1 ? "slot is migrating" : "slots are migrating"} from shard ${numberOf(from)} to shard ${numberOf(to)}${progress}: ${slots}`;
}
