// Pipelined commands that go to several shards can run as one cross-shard transaction, which keeps their order in three commits whatever
// their number. This file says which commands can, and how a shard runs its part: as separate commands, unlike those of MULTI, so that
// blocked clients are served in between and each has its own limits.

import { byteStringOf } from "../../base/byte-strings.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { errorFor } from "../../resp/errors.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { DataContext } from "../context.ts";
import { publishCommand } from "../pubsub/publishing.ts";
import { usesNamedKeysOnly } from "../shard-entries/ownership.ts";
import type { CommandTable } from "../table.ts";
import { type InnerCall, transactionOf } from "../transactions/execute.ts";
import { type FoundCall, foundCalls, isTransaction, namedKeysOf } from "./footprint.ts";
import type { NamedKey } from "./text-lists.ts";

/** All replies of a part are in memory at once, on every replica. Changing it needs a feature level. */
const replyBytesMax = 16 * 1024 * 1024;

/** The keys of a command or MULTI that can be in such a transaction, none for PUBLISH; null if it cannot. */
export function pipelinedKeysOf(commands: CommandTable, call: FoundCall): readonly NamedKey[] | null {
  if (call.command === publishCommand) return [];
  const calls = plainCallsOf(commands, call);
  const keys = calls?.flatMap(namedKeysOf) ?? [];
  return keys.length === 0 ? null : keys;
}

/** The command, or those of a MULTI that watches nothing. Null if one may block, publish, or use keys that it does not name. */
function plainCallsOf(commands: CommandTable, call: FoundCall): readonly FoundCall[] | null {
  const transaction = isTransaction(call) ? transactionOf(call.args) : null;
  const calls = transaction?.watched.length === 0 ? foundCalls(commands, transaction.calls) : [call];
  return calls.every(isPlain) ? calls : null;
}

function isPlain({ command, args }: FoundCall): boolean {
  if (command.keySpecs.length === 0 || command.group === "pubsub") return false;
  return usesNamedKeysOnly(command) && command.waits?.(args) !== true;
}

/** Whether the replies may be too large, by the values that the calls name. A fast command returns few elements of a collection. */
export function mayReplyTooMuch(
  keyspace: Keyspace,
  commands: CommandTable,
  calls: readonly InnerCall[],
): boolean {
  let bytes = 0;
  for (const call of foundCalls(commands, calls).flatMap((each) => plainCallsOf(commands, each) ?? [])) {
    const isFast = call.command.flags.includes("fast");
    for (const { dbIndex, key } of namedKeysOf(call)) {
      const entry = keyspace.db(dbIndex).peek(key, true);
      if (entry !== undefined && (!isFast || entry.type === "string")) bytes += entry.recordBytes;
    }
  }
  return bytes > replyBytesMax;
}

const buffer = new ReplyBuffer();

/** Runs calls that are permitted already. Returns their encoded replies. */
export function runSeparately(
  context: DataContext,
  calls: readonly InnerCall[],
  protocol: 2 | 3,
  caller: Caller = context.caller,
): string[] {
  buffer.protocol = protocol;
  return calls.map(({ args, dbIndex }) => {
    const found = context.commands.lookupAt(context.keyspace.level, args);
    if (found.kind === "error") buffer.error(found.text);
    else if (found.command.scope !== "data" || (found.isWrite && !context.isLogged))
      buffer.error(errorFor.unknownCommand(args));
    else context.executeSeparately({ command: found.command, args, dbIndex, caller }, buffer);
    return byteStringOf(buffer.takeAll());
  });
}
