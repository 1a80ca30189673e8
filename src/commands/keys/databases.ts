// Commands on whole databases: FLUSHALL, FLUSHDB, SWAPDB. All take constant time: flushed keys go to the garbage collector,
// with ASYNC and without.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { hasOtherShards } from "../../engine/slots/ownership.ts";
import type { Database } from "../../keyspace/database.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { type Command, type CommandFacts, dataCommand, unlessSpanning } from "../../engine/command.ts";
import { emptiesDatabase, emptiesDatabases } from "../costs/values.ts";
import { plain } from "../../engine/limits/work.ts";
import { firstErrorOrFirst, onEveryShard } from "../../engine/slots/splits.ts";
import { databasesAt } from "../database-index.ts";
import { dropIndexesByFlush } from "../search/definition-changes.ts";
import { commandFamily } from "../family.ts";

const flushHistory: CommandFacts["history"] = [
  ["4.0.0", "Takes `ASYNC`."],
  ["6.2.0", "Takes `SYNC`."],
];

const flushes = commandFamily(
  {
    since: "1.0.0",
    history: flushHistory,
    group: "server",
    flags: ["write"],
    effects: "as-called",
    categories: ["keyspace", "dangerous"],
    syntax: "flush-type=[ASYNC@4.0.0 | SYNC@6.2.0]",
    tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
    split: onEveryShard(firstErrorOrFirst),
    coversOneShard: unlessSpanning,
    changesUnnamedKeys: () => true,
  },
  [
    {
      name: "flushall",
      databases: "all",
      usesAllKeys: "shard",
      summary: "Deletes all keys of all databases.",
      work: emptiesDatabases,
      run(context, args) {
        if (!isFlush(args)) return context.reply.error(errors.syntax);
        context.keyspace.clear();
        dropIndexesByFlush(context, "all");
        if (context.isForScript) for (const db of context.keyspace.databases) freeFlushed(db);
        context.reply.ok();
      },
    },
    {
      name: "flushdb",
      usesAllKeys: "database",
      summary: "Deletes all keys of the selected database.",
      work: emptiesDatabase,
      run(context, args) {
        if (!isFlush(args)) return context.reply.error(errors.syntax);
        context.db.clear();
        dropIndexesByFlush(context, context.dbIndex);
        if (context.isForScript) freeFlushed(context.db);
        context.reply.ok();
      },
    },
  ],
);

const swapdb = dataCommand({
  name: "swapdb",
  usesAllKeys: "shard",
  summary: "Swaps the contents of two databases, for all clients at once.",
  since: "4.0.0",
  group: "server",
  flags: ["write", "fast"],
  effects: "as-called",
  work: plain,
  categories: ["keyspace", "dangerous"],
  syntax: "index1:int index2:int",
  swapsDatabases: true,
  databases: (args) => databasesAt(args, 1, 2),
  changesUnnamedKeys: () => true,
  run(context, args) {
    const first = parseInt32(args[1] ?? "");
    if (first === null) return context.reply.error(errors.firstDatabaseInvalid);
    const second = parseInt32(args[2] ?? "");
    if (second === null) return context.reply.error(errors.secondDatabaseInvalid);
    const count = context.keyspace.databases.length;
    if (first < 0 || first >= count || second < 0 || second >= count) {
      return context.reply.error(errors.databaseOutOfRange);
    }
    // A live import sends it to every shard.
    if (hasOtherShards(context.keyspace) && !context.isImported)
      return context.reply.error(shardErrors.swapBetweenShards);
    context.keyspace.swap(first, second);
    context.reply.ok();
  },
});

export const databaseCommands: readonly Command[] = [...flushes, swapdb];

/** Flushed keys are freed between log entries, so a script that flushes in a loop would keep them all. */
function freeFlushed(db: Database): void {
  db.freeDiscarded();
}

function isFlush(args: readonly string[]): boolean {
  if (args.length === 1) return true;
  const word = args[1]?.toLowerCase();
  return args.length === 2 && (word === "async" || word === "sync");
}

/** A canonical 32-bit integer, as Redis reads the number of a database; null for anything else. */
function parseInt32(text: string): number | null {
  const value = parseSafeInteger(text);
  return value === null || value !== (value | 0) ? null : value;
}
