// Makes the snapshots of a backup hold each cross-shard transaction entirely or not at all. Before any snapshot begins, each shard
// reports how many parts it has ever prepared, at a moment when none is open. If each snapshot has that same count, every
// transaction in one of the snapshots has ended in all of them. The leader briefly refuses new PREPAREs, so that this also
// succeeds under load.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { dataCommand } from "../../engine/command.ts";
import { readFacts } from "./parts.ts";

const pauseMsMax = 4000;

/** `RAFT.QUIESCE milliseconds`, which waits for all locks of the shard. Clients send RAFT.SNAPSHOT QUIESCE. */
export const quiesceCommand = dataCommand({
  ...readFacts,
  name: "raft.quiesce",
  summary: "Internal: returns how many parts of cross-shard transactions the shard has prepared.",
  complexity: "O(1)",
  syntax: "milliseconds:int",
  usedKeys: () => ({ keys: [], isWhole: true }),
  run({ keyspace, reply }) {
    reply.integer(keyspace.shard?.transactions.preparedCount ?? 0);
  },
});

/** For how long a leader refuses PREPAREs after that request. */
export function pauseMsOf(args: readonly string[]): number {
  return Math.min(parseSafeInteger(args[1] ?? "") ?? 0, pauseMsMax);
}
