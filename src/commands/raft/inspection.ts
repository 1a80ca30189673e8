// Looking into a node: RAFT.INFO, RAFT.CONFIG, RAFT.DEBUG.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { allDatabases, noDatabases } from "../../engine/permissions/databases.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import {
  forwardedReset,
  forwardedSet,
  matchesShared,
  optionsInForce,
  runReset,
  runSet,
} from "../server/settings.ts";
import { isWord } from "./arguments.ts";
import { raftFacts } from "./facts.ts";
import { isSecretOptionValue } from "../server/secret-options.ts";

/** What is noted of each takes 100 bytes. */
const tracedEntriesMax = 100_000;

const info = localCommand({
  ...raftFacts,
  name: "raft.info",
  summary: "Returns the state of Raft on this node as text.",
  flags: ["loading", "stale"],
  run({ reply, server }) {
    reply.bulk(server.raftInfo());
  },
});

const config = localCommand({
  ...raftFacts,
  name: "raft.config",
  summary: "Gets or sets an option, or resets a cluster-wide setting so that each node uses its local value.",
  arity: -2,
  syntax: "operation=<GET pattern | SET <name value> | RESET name>",
  readsReplicated: (context, args) =>
    isWord(args[1] as string, "get") && matchesShared(context, args.slice(2)),
  forward(context, args) {
    const word = args[1] as string;
    if (isWord(word, "set") && args.length === 4) return forwardedSet(context, args.slice(2));
    return isWord(word, "reset") && args.length === 3 ? forwardedReset(args[2] as string) : null;
  },
  isSecret: isSecretOptionValue,
  run(context, args) {
    const { reply } = context;
    const word = args[1] as string;
    if (isWord(word, "get") && args.length === 3) {
      const found = optionsInForce(context, [args[2] as string], "raft");
      reply.array(2 * found.length);
      for (const [name, text] of found) {
        reply.bulk(name);
        reply.bulk(text);
      }
    } else if (isWord(word, "set") && args.length === 4) {
      runSet(context, args.slice(2), {
        shards: null,
        inWords: (error) => setErrorFor(args[2] as string, error),
      });
    } else if (isWord(word, "reset") && args.length === 3) {
      runReset(context, args[2] as string);
    } else {
      reply.error(errorFor.wrongArity("raft.config"));
    }
  },
});

/** RedisRaft's three texts, with the option table's reason behind a bad value. */
function setErrorFor(name: string, error: string): string {
  if (error === errorFor.configUnknownOption(name)) return errorFor.raftParameterUnknown(name);
  const reason = error.slice(error.indexOf(" - ") + 3);
  const fixed = reason === "can't set immutable config" || reason.includes("after init/join");
  return fixed ? errorFor.raftParameterFixed(name) : errorFor.raftParameterInvalid(name, reason);
}

const debug = localCommand({
  ...raftFacts,
  name: "raft.debug",
  summary: "Tools for diagnosis and tests.",
  syntax: `operation=<EXEC argument... | COMMANDSPEC command | COMPACT <[async:int]> |
    used-node-ids=USED_NODE_IDS | DIGEST | TRACE <[entries:int]>>`,
  databases: (args) => (showsData(args[1]!) ? allDatabases : noDatabases),
  run(context, args) {
    const { reply, cluster } = context;
    const word = args[1] as string;
    if (showsData(word) && cluster.isLoading) {
      reply.error(errors.loading);
    } else if (isWord(word, "exec") && args.length > 2) {
      cluster.diagnostics.executeLocally(args.slice(2), reply);
    } else if (isWord(word, "commandspec") && args.length === 3) {
      const command = context.commands.find(args[2] as string);
      if (command === undefined) reply.error(errors.debugNoSuchCommand);
      else reply.integer(commandSpecOf(command));
    } else if (isWord(word, "compact") && args.length <= 3) {
      runCompact(context, args[2]);
    } else if (isWord(word, "used_node_ids") && args.length === 2) {
      const ids = cluster.membership.usedNodeIds();
      reply.array(ids.length);
      for (const id of ids) reply.integer(id);
    } else if (isWord(word, "digest") && args.length === 2) {
      const { appliedIndex, digest } = cluster.diagnostics.digest();
      reply.array(2);
      reply.integer(appliedIndex);
      reply.bulk(digest);
    } else if (isWord(word, "trace") && args.length <= 3) {
      runTrace(context, args[2]);
    } else {
      reply.error(errors.debugSubcommandInvalid);
    }
  },
});

function showsData(operation: string): boolean {
  return isWord(operation, "exec") || isWord(operation, "digest");
}

/** With a number it begins or ends the trace of writes, without one it shows what that has found. */
function runTrace({ reply, cluster }: LocalContext, entries: string | undefined): void {
  const error = cluster.stateError();
  if (error !== null) return reply.error(error);
  if (entries === undefined) {
    const lines = cluster.diagnostics.writeTrace();
    reply.array(lines.length);
    for (const line of lines) reply.bulk(line);
    return;
  }
  const count = parseSafeInteger(entries);
  if (count === null || count < 0 || count > tracedEntriesMax) return reply.error(errors.traceInvalid);
  cluster.diagnostics.traceWrites(count);
  reply.ok();
}

/** RedisRaft's words: answered when the snapshot is in force, or with a number other than 0 at once. */
function runCompact({ reply, client, cluster }: LocalContext, isAsync: string | undefined): void {
  const error = cluster.stateError();
  if (error !== null) return reply.error(error);
  const asynchronous = isAsync === undefined ? 0 : parseSafeInteger(isAsync);
  if (asynchronous === null) return reply.error(errors.compactAsyncInvalid);
  if (asynchronous !== 0) {
    cluster.snapshots.save(() => undefined);
    return reply.ok();
  }
  const later = client.answerLater();
  cluster.snapshots.save((failure) =>
    later.answer((out) => (failure === null ? out.ok() : out.error(failure))),
  );
}

const specBits = {
  readonly: 2,
  write: 4,
  local: 16,
  unordered: 32,
  random: 64,
  script: 128,
  blocking: 256,
  transaction: 512,
  subcommands: 1024,
} as const;

/** RedisRaft's bits for a command; it has no bit for what vlot does not know, since that is an unknown command here. */
function commandSpecOf(command: Command): number {
  let bits = 0;
  if (command.flags.includes("readonly")) bits |= specBits.readonly;
  if (command.flags.includes("write")) bits |= specBits.write;
  if (command.scope === "local") bits |= specBits.local;
  if (command.tips?.includes("nondeterministic_output_order")) bits |= specBits.unordered;
  if (command.tips?.includes("nondeterministic_output")) bits |= specBits.random;
  if (command.scope === "data" && command.script !== undefined) bits |= specBits.script;
  if (command.flags.includes("blocking")) bits |= specBits.blocking;
  if (command.group === "transactions") bits |= specBits.transaction;
  if (command.scope === "container") bits |= specBits.subcommands;
  return bits;
}

export const inspectionCommands: readonly LocalCommand[] = [config, debug, info];
