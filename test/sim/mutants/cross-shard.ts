// Planted bugs of cross-shard transactions.

import type { Mutant } from "./mutant.ts";

function mutant(name: string, summary: string, ...edits: Mutant["edits"]): Mutant {
  return { name, summary, histories: "crossShard", edits };
}

export const crossShard: readonly Mutant[] = [
  mutant("lock-times-out", "a participant whose home does not answer drops its part", {
    file: "coordination/cross-shard/resolver.ts",
    find: "const decided = shard.departed.has(home)\n      ? null",
    replace:
      "if (home !== shard.id) return void (yield* this.#ask(shard.id, finishArgs(0, id, null)));\nconst decided = false ? null",
  }),
  mutant(
    "read-ignores-lock",
    "a read does not wait for the locks on its keys",
    {
      file: "coordination/cross-shard/lock-queue.ts",
      find: "if (!isLocked && !this.#givesWay(transactions, request)) return false;",
      replace: "if (!isLocked || !request.isWrite) return false;",
    },
    {
      file: "state-machine/state-machine.ts",
      find: "transactions.prepared.size === 0",
      replace: "!call.command.flags.includes('write')",
    },
  ),
  mutant(
    "commit-after-abort",
    "a home that has answered with an abort keeps its part, which a late COMMIT commits",
    {
      file: "shard-entries/cross-shard/decisions.ts",
      find: "if (decision === undefined) endPart(keyspace, id, false);",
      replace:
        "if (decision === undefined && participant === transactions.prepared.get(id)?.home) endPart(keyspace, id, false);",
    },
  ),
  mutant("decision-forgotten-early", "a commit is forgotten before all participants have finished", {
    file: "coordination/cross-shard/two-phase-commit.ts",
    find: "    session.counts.commits++;\n",
    replace: "    session.counts.commits++;\n    session.finished(plan.home, this.id, 0);\n",
  }),
  mutant("no-second-read-round", "a read of several shards is answered after its first round", {
    file: "coordination/cross-shard/validated-read.ts",
    find: "if (openings.length > 1) {",
    replace: "if (openings.length < 0) {",
  }),
  mutant("shards-in-parallel", "a connection's commands for different shards run at the same time", {
    file: "server/client/shard-queues.ts",
    find: "this.#isOrdered = this.#keepsOrder;",
    replace: "this.#isOrdered = false;",
  }),
  mutant("pipeline-passes-script", "a shard commits its scripts behind one that another shard has left out", {
    file: "coordination/cross-shard/pipeline-trial.ts",
    find: "      this.callCount = at;\n",
    replace:
      "      this.callCount = at;\n      for (const [id, { count }] of trials) endings.get(id).triedCount = count;\n",
  }),
  mutant("rollback-leaves-write", "a key that a script has created stays when the script is rolled back", {
    file: "keyspace/savepoint/savepoint.ts",
    find: "for (const { keys, lastSequence } of this.#stores) keys.removeAfter(lastSequence);",
    replace: "",
  }),
  mutant("rollback-leaves-notification", "subscribers hear of a change that is rolled back", {
    file: "keyspace/keyspace.ts",
    find: "this.observer = new DeferredObserver(observer, savepoint, spareBytes);",
    replace: "",
  }),
  mutant("rollback-leaves-version", "a key that is rolled back keeps the version of its change", {
    file: "keyspace/savepoint/old-keys.ts",
    find: "const version = chunk.doubles[at >>> 3]!;",
    replace:
      "const version = changedRow === 0 ? chunk.doubles[at >>> 3]! : keys.rows.versionOf(changedRow) + 1;",
  }),
  mutant("write-passes-script", "a write is executed although the script before it has to run again", {
    file: "engine/execution.ts",
    find: "if (this.isReturnable) this.isSequenceStopped = true;",
    replace: "",
  }),
];
