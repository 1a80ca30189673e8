// The cross-shard transactions that are open at a cut (cut.ts). No entry is stamped earlier than one that caused it, so at one time a
// commit implies all its PREPAREs, and a FORGET all its FINISHes. A prepared part is therefore run if its home has the commit, and else
// dropped. That fails only where the history of a shard ends before the cut.

import { finishArgs } from "../../commands/cross-shard/messages.ts";
import { Execution, nobody } from "../../commands/execution.ts";
import { assert } from "../../base/assert.ts";
import { StateLoader } from "../../node/replica/state-loader.ts";
import { noReply } from "../../resp/no-reply.ts";
import { heirOf } from "../../shard-state/lost-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import { shardOfFile } from "../backup/shard-of-file.ts";
import { writeFile } from "./cut.ts";
import type { ReplayContext } from "./replay.ts";

/** Encoded endings, by transaction. */
type Endings = ReadonlyMap<string, readonly string[]>;

/** Rewrites those of `files`, the first of the scratch folder and one for each shard, that lack their part of a committed transaction. */
export function finishCommitted(context: ReplayContext, files: readonly string[]): void {
  const shards = files.map(shardOfFile);
  for (const [at, shard] of shards.entries()) {
    const endings = new Map<string, readonly string[]>();
    for (const id of shard.transactions.prepared.keys()) {
      const ending = endingFor(shard, id, shards);
      if (ending !== undefined) endings.set(id, ending);
      else if (shards.some(({ transactions }) => transactions.ended.get(id) === true))
        context.warn(
          `cross-shard transaction ${id} is restored without its part on shard ${shard.id}, because the shards' histories end at different times; choose an earlier time with --at`,
        );
    }
    if (endings.size > 0) runParts(context, files, at, endings);
  }
}

function endingFor(shard: Shard, id: string, shards: readonly Shard[]): readonly string[] | undefined {
  const decision = shards.flatMap(({ transactions }) => [...(transactions.decisions.get(id) ?? [])]);
  return decision.find(([participant]) => heirOf(shard.lost, participant) === shard.id)?.[1];
}

function runParts(context: ReplayContext, files: readonly string[], at: number, endings: Endings): void {
  const { commands, disk, readOnlyDisk } = context;
  const loader = new StateLoader(new SnapshotReader(readOnlyDisk, files[at]!));
  while (loader.step());
  const { keyspace, head } = loader.result;
  const execution = new Execution(keyspace, commands);
  execution.beginEntry(head.point.index + 1, keyspace.clockMs, keyspace.waiters.term);
  for (const [id, ending] of endings) {
    const args = finishArgs(0, id, ending);
    const found = commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    execution.run({ command: found.command, args, dbIndex: 0, caller: nobody }, noReply);
  }
  disk.remove(files[at]!);
  writeFile(context, { keyspace, point: head.point, membership: head.membership }, at);
  context.discarded();
}
