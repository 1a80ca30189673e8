// The entries by which `vlot import --follow` copies the data of another server that continues to serve:
//
//   RAFT.FOLLOW BEGIN importer                                              answers the current position: "" for new data
//   RAFT.FOLLOW RUN importer from to { database count name argument … } …   answers the position afterwards
//   RAFT.FOLLOW END importer                                                ends the import
//   RAFT.FOLLOW POSITION                                                    answers the position; null without a live import
//
// The commands and the position `to` after them are one log entry, so they agree after any interruption. The commands run only if
// the position is `from`, so an importer that got no reply can retry. With BEGIN another importer takes over, and the previous
// importer's entries in flight have no effect. Between BEGIN and END no other client may write, and no key expires
// (keyspace/live-import.ts). Each shard has its own import, and no slot migrates to or from the shard meanwhile.

import { sharedSettingsLevel } from "../../base/version.ts";
import { appendCalls, callsIn, type InnerCall } from "../../engine/transactions/codec.ts";
import type { LiveImport } from "../../keyspace/live-import.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { shortageError } from "../../engine/limits/memory-guard.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import type { Reply } from "../../resp/reply.ts";
import { hasPins } from "../../shard-state/pins.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { restrictedCaller } from "../../engine/permissions/users.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { dependsOnData, knownCommands } from "../later-commands.ts";

const followCommand = dataCommand({
  name: "raft.follow",
  summary: "Internal: writes the data of a live import (vlot import --follow).",
  since: "0.1.0",
  group: "raft",
  complexity: "Depends on the commands in it.",
  flags: ["write", "admin", "noscript", "no_multi"],
  effects: "none",
  level: sharedSettingsLevel,
  runsOthers: true,
  bringsData: true,
  isForAnyNode: true,
  syntax: "operation=<BEGIN importer | RUN <importer from to [content...]> | END last-importer | POSITION>",
  run(context, args) {
    const { reply, keyspace } = context;
    const [, operation, name = "", from, to] = args;
    if (restrictedCaller(context) !== null) return reply.error(errors.followingNotPermitted);
    if (operation === "BEGIN" && args.length === 3) return begin(context, name);
    if (operation === "POSITION" && args.length === 2) return tellPosition(context);
    const isRun = operation === "RUN" && to !== undefined;
    if (!isRun && (operation !== "END" || args.length !== 3)) return reply.error(errors.syntax);
    const { following } = keyspace;
    if (!isRun && following === null) return reply.ok();
    if (following?.importer !== name) return reply.error(errors.followingNobody);
    if (isRun && following.position === from)
      return runCalls(context, callsIn(args, 5), { ...following, position: to });
    if (isRun) return reply.bulk(following.position);
    keyspace.following = null;
    reply.ok();
  },
});

/** Commands of the source, and its positions before and after them. */
export interface ImportedCalls {
  readonly from: string;
  readonly to: string;
  readonly calls: readonly InnerCall[];
}

/** The arguments that run `calls`. */
export function followArgs(importerName: string, { from, to, calls }: ImportedCalls): string[] {
  const args = [followCommand.name, "RUN", importerName, from, to];
  appendCalls(args, calls);
  return args;
}

function tellPosition({ reply, keyspace }: DataContext): void {
  if (keyspace.following === null) reply.nil();
  else reply.bulk(keyspace.following.position);
}

function begin(context: DataContext, name: string): void {
  const { reply, keyspace } = context;
  const { shard } = keyspace;
  if (shard !== null && !keyspace.rules.importsIntoShards) return reply.error(shardErrors.importIntoShard);
  if (shard !== null && isMigrating(shard)) return reply.error(shardErrors.importDuringMigration);
  // The importer chooses the shard of a key by its name.
  if (hasPins(keyspace.pins) && (shard?.remoteShards.size ?? 0) > 0)
    return reply.error(crossShardErrors.importIntoPins);
  if (keyspace.following === null && keyspace.databases.some(({ size }) => size > 0))
    return reply.error(errors.importNeedsEmptyCluster);
  // Blocked clients would pop elements that the source server delivers to its own clients.
  for (const { id } of [...keyspace.waiters.shared()])
    context.end(id, (waiting) => waiting.error(errors.following));
  const position = keyspace.following?.position ?? "";
  keyspace.following = { importer: name, position };
  reply.bulk(position);
}

function isMigrating({ outgoingMigrations, incomingMigrations }: Shard): boolean {
  return (
    outgoingMigrations.size > 0 || [...incomingMigrations.values()].some(({ stage }) => stage === "staging")
  );
}

/** Runs the calls until one fails. That call succeeded at the source, so the data have diverged and must be loaded again. */
function runCalls(context: DataContext, calls: readonly InnerCall[] | null, reached: LiveImport): void {
  const { reply, keyspace } = context;
  if (calls === null) return reply.error(errors.syntax);
  if (context.caller.noMemory) return reply.error(shortageError(context.caller));
  let problem: string | null = null;
  const answer: Reply = Object.assign(Object.create(noReply), {
    error: (text: string) => {
      problem ??= text;
    },
  });
  for (const { args: given, dbIndex } of calls) {
    for (const args of dependsOnData(given)
      ? knownCommands(given, keyspace.db(dbIndex), keyspace.level)
      : [given]) {
      const found = context.commands.lookupAt(keyspace.level, args);
      if (found.kind === "error") problem = found.text;
      else if (found.command.scope !== "data" || found.command.group === "raft")
        problem = errorFor.unknownCommand(args);
      else context.execute(found.command, args, dbIndex, answer);
      if (problem === null) continue;
      keyspace.following = { ...reached, position: "" };
      return reply.error(errorFor.followedCommandFailed(args[0] ?? "", problem));
    }
  }
  keyspace.following = reached;
  reply.bulk(reached.position);
}

export const liveImportCommands: readonly Command[] = [followCommand];
