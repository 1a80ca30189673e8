// A transaction as the log has it: one command that holds all of its commands, and the keys that must not have changed since
// they were watched. Every replica comes to the same decision by the keys' tokens (watched-keys.ts), so neither a leader nor a session has to
// remember anything. A transaction that only reads is a read.
//
//   RAFT.EXEC watches { database token key } … { database count name argument … } …
//
// Only nodes send it; clients send EXEC.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { denialFor } from "../acl/permission.ts";
import { restrictedCaller } from "../acl/users.ts";
import type { Command, DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import { TransactionBudget } from "../costs/limit.ts";
import { hasChanged, isPinGuard, type WatchedKey } from "./watched-keys.ts";

/** A command within a transaction. */
export interface InnerCall {
  readonly dbIndex: number;
  /** Name and arguments. */
  readonly args: readonly string[];
}

/** The arguments of the command that runs `calls` if the watched keys are as they were. */
export function transactionArgs(
  watched: readonly WatchedKey[],
  calls: readonly InnerCall[],
  isWrite: boolean,
): string[] {
  const args = [isWrite ? executeCommand.name : executeReadsCommand.name, String(watched.length)];
  for (const { dbIndex, token, key } of watched) args.push(String(dbIndex), token, key);
  appendCalls(args, calls);
  return args;
}

/** Appends `calls` to the arguments of a command that runs them; see `callsIn`. */
export function appendCalls(args: string[], calls: readonly InnerCall[]): void {
  for (const call of calls) {
    args.push(String(call.dbIndex), String(call.args.length));
    for (const arg of call.args) args.push(arg);
  }
}

const facts = {
  scope: "data",
  since: "0.1.0",
  group: "raft",
  complexity: "Depends on the commands in it.",
  arity: -2,
  internal: true,
  runsOthers: true,
  isTransaction: true,
  keySpecs: [],
  arguments: [
    { name: "watches", type: "integer" },
    { name: "content", type: "string", optional: true, multiple: true },
  ],
  run: execute,
} as const satisfies Partial<DataCommand>;

const executeCommand: DataCommand = {
  ...facts,
  name: "raft.exec",
  summary: "Runs the commands of a transaction, all or none.",
  flags: ["write", "noscript", "no_multi", "skip_slowlog"],
  effects: "none",
};

const executeReadsCommand: DataCommand = {
  ...facts,
  name: "raft.exec_ro",
  summary: "Runs the commands of a transaction that only reads.",
  flags: ["readonly", "noscript", "no_multi", "skip_slowlog"],
};

function execute(context: DataContext, args: readonly string[]): void {
  const { reply, commands, keyspace } = context;
  const mayWrite = args[0] === executeCommand.name;
  const transaction = transactionOf(args);
  if (transaction === null) return reply.error(errors.syntax);
  const changed = transaction.watched.find((watched) => hasChanged(keyspace, watched));
  if (changed !== undefined)
    return isPinGuard(changed) ? reply.error(crossShardErrors.pinsChanged) : reply.nilArray();
  reply.array(transaction.calls.length);
  const budget = new TransactionBudget(context);
  for (const call of transaction.calls) {
    const found = mayWrite ? commands.lookupAt(keyspace.level, call.args) : commands.lookup(call.args);
    if (found.kind === "error") {
      reply.error(found.text);
      continue;
    }
    const { command, isWrite, isForNodes } = found;
    // A command before this one may have changed what the caller may do.
    const restricted = restrictedCaller(context);
    const denial = restricted === null ? null : denialFor(restricted, found, call.args);
    if (command.scope !== "data" || isForNodes || (isWrite && !mayWrite)) {
      reply.error(errorFor.unknownCommand(call.args));
    } else if (denial !== null) {
      context.denied({ context: "multi", denial, found, args: call.args });
      reply.error(errorFor.permissionLost(denial.reason));
    } else budget.execute({ command, args: call.args }, call.dbIndex, reply);
  }
}

interface Transaction {
  readonly watched: readonly WatchedKey[];
  readonly calls: readonly InnerCall[];
}

/** What `transactionArgs` has made these arguments of; null when they are others. */
export function transactionOf(args: readonly string[]): Transaction | null {
  const watchCount = countAt(args, 1, args.length);
  if (watchCount === null) return null;
  const watched: WatchedKey[] = [];
  let at = 2;
  for (let count = 0; count < watchCount; count++) {
    const dbIndex = countAt(args, at, databaseCount - 1);
    const key = args[at + 2];
    if (dbIndex === null || key === undefined) return null;
    watched.push({ dbIndex, token: args[at + 1]!, key });
    at += 3;
  }
  const calls = callsIn(args, at);
  return calls === null ? null : { watched, calls };
}

/** What `appendCalls` has appended from position `from` on; null when it is something else. */
export function callsIn(args: readonly string[], from: number): InnerCall[] | null {
  const calls: InnerCall[] = [];
  let at = from;
  while (at < args.length) {
    const dbIndex = countAt(args, at, databaseCount - 1);
    const length = countAt(args, at + 1, args.length - at - 2);
    if (dbIndex === null || length === null || length === 0) return null;
    at += 2;
    calls.push({ dbIndex, args: args.slice(at, at + length) });
    at += length;
  }
  return calls;
}

function countAt(args: readonly string[], at: number, max: number): number | null {
  const count = parseSafeInteger(args[at] ?? "");
  return count !== null && count >= 0 && count <= max ? count : null;
}

export const transactionExecutionCommands: readonly Command[] = [executeCommand, executeReadsCommand];
