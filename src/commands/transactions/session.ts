// MULTI, EXEC, DISCARD, WATCH and UNWATCH as the connection sees them. Commands are queued here, by the node that the client is
// connected to; EXEC hands them on as one command, WATCH asks for the tokens of keys. So a transaction works through any node
// and goes on after a change of leader.

import { asString } from "../../base/byte-range.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import type { CommonClusterPort } from "../../engine/ports/cluster-port.ts";
import { errors } from "../../resp/errors.ts";
import {
  type Command,
  type Forwarded,
  type LocalCommand,
  localCommand,
  type Declaration,
} from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { elementsOf } from "../../resp/reply-elements.ts";
import { tokenArgs, tokenCommands, tokensIn } from "./watched-keys.ts";

const facts = {
  needsConnection: "for-state",
  group: "transactions",
} as const satisfies Partial<Declaration<LocalCommand>>;

export const multi = localCommand({
  ...facts,
  name: "multi",
  summary: "Queues the following commands until EXEC or DISCARD.",
  since: "1.2.0",
  complexity: "O(1)",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  controlsTransaction: true,
  inPipeline: "at-once",
  run({ reply, client }) {
    if (client.transaction.isOpen) return reply.error(errors.multiNested);
    client.transaction.open(client.dbIndex);
    reply.ok();
  },
});

export const exec = localCommand({
  ...facts,
  name: "exec",
  summary: "Runs the commands queued since MULTI atomically, unless a watched key has changed.",
  since: "1.2.0",
  complexity: "The sum of the queued commands, plus O(1) per watched key",
  flags: ["noscript", "loading", "stale", "skip_slowlog"],
  controlsTransaction: true,
  inPipeline: "at-once",
  forward({ client }) {
    const { transaction } = client;
    if (!transaction.isOpen || transaction.isDoomed) return null;
    const args = transaction.toArgs();
    return args === null ? null : { args: args.map(asString), answer: answerExec };
  },
  /** Without a transaction, or one that the leader has no part in. */
  run({ reply, client }) {
    const { transaction } = client;
    if (!transaction.isOpen) return reply.error(errors.execWithoutMulti);
    const { isDoomed } = transaction;
    const locals = transaction.localCommands();
    transaction.end();
    if (isDoomed) return reply.error(errors.execAborted);
    reply.array(locals.length);
    client.runInOrder(locals, []);
  },
});

/** What a client sends for the request that holds its transaction. */
export const execArgs: readonly string[] = ["EXEC"];

/** Whether `args` name EXEC, also if they are no valid call of it. */
export function namesExec(args: readonly string[]): boolean {
  return args[0]?.toLowerCase() === exec.name;
}

function answerExec({ client }: LocalContext, encoded: Uint8Array): void {
  const { transaction } = client;
  const locals = transaction.localCommands();
  const { concernsConnection, queued } = transaction;
  transaction.end();
  if (!concernsConnection) return client.pass(encoded);
  // The answers of the commands that this node runs itself belong between the others.
  const parts = elementsOf(encoded);
  if (parts === null) return client.pass(encoded);
  client.reply.array(queued.length);
  client.runInOrder(locals, parts);
}

const discard = localCommand({
  ...facts,
  name: "discard",
  summary: "Drops the commands queued since MULTI, and ends all watches.",
  since: "2.0.0",
  complexity: "O(N) with N queued commands and watched keys to drop",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  controlsTransaction: true,
  inPipeline: "at-once",
  run({ reply, client }) {
    if (!client.transaction.isOpen) return reply.error(errors.discardWithoutMulti);
    client.transaction.end();
    reply.ok();
  },
});

const watch = localCommand({
  ...facts,
  name: "watch",
  summary: "Makes the next EXEC fail if one of the keys changes before it.",
  since: "2.2.0",
  complexity: "O(N) with N keys whose versions are read",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  keys: ["RO"],
  syntax: "key...",
  controlsTransaction: true,
  forward({ client, cluster }: LocalContext<CommonClusterPort>, args): Forwarded | null {
    if (client.transaction.isOpen) return null;
    const keys = args.slice(1);
    return {
      args: tokenArgs(cluster.keyspace, client.dbIndex, keys),
      answer: (context, encoded) => answerWatch(context, keys, encoded),
    };
  },
  run({ reply }) {
    reply.error(errors.watchInsideMulti);
  },
});

function answerWatch({ client }: LocalContext, keys: readonly string[], encoded: Uint8Array): void {
  const { dbIndex } = client;
  const tokens = tokensIn(byteStringOf(encoded));
  if (tokens === null) return client.pass(encoded);
  client.transaction.watch(keys.map((key, at) => ({ dbIndex, key, token: tokens[at]! })));
  client.reply.ok();
}

const unwatch = localCommand({
  ...facts,
  name: "unwatch",
  summary: "Ends all watches of this connection.",
  since: "2.2.0",
  complexity: "O(1)",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  inPipeline: "in-turn",
  run({ reply, client }) {
    client.transaction.unwatch();
    reply.ok();
  },
});

export const transactionCommands: readonly Command[] = [
  discard,
  exec,
  multi,
  unwatch,
  ...tokenCommands,
  watch,
];
