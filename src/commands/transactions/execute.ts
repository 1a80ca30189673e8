// A transaction as the log has it: one command that holds all of its commands, and the keys that must not have changed since
// they were watched. Every replica comes to the same decision by the keys' tokens (engine/transactions/watch-tokens.ts), so
// neither a leader nor a session has to remember anything. A transaction that only reads is a read.
//
// Only nodes send it; clients send EXEC.

import { executeName, executeReadsName, transactionOf } from "../../engine/transactions/codec.ts";
import { hasChanged, isPinGuard } from "../../engine/transactions/watch-tokens.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { denialFor } from "../../engine/permissions/permission.ts";
import { restrictedCaller } from "../../engine/permissions/users.ts";
import type { Command, DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { TransactionBudget } from "../../engine/limits/limit.ts";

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
  name: executeName,
  summary: "Runs the commands of a transaction, all or none.",
  flags: ["write", "noscript", "no_multi", "skip_slowlog"],
  effects: "none",
};

const executeReadsCommand: DataCommand = {
  ...facts,
  name: executeReadsName,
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

export const transactionExecutionCommands: readonly Command[] = [executeCommand, executeReadsCommand];
