// A transaction as the log has it: one command that holds all of its commands, and the keys that must not have changed since
// they were watched. Every replica comes to the same decision by the keys' tokens (engine/transactions/watch-tokens.ts), so
// neither a leader nor a session has to remember anything. A transaction that only reads is a read.
//
// Only nodes send it; clients send EXEC.

import { type Arguments, ArgumentViews, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { asString, equalsString } from "../../base/byte-range.ts";
import {
  callCountIn,
  CallCursor,
  executeName,
  executeReadsName,
  firstCallAt,
  watchedKeysIn,
} from "../../engine/transactions/codec.ts";
import { mayReachOtherKeys, needsAttempt, refuseForObstacle } from "../../engine/slots/attempts.ts";
import { hasHiddenKeys } from "../../engine/keys-of.ts";
import { keysTouched } from "../../engine/slots/ownership.ts";
import { hasChanged, isPinGuard } from "../../engine/transactions/watch-tokens.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { denialFor } from "../../engine/permissions/permission.ts";
import { restrictedCaller } from "../../engine/permissions/users.ts";
import {
  type Command,
  type DataCommand,
  goesThroughLog,
  onBytes,
  dataCommand,
  type Declaration,
} from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { TransactionBudget } from "../../engine/limits/limit.ts";

const facts = {
  since: "0.1.0",
  group: "raft",
  complexity: "Depends on the commands in it.",
  internal: true,
  runsOthers: true,
  isTransaction: true,
  syntax: "watches:int [content...]",
  // Each call is checked when it runs.
  permitsGateway: (_args, rights) => rights.hasUser,
  ...onBytes(execute),
} as const satisfies Partial<Declaration<DataCommand>>;

const executeCommand = dataCommand({
  ...facts,
  name: executeName,
  summary: "Runs the commands of a transaction, all or none.",
  flags: ["write", "noscript", "no_multi", "skip_slowlog"],
  effects: "none",
});

const executeReadsCommand = dataCommand({
  ...facts,
  name: executeReadsName,
  summary: "Runs the commands of a transaction that only reads.",
  flags: ["readonly", "noscript", "no_multi", "skip_slowlog"],
});

/** Transactions do not nest. */
const innerViews = new ArgumentViews();

function execute(context: DataContext, args: Arguments): void {
  const { reply, keyspace } = context;
  const watched = watchedKeysIn(args);
  const count = watched === null ? null : callCountIn(args, firstCallAt(watched.length));
  if (watched === null || count === null) return reply.error(errors.syntax);
  const changed = watched.find((key) => hasChanged(keyspace, key));
  if (changed !== undefined)
    return isPinGuard(changed) ? reply.error(crossShardErrors.pinsChanged) : reply.nilArray();
  const from = firstCallAt(watched.length);
  const { attempts } = context;
  const isForKeys = needsAttempt(context) && someCallMayReachOtherKeys(context, args, from);
  if (!isForKeys && !attempts.needsLimits) return runCalls(context, args, from, count);
  const obstacle = attempts.runCommand(() => runCalls(context, args, from, count), isForKeys);
  if (obstacle === null) return;
  const declared = keysTouched(context.commands, executeCommand, Array.from(args, asString));
  refuseForObstacle(context, attempts.ofTransaction(obstacle), declared);
}

function someCallMayReachOtherKeys({ commands }: DataContext, args: Arguments, from: number): boolean {
  for (const calls = new CallCursor(args, from); calls.next();) {
    const inner = innerViews.partOf(args, calls.from, calls.to - calls.from);
    const command = commands.match(inner.all)?.command;
    if (command?.scope !== "data" || (command.script === undefined && !hasHiddenKeys(command))) continue;
    if (mayReachOtherKeys({ command, args: inner.strings })) return true;
  }
  return false;
}

/** The `count` calls begin at `from`. */
function runCalls(context: DataContext, args: Arguments, from: number, count: number): void {
  const { attempts, caller, innerCallEnded, reply } = context;
  reply.array(count);
  const mayWrite = equalsString(args[0]!, executeName);
  // Within a part of a cross-shard transaction, every replica has the client's protocol in its reply.
  const isProtocolLogged = attempts.isLimited && context.room.part === "none";
  const budget = new TransactionBudget(
    context,
    !isProtocolLogged ? null : caller.speaksResp3 === true ? 3 : 2,
  );
  for (const calls = new CallCursor(args, from); calls.next();) {
    const inner = innerViews.partOf(args, calls.from, calls.to - calls.from);
    const command = permittedCommand(context, inner, calls.dbIndex, mayWrite);
    if (typeof command === "string") reply.error(command);
    else {
      reply.guard?.beginElement();
      budget.execute({ command, args: inner }, calls.dbIndex, reply);
      reply.guard?.endElement(goesThroughLog(command));
    }
    if (innerCallEnded !== undefined) context.keyspace.whenFinal(innerCallEnded);
  }
  budget.end();
  innerViews.clear();
}

/** The command of one call of a transaction, or the error reply to it. */
function permittedCommand(
  context: DataContext,
  args: GivenArguments,
  dbIndex: number,
  mayWrite: boolean,
): DataCommand | string {
  const { commands, keyspace } = context;
  const found = mayWrite ? commands.lookupAt(keyspace.level, args) : commands.lookup(args);
  if (found.kind === "error") return found.text;
  const { command, isWrite, isForNodes } = found;
  if (command.scope !== "data" || isForNodes || (isWrite && !mayWrite))
    return errorFor.unknownCommand(stringsOf(args));
  // A command before this one may have changed what the caller may do.
  const restricted = restrictedCaller(context);
  const denial = restricted === null ? null : denialFor(restricted, found, args, dbIndex);
  if (denial === null) return command;
  context.denied({ context: "multi", denial, found, args: stringsOf(args) });
  return errorFor.permissionLost(denial.reason);
}

export const transactionExecutionCommands: readonly Command[] = [executeCommand, executeReadsCommand];
