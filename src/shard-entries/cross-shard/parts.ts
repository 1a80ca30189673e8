// What the requests of cross-shard transactions have in common on the shard that gets them: checks, running calls, and the reply.

import { byteStringOf } from "../../base/byte-strings.ts";
import { crossShardLevel } from "../../base/version.ts";
import type { UsedKeys } from "../../engine/shard-facts.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor } from "../../resp/errors.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";
import { denialFor } from "../../engine/permissions/permission.ts";
import type { User } from "../../engine/permissions/user.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { restrictedCaller, usersOf } from "../../engine/permissions/users.ts";
import type { DataCommand, Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { TransactionBudget } from "../../engine/limits/limit.ts";
import { type Opening, readUsedKeys } from "./messages.ts";
import { actualReplyBytesMax, mayExceedReplyLimit, mayReplyTooMuch } from "./pipelines.ts";
import type { FoundCall } from "../../engine/slots/footprint.ts";
import { TextReader } from "../../engine/slots/text-lists.ts";
import { followClock } from "../../keyspace/reset-record.ts";

export const readFacts = {
  since: "0.12.0",
  group: "raft",
  complexity: "Depends on the commands in it.",
  flags: ["noscript", "no_multi", "skip_slowlog"],
  internal: true,
  syntax: "clock:int content...",
} as const satisfies Partial<Declaration<DataCommand>>;

export const entryFacts = {
  ...readFacts,
  flags: ["write", "noscript", "no_multi", "skip_slowlog"],
  effects: "none",
  level: crossShardLevel,
  carriesClock: true,
} as const satisfies Partial<Declaration<DataCommand>>;

/** For `DataCommand.usedKeys`. */
export function usedKeysIn(args: readonly string[]): UsedKeys {
  return readUsedKeys(new TextReader(args, 2));
}

/** Begins to read a logged request, and moves the shard's clock to the sender's if that is later. */
export function openEntry({ keyspace }: DataContext, args: readonly string[]): TextReader {
  const reader = new TextReader(args, 1);
  followClock(keyspace, reader.number());
  keyspace.shard?.transactions.prune(keyspace.clockMs);
  return reader;
}

/** Replies with an array of bulk strings. */
export function answerTexts(reply: Reply, texts: readonly string[]): void {
  reply.array(texts.length);
  for (const text of texts) reply.bulk(text);
}

/** The error reply if the caller may not run one of the client's commands, or a pipeline's replies may be too large; else null. */
export function refusalOfOpening(
  context: DataContext,
  { calls, checked, isPipeline, isWhole }: Opening,
): string | null {
  const isOfSeveral = isPipeline || calls.some(isBoundary);
  if (isOfSeveral && mayReplyTooMuch(context.keyspace, context.commands, calls))
    return crossShardErrors.repliesTooLarge;
  if (isPipeline && mayExceedReplyLimit(context, calls)) return crossShardErrors.repliesTooLarge;
  return (
    denialOf(context, isPipeline ? calls : checked) ??
    (isWhole ? denialAfterOwnChange(context, checked) : null)
  );
}

/** A transaction that takes a permission from its own user and then needs it is refused whole, because one command may span shards. */
function denialAfterOwnChange(context: DataContext, calls: readonly InnerCall[]): string | null {
  const { caller, commands, keyspace } = context;
  if (caller.user === "" || !keyspace.rules.fixesPermissions) return null;
  const name = userNameOf(caller.user);
  let changed: User | null = null;
  for (const { args, dbIndex } of calls) {
    const found = commands.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") continue;
    const denial = changed === null ? null : denialFor(changed, found, args, dbIndex);
    if (denial !== null) return denial.text;
    const rules = found.command.userRules?.(args, name) ?? [];
    if (rules.length === 0) continue;
    const users = usersOf(keyspace.definitions, commands);
    const next: User = changed === null ? users.draft(name) : users.build(name, changed.keptText);
    if (next.applyAll(rules, commands) === null) changed = next;
  }
  return null;
}

/** The error reply if the caller may not run one of the calls; else null. */
export function denialOf(context: DataContext, calls: readonly InnerCall[]): string | null {
  const user = calls.length === 0 ? null : restrictedCaller(context);
  if (user === null) return null;
  for (const { args, dbIndex } of calls) {
    const found = context.commands.lookup(args);
    const denial = found.kind === "error" || found.isForNodes ? null : denialFor(user, found, args, dbIndex);
    if (denial !== null) return denial.text;
  }
  return null;
}

const buffer = new ReplyBuffer();

/** Between the calls of two transactions that commit together. */
export const boundary: InnerCall = { dbIndex: 0, args: [] };

function isBoundary({ args }: InnerCall): boolean {
  return args.length === 0;
}

/**
 * Runs calls that are permitted already, within one limit on the work of each transaction. Returns their encoded replies. `watch` is called before
 * and after each.
 */
export function runCalls(
  context: DataContext,
  calls: readonly InnerCall[],
  protocol: 2 | 3,
  watch?: (call: FoundCall) => void,
): string[] {
  let budget = new TransactionBudget(context);
  let bytes = 0;
  buffer.protocol = protocol;
  const replies = calls.map(({ args, dbIndex }) => {
    if (args.length === 0) {
      budget.end();
      budget = new TransactionBudget(context);
      if (bytes > actualReplyBytesMax) context.attempts.stop(crossShardErrors.repliesTooLarge);
      return "";
    }
    const found = context.commands.lookupAt(context.keyspace.level, args);
    if (found.kind === "error") buffer.error(found.text);
    else if (found.command.scope !== "data" || (found.isWrite && (found.isForNodes || !context.isLogged)))
      buffer.error(errorFor.unknownCommand(args));
    else {
      const call = { command: found.command, args, dbIndex };
      watch?.(call);
      budget.execute(call, dbIndex, buffer);
      watch?.(call);
    }
    bytes += buffer.sizeBytes;
    return byteStringOf(buffer.takeAll());
  });
  budget.end();
  return replies;
}
