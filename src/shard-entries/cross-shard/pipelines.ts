// Pipelined commands that go to several shards can run as one cross-shard transaction, which keeps their order in three commits whatever
// their number. This file says which commands can, and how a shard runs its part: as separate commands, unlike those of MULTI, so that
// blocked clients are served in between and each has its own limits.

import { byteStringOf } from "../../base/byte-strings.ts";
import type { PartScope } from "../../engine/slots/attempts.ts";
import { isScript } from "../../engine/slots/named-keys.ts";
import { type InnerCall, transactionOf } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import { workErrorFor } from "../../resp/work-errors.ts";
import { type DataCommand, goesThroughLog } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { usesNamedKeysOnly } from "../../engine/slots/ownership.ts";
import type { CommandTable } from "../../engine/table.ts";
import {
  type FoundCall,
  foundCalls,
  idOfKey,
  isTransaction,
  namedKeysOf,
} from "../../engine/slots/footprint.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";

/** All replies of a part are in memory at once, on every replica. Changing it needs a feature level. */
export const replyBytesMax = 16 * 1024 * 1024;
/** Commands such as SETRANGE make values that are far larger than their arguments. Beyond this, the rest of a part is refused. */
export const actualReplyBytesMax = 4 * replyBytesMax;

/** The keys of a command or MULTI that can be in such a transaction, none for PUBLISH; null if it cannot. */
export function pipelinedKeysOf(commands: CommandTable, call: FoundCall): readonly NamedKey[] | null {
  if (isPublish(call)) return [];
  const calls = callsWithin(commands, call);
  const keys = calls.every((each) => isPlain(each) || isScript(each)) ? calls.flatMap(namedKeysOf) : [];
  return keys.length === 0 ? null : keys;
}

/** Whether the call sends a message to all shards. */
export function isPublish({ command }: FoundCall): boolean {
  return command.channels !== undefined && command.keySpecs.length === 0;
}

/** The scripts of a call that can be in such a transaction. They have to be tried first (pipelined-scripts.ts). */
export function pipelinedScriptsOf(commands: CommandTable, call: FoundCall): readonly FoundCall[] {
  return callsWithin(commands, call).filter(isScript);
}

/** The command, or those of a MULTI that watches nothing. */
function callsWithin(commands: CommandTable, call: FoundCall): readonly FoundCall[] {
  const transaction = isTransaction(call) ? transactionOf(call.args) : null;
  return transaction?.watched.length === 0 ? foundCalls(commands, transaction.calls) : [call];
}

/** As `callsWithin`; null unless all are plain. */
function plainCallsOf(commands: CommandTable, call: FoundCall): readonly FoundCall[] | null {
  const calls = callsWithin(commands, call);
  return calls.every(isPlain) ? calls : null;
}

/** False if the call may block, publish, or use keys that it does not name. */
export function isPlain({ command, args }: FoundCall): boolean {
  if (command.keySpecs.length === 0 || command.group === "pubsub") return false;
  return usesNamedKeysOnly(command) && command.waits?.(args) !== true;
}

/** Whether the replies may be too large, by the values that the calls name and the arguments of earlier writes to them. A fast command returns few elements of a collection. */
export function mayReplyTooMuch(
  keyspace: Keyspace,
  commands: CommandTable,
  calls: readonly InnerCall[],
): boolean {
  return estimateOfReplies(keyspace, commands, calls).bytes > replyBytesMax;
}

/** Whether the coordinator may be unable to hold the replies. Sent separately, each reply can pass through it in parts. */
export function mayExceedReplyLimit(
  { caller, commands, keyspace }: DataContext,
  calls: readonly InnerCall[],
): boolean {
  if (caller.replyBytesMax === undefined) return false;
  const { bytes, poppedBytes } = estimateOfReplies(keyspace, commands, calls);
  return bytes + poppedBytes > caller.replyBytesMax;
}

/** `poppedBytes` is the most that the fast commands can remove from collections and return. */
function estimateOfReplies(
  keyspace: Keyspace,
  commands: CommandTable,
  calls: readonly InnerCall[],
): { readonly bytes: number; readonly poppedBytes: number } {
  const poppedSizes = new Map<string, number>();
  let bytes = 0;
  const writtenBytes = new Map<string, number>();
  for (const call of foundCalls(commands, calls).flatMap((each) => plainCallsOf(commands, each) ?? [])) {
    const { flags } = call.command;
    const addedBytes = flags.includes("write") ? call.args.reduce((sum, { length }) => sum + length, 0) : 0;
    for (const named of namedKeysOf(call)) {
      const entry = keyspace.db(named.dbIndex).peek(named.key, true);
      const earlierBytes = writtenBytes.get(idOfKey(named)) ?? 0;
      writtenBytes.set(idOfKey(named), earlierBytes + addedBytes);
      if (addedBytes === 0) bytes += earlierBytes;
      if (entry !== undefined && (!flags.includes("fast") || entry.type === "string"))
        bytes += entry.recordBytes;
      else if (call.command.keySpecs.some(returnsRemoved))
        poppedSizes.set(idOfKey(named), (entry?.recordBytes ?? 0) + earlierBytes);
    }
  }
  return { bytes, poppedBytes: poppedSizes.values().reduce((sum, size) => sum + size, 0) };
}

function returnsRemoved({ flags }: DataCommand["keySpecs"][number]): boolean {
  return flags.includes("access") && flags.includes("delete");
}

/** Replies up to this size do not count towards the coordinator's limit. Those of a whole transaction have 1 MB at most. */
const smallReplyBytesMax = 512;

const buffer = new ReplyBuffer();

/** How separate calls run. `at` is the place of one among them. */
interface Separation {
  readonly caller: Caller;
  readonly before?: (at: number) => void;
  readonly scopeOf?: (call: FoundCall, at: number) => PartScope;
}

/** Runs calls that are permitted already, each in its scope if there is `scopeOf`. Returns their encoded replies. */
export function runSeparately(
  context: DataContext,
  calls: readonly InnerCall[],
  protocol: 2 | 3,
  { before, caller, scopeOf }: Separation = context,
): string[] {
  const { level, rules } = context.keyspace;
  buffer.protocol = protocol;
  buffer.isUnheard = context.reply === noReply || context.reply.isUnheard === true;
  let bytes = 0;
  // A part that was tried has kept to the limit then.
  let heldBytesLeft = scopeOf === undefined ? context.caller.replyBytesMax : undefined;
  return calls.map(({ args, dbIndex }, at) => {
    before?.(at);
    const found = context.commands.lookupAt(level, args);
    if (found.kind === "error") buffer.error(found.text);
    else if (found.command.scope !== "data" || (found.isWrite && !context.isLogged))
      buffer.error(errorFor.unknownCommand(args));
    else {
      // It may be this shard's share of a command, whose other shares run whatever happens here. If a limit could stop it, it was tried.
      const isAdmitted = rules.widensPipelines && found.isWrite && found.command.split !== undefined;
      const own = heldBytesLeft === undefined ? caller : { ...caller, replyBytesMax: heldBytesLeft };
      const call = { command: found.command, args, dbIndex, caller: own, isAdmitted };
      if (bytes > actualReplyBytesMax && !isAdmitted) buffer.error(crossShardErrors.repliesTookTooMuch);
      else if (scopeOf === undefined) context.executeSeparately(call, buffer);
      else context.within(scopeOf(call, at), () => context.executeSeparately(call, buffer));
      if (heldBytesLeft !== undefined) heldBytesLeft = leftAfterReply(context.commands, call, heldBytesLeft);
    }
    bytes += buffer.sizeBytes;
    return byteStringOf(buffer.takeAll());
  });
}

/** What the coordinator can hold beside the reply in `buffer`. A write has been refused if its reply is too large; a read is refused here. */
function leftAfterReply(commands: CommandTable, call: FoundCall, leftBytes: number): number {
  const { sizeBytes } = buffer;
  // All replicas must come to the same limit for the next call.
  if (sizeBytes <= smallReplyBytesMax || callsWithin(commands, call).some(mayDifferBetweenNodes))
    return leftBytes;
  if (sizeBytes <= leftBytes || goesThroughLog(call.command))
    return Math.max(smallReplyBytesMax, leftBytes - sizeBytes);
  buffer.takeAll();
  buffer.error(workErrorFor.replyNotHeld(leftBytes));
  return leftBytes;
}

function mayDifferBetweenNodes({ command }: FoundCall): boolean {
  return command.differsBetweenNodes !== undefined;
}
