// MULTI, EXEC, DISCARD, WATCH and UNWATCH as the connection sees them. Commands are queued here, by the node that the client is
// connected to; EXEC hands them on as one command, WATCH asks for the versions of keys. So a transaction works through any node
// and goes on after a change of leader.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errors } from "../../resp/errors.ts";
import type { Command, DataCommand, Forwarded, LocalCommand } from "../command.ts";
import type { LocalContext } from "../context.ts";
import { elementsOf } from "../../resp/reply-elements.ts";
import { keyRange } from "../key-specs.ts";

const facts = {
  scope: "local",
  group: "transactions",
  keySpecs: [],
  arguments: [],
} as const satisfies Partial<LocalCommand>;

export const multi: LocalCommand = {
  ...facts,
  name: "multi",
  summary: "Starts a transaction.",
  since: "1.2.0",
  complexity: "O(1)",
  arity: 1,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  run({ reply, client }) {
    if (client.transaction.isOpen) return reply.error(errors.multiNested);
    client.transaction.open(client.dbIndex);
    reply.ok();
  },
};

export const exec: LocalCommand = {
  ...facts,
  name: "exec",
  summary: "Executes all commands in a transaction.",
  since: "1.2.0",
  complexity: "Depends on commands in the transaction",
  arity: 1,
  flags: ["noscript", "loading", "stale", "skip_slowlog"],
  forward({ client }) {
    const { transaction } = client;
    if (!transaction.isOpen || transaction.isDoomed) return null;
    const args = transaction.toArgs();
    return args === null ? null : { args, answer: answerExec };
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
};

function answerExec({ client }: LocalContext, encoded: Uint8Array): void {
  const { transaction } = client;
  const locals = transaction.localCommands();
  const count = transaction.queued.length;
  transaction.end();
  if (locals.length === 0) return client.pass(encoded);
  // The answers of the commands that this node runs itself belong between the others.
  const parts = elementsOf(encoded);
  if (parts === null) return client.pass(encoded);
  client.reply.array(count);
  client.runInOrder(locals, parts);
}

const discard: LocalCommand = {
  ...facts,
  name: "discard",
  summary: "Discards a transaction.",
  since: "2.0.0",
  complexity: "O(N), when N is the number of queued commands",
  arity: 1,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  run({ reply, client }) {
    if (!client.transaction.isOpen) return reply.error(errors.discardWithoutMulti);
    client.transaction.end();
    reply.ok();
  },
};

const watch: LocalCommand = {
  ...facts,
  name: "watch",
  summary: "Monitors changes to keys to determine the execution of a transaction.",
  since: "2.2.0",
  complexity: "O(1) for every key.",
  arity: -2,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, multiple: true }],
  forward({ client }, args): Forwarded | null {
    if (client.transaction.isOpen) return null;
    const keys = args.slice(1);
    return {
      args: [versionsCommand.name, ...keys],
      answer: (context, encoded) => answerWatch(context, keys, encoded),
    };
  },
  run({ reply }) {
    reply.error(errors.watchInsideMulti);
  },
};

function answerWatch({ client }: LocalContext, keys: readonly string[], encoded: Uint8Array): void {
  const versions = Buffer.from(encoded)
    .toString("latin1")
    .split("\r\n")
    .slice(1, keys.length + 1);
  const watched = versions.map((version, at) => ({
    dbIndex: client.dbIndex,
    key: keys[at] ?? "",
    version: parseSafeInteger(version.slice(1)),
  }));
  // An error, as it is.
  if (watched.length < keys.length || watched.some(({ version }) => version === null))
    return client.pass(encoded);
  client.transaction.watch(watched.map((key) => ({ ...key, version: key.version ?? 0 })));
  client.reply.ok();
}

const unwatch: LocalCommand = {
  ...facts,
  name: "unwatch",
  summary: "Forgets about watched keys of a transaction.",
  since: "2.2.0",
  complexity: "O(1)",
  arity: 1,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  run({ reply, client }) {
    client.transaction.unwatch();
    reply.ok();
  },
};

/** What WATCH asks of the leader. It is no `readonly` command, as its answer has to be current also after READONLY. */
export const versionsCommand: DataCommand = {
  name: "raft.versions",
  scope: "data",
  summary: "Returns for each key the number of its last change, 0 if there is none.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(1) for every key.",
  arity: -2,
  flags: ["noscript", "no_multi"],
  internal: true,
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, multiple: true }],
  run({ db, reply }, args) {
    reply.array(args.length - 1);
    for (let at = 1; at < args.length; at++) reply.integer(db.peek(args[at] ?? "")?.version ?? 0);
  },
};

export const transactionCommands: readonly Command[] = [
  discard,
  exec,
  multi,
  unwatch,
  versionsCommand,
  watch,
];
