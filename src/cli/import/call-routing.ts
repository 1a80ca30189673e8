// Which shard of the target gets a command of the source, and what has to change in the commands of one of several masters.

import { keysOf } from "../../engine/keys-of.ts";
import { allCommands } from "../../commands/all-commands.ts";
import { CommandTable } from "../../engine/table.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import { FollowError, StartOverError } from "./import-errors.ts";

type Args = readonly string[];

/** A command has keys in several shards, and cannot be split. */
export class CrossShardError extends FollowError {}

/** Commands that do the same to each key, with the count of arguments for each. A replicated MSETNX has set all its keys. */
const argumentsPerKey: ReadonlyMap<string, number> = new Map([
  ["del", 1],
  ["unlink", 1],
  ["mset", 2],
  ["msetnx", 2],
  ["ts.madd", 3],
]);

/** Shards pass these on to each other. */
const forOneShard = /^(function|publish)$/;

/** What masters of a Redis Cluster replicate only when slots migrate. */
const ofMigration = /^(cluster|restore-asking|trimslots)$/;

let table: CommandTable | null = null;

/** The calls for each of `count` shards, in their order. Throws CrossShardError. */
export function callsByShard(
  calls: readonly InnerCall[],
  count: number,
  shardOf: (key: string) => number,
): readonly (readonly InnerCall[])[] {
  if (count === 1) return [calls];
  const routed = Array.from({ length: count }, (): InnerCall[] => []);
  for (const call of calls) {
    const { dbIndex, args } = call;
    const name = args[0]!.toLowerCase();
    const keys = name === "spublish" ? args.slice(1, 2) : keysIn(args);
    const [first, ...others] = keys;
    const step = argumentsPerKey.get(name);
    if (first === undefined) {
      for (const shard of forOneShard.test(name) ? routed.slice(0, 1) : routed) shard.push(call);
      continue;
    }
    const foreign = others.find((key) => shardOf(key) !== shardOf(first));
    if (foreign === undefined) routed[shardOf(first)]!.push(call);
    else if (step === undefined) throw crossShard(name, first, foreign);
    else
      for (let at = 1; at < args.length; at += step)
        routed[shardOf(args[at]!)]!.push({ dbIndex, args: [args[0]!, ...args.slice(at, at + step)] });
  }
  return routed;
}

function crossShard(name: string, key: string, other: string): CrossShardError {
  return new CrossShardError(
    `the source ran ${name.toUpperCase()} on ${shownKey(key)} and ${shownKey(other)}, which are in different shards here. A live import cannot divide that command: import into one shard, or give such keys the same {hash tag}. The next import loads all data again.`,
  );
}

/**
 * The commands to run for a command from one master of a Redis Cluster; `isOwn` accepts that master's keys. The streams of the masters have no
 * common order, so a command that reaches beyond the master's own slots throws StartOverError.
 */
export function commandsOfMaster(args: Args, isOwn: (key: string) => boolean): readonly Args[] {
  const name = args[0]!.toLowerCase();
  if (/^(flushall|flushdb|sflush)$/.test(name))
    throw new StartOverError(`a master ran ${name.toUpperCase()}`);
  // Valkey waits for its replicas to acknowledge this. What follows from it shows in the keys, or in CLUSTER SLOTS.
  if (name === "cluster" && /^setslot$/i.test(args[1] ?? "")) return [];
  if (ofMigration.test(name) || !keysIn(args).every(isOwn))
    throw new StartOverError("slots of the source are migrating");
  return name === "function" ? repeatable(args) : [args];
}

/** Every master has its own copy of a library, so each change of one comes several times. */
function repeatable(args: Args): readonly Args[] {
  const [, subcommand = "", subject = "", policy = ""] = args;
  switch (subcommand.toLowerCase()) {
    case "load":
      return [["FUNCTION", "LOAD", "REPLACE", args.at(-1)!]];
    case "restore":
      return [["FUNCTION", "RESTORE", subject, /^flush$/i.test(policy) ? policy : "REPLACE"]];
    case "delete": {
      // Deleting a library that is gone is an error.
      const stub = `#!lua name=${subject}\nredis.register_function('vlot_import_stub', function() end)`;
      return [["FUNCTION", "LOAD", "REPLACE", stub], args];
    }
    default:
      return [args];
  }
}

function keysIn(args: Args): readonly string[] {
  const found = (table ??= new CommandTable(allCommands)).lookup(args);
  return found.kind === "error" ? [] : keysOf(found.command, args).map((at) => args[at]!);
}
