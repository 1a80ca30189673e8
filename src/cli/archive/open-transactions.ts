// The cross-shard transactions that are open at a cut (cut.ts). A prepared part is run if its home has the commit, and else dropped.

import { finishArgs } from "../../shard-entries/cross-shard/messages.ts";
import { nobody } from "../../engine/call.ts";
import { Execution } from "../../engine/execution.ts";
import { assert } from "../../base/assert.ts";
import { StateLoader } from "../../state-machine/state-loader.ts";
import { levelOf } from "../../raft/types.ts";
import { noReply } from "../../resp/no-reply.ts";
import { finalSuccessorOf } from "../../shard-state/remote-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import { type ReplayContext, writeFile } from "./replay.ts";
import type { ShardCut, ShardCuts } from "./shard-cuts.ts";

/** Encoded endings, by transaction. */
type Endings = ReadonlyMap<string, readonly string[]>;

/** A committed transaction, and a shard whose part of it is not in the cut. */
export interface LostPart {
  readonly id: string;
  readonly shardId: ShardId;
}

/** Rewrites the files of those shards that lack their part of a committed transaction. */
export function finishCommitted(context: ReplayContext, cuts: readonly ShardCut[]): void {
  for (const [at, { shard, file }] of cuts.entries()) {
    const endings = new Map<string, readonly string[]>();
    for (const id of shard.transactions.prepared.keys()) {
      const ending = endingFor(shard, id, cuts);
      if (ending !== undefined) endings.set(id, ending);
    }
    if (endings.size > 0) runParts(context, file, at, endings);
  }
}

/** Those that the replayed entries or the states show, each once. */
export function lostParts(cuts: ShardCuts): readonly LostPart[] {
  const { all } = cuts;
  const found = new Map<string, LostPart>();
  const add = (id: string, shardId: ShardId): void => void found.set(`${id} ${shardId}`, { id, shardId });
  for (const { shard, missing } of all) {
    for (const { kind, id, shardId } of missing) if (kind !== "fence") add(id, shardId);
    for (const [id, decision] of shard.transactions.decisions)
      for (const shardId of decision.keys())
        if (cuts.lacks({ kind: "prepare", id, shardId, latestMs: Infinity })) add(id, shardId);
    for (const id of shard.transactions.prepared.keys()) {
      const isCommitted = all.some((other) => other.shard.transactions.ended.get(id) === true);
      if (isCommitted && endingFor(shard, id, all) === undefined) add(id, shard.id);
    }
  }
  return [...found.values()];
}

function endingFor(shard: Shard, id: string, cuts: readonly ShardCut[]): readonly string[] | undefined {
  const decision = cuts.flatMap((cut) => [
    ...(cut.shard.transactions.decisions.get(id) ?? cut.forgotten.get(id) ?? []),
  ]);
  return decision.find(([participant]) => finalSuccessorOf(shard.lost, participant) === shard.id)?.[1];
}

function runParts(context: ReplayContext, file: string, at: number, endings: Endings): void {
  const { commands, readOnlyDisk } = context;
  const loader = new StateLoader(new SnapshotReader(readOnlyDisk, file));
  while (loader.step());
  const { keyspace, head } = loader.result;
  keyspace.level = levelOf(head.membership.membership);
  const execution = new Execution(keyspace, commands);
  execution.beginEntry(head.point.index + 1, keyspace.clockMs, keyspace.waiters.term);
  for (const [id, ending] of endings) {
    const args = finishArgs(0, id, ending);
    const found = commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    execution.run({ command: found.command, args, dbIndex: 0, caller: nobody }, noReply);
  }
  writeFile(context, { keyspace, point: head.point, membership: head.membership }, at);
  context.discarded();
}
