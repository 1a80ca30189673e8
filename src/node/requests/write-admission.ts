// Whether a leader may take a write into the log: all nodes have to understand it, and there has to be memory for what it brings.
// From feature level 9 on every replica checks maxmemory when it applies the command; the check here only keeps writes out of the log
// that would be refused anyway. Below that level it is the only one.

import { rulesAt } from "../../base/level-rules.ts";
import { redis8Level } from "../../base/version.ts";
import { nobody } from "../../engine/call.ts";
import { defaultUserName } from "../../engine/permissions/user.ts";
import { userIdUnder } from "../../engine/permissions/user-id.ts";
import { type Invocation, refusalOfCalls } from "../../engine/call-refusal.ts";
import { type DataCommand, isBetweenNodes } from "../../engine/command.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { needsMemory } from "../../engine/limits/memory-guard.ts";
import type { CommandTable } from "../../engine/table.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { coldBytesMax } from "../../keyspace/tier/tiered-keys.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import type { Request } from "../../engine/requests/request.ts";

/** Reused while one user's writes follow each other. */
let lastNamedCaller = nobody;

/** The caller of other writes, for an operator who has to find out who sent one. A command without a name is the default user's. */
function namedCaller(user: string): Caller {
  if (user !== lastNamedCaller.user) lastNamedCaller = { user, noMemory: false, mayRunLong: false };
  return lastNamedCaller;
}

/** Gives a write its caller for the log. Returns the error reply if the cluster's feature level does not have the command, else null. */
export function admitWrite(request: Request, commands: CommandTable, level: number): string | null {
  const { command } = request;
  const rules = rulesAt(level);
  const user = userIdUnder(rules, request.requester.userId);
  const runsOthers = command.runsOthers === true;
  const isNamed = !runsOthers && rules.logsUsers && user !== defaultUserName && user !== "";
  const caller = isNamed ? namedCaller(user) : request.caller;
  const mayRunLong = rules.widensScriptLimits && (runsOthers || command.goesByLevel === true);
  const isNode = rules.checksPermissionsWhenApplied && user === "" && !isBetweenNodes(command);
  // A blocking command always has a caller in the log, even if it is the default user.
  const needsOwn = runsOthers || mayRunLong || isNode || command.waits?.(request.args) === true;
  request.caller = !needsOwn
    ? caller
    : {
        user: userIdUnder(rules, caller.user),
        noMemory: caller.noMemory,
        mayRunLong: caller.mayRunLong || mayRunLong,
        seesOneServer: caller.seesOneServer === true && rules.logsStandaloneClients,
        isNode: caller.isNode === true || isNode,
        speaksResp3:
          rules.undoesOperations && command.isTransaction === true && request.requester.reply.protocol === 3,
        replyBytesMax: rules.limitsHeldReplies ? caller.replyBytesMax : undefined,
      };
  return levelRefusal(request, level) ?? laterCallRefusal(request, commands, level);
}

/**
 * While the data exceed maxmemory and nothing can be evicted, or the keyspace is full: the error reply to a write that must not enter the
 * log, null for others. Commands that run others, whose need nobody knows before, are told that memory is short: `Caller.noMemory`.
 */
export function refusalWhenFull(
  request: Request,
  commands: CommandTable,
  level: number,
  keyspace: Pick<Keyspace, "databases" | "isFull" | "tier">,
): string | null {
  const { command } = request;
  const isCheckedLater = rulesAt(level).replicatesLimits && !keyspace.isFull;
  // The client's earlier writes may yet free memory.
  if (isCheckedLater && request.requester.open.hasBatched) return null;
  if (command.runsOthers === true && !isCheckedLater) request.caller = { ...request.caller, noMemory: true };
  const isTierFull = keyspace.tier?.isFull === true;
  return refusalOfCalls(request, commands, isTierFull ? errors.tierFull : errors.outOfMemory, (call) => {
    if (isTierFull && addsPendingEntries(keyspace, request.dbIndex, call)) return true;
    const filled = call.command.targetDatabase?.(call.args);
    return needsMemory(call) || (filled !== undefined && keyspace.databases[filled]?.isFull === true);
  });
}

/**
 * As `refusalWhenFull`, while the disks or, without `lacksDisk`, the machines' memory have no space for more data. As above maxmemory, a script
 * that has deleted something may add data, and so may a read of a consumer group. `isStrict` refuses those too, at feature levels
 * whose entries have no allowance that would stop them.
 */
export function refusalWithoutSpace(
  request: Request,
  commands: CommandTable,
  level: number,
  { isStrict, lacksDisk }: { readonly isStrict: boolean; readonly lacksDisk: boolean },
): string | null {
  const error = lacksDisk ? errors.diskNearlyFull : errors.outOfMemory;
  const refusal = refusalOfCalls(request, commands, error, (call) => {
    const { command } = call;
    if (needsMemory(call) || command.storesData?.(call.args) === true) return true;
    return (
      isStrict && (isGroupRead(command) || (command.runsOthers === true && command.group === "scripting"))
    );
  });
  if (refusal === null && request.command.runsOthers === true)
    request.caller = {
      ...request.caller,
      noMemory: true,
      noDiskSpace: lacksDisk && rulesAt(level).logsDiskShortage,
    };
  return refusal;
}

/** Whether a write is one of `DiskSpace.admittedWrites`. Those between nodes always are, because they may complete a deletion. */
export function isAmong(admitted: "all" | "deletions" | "flushes", { command }: Request): boolean {
  if (admitted === "all" || command.name === "flushall" || command.name === "flushdb") return true;
  if (command.group === "raft" && command.isTransaction !== true) return true;
  return admitted === "deletions" && (command.name === "del" || command.name === "unlink");
}

/** The error reply to the write `command` while the cluster runs at a level that does not have it; null when it does. */
function levelRefusal(request: Request, clusterLevel: number): string | null {
  const { name, level = 1 } = request.command;
  if (level <= clusterLevel) return null;
  const { args } = request;
  const first = args[0]?.toLowerCase();
  const isSubcommand = first !== name && args[1]?.toLowerCase() === name;
  return errorFor.levelTooLow(isSubcommand ? `${first}|${name}` : name, level, clusterLevel);
}

/** A transaction with a command that the cluster's level does not have is discarded as a whole. */
function laterCallRefusal(request: Request, commands: CommandTable, level: number): string | null {
  if (rulesAt(level).hasRedis8Commands || request.command.isTransaction !== true) return null;
  for (const { args } of transactionOf(request.args)?.calls ?? []) {
    const name = args[0]!.toLowerCase();
    if (commands.isLaterThan(level, name))
      return errorFor.transactionDiscarded(errorFor.levelTooLow(name, redis8Level, level));
  }
  return null;
}

/** Whether the call is a read of a consumer group on a stream that has very many pending entries. Any other such read drains a backlog. */
function addsPendingEntries(
  keyspace: Pick<Keyspace, "databases">,
  dbIndex: number,
  { args, command }: Invocation,
): boolean {
  if (!isGroupRead(command)) return false;
  return keysOf(command, args).some((at) => {
    const entry = keyspace.databases[dbIndex]?.peek(args[at]!, true);
    const value = entry === undefined || entry.isCold ? null : entry.value;
    return value instanceof StreamValue && value.groups.bytes > coldBytesMax;
  });
}

function isGroupRead({ flags, group }: DataCommand): boolean {
  return group === "stream" && flags.includes("blocking") && flags.includes("write");
}
