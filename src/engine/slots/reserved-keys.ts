// Which commands must wait for a reservation (commands/waiting/reservations.ts): those that may remove or replace its element.

import type { Footprint } from "../../shard-state/lock-set.ts";
import { goesThroughLog, type RunnableCommand } from "../command.ts";
import type { CommandTable } from "../table.ts";
import { transactionOf } from "../transactions/codec.ts";
import { isBlockedGuard, type WatchedKey } from "../transactions/watch-tokens.ts";
import { isTransaction } from "./footprint.ts";
import { type FoundCall, foundCalls, isScript, namedKeysOf } from "./named-keys.ts";

const queueGroups: ReadonlySet<string> = new Set(["list", "sorted-set", "stream"]);

/** Whether the command writes, other than by adding elements to a list, a sorted set or a stream. */
export function mayTakeElements(command: RunnableCommand): boolean {
  if (command.scope !== "data" || command.internal === true || !command.flags.includes("write")) return false;
  if (!command.flags.includes("denyoom") || !queueGroups.has(command.group)) return true;
  return command.keySpecs.some(({ flags }) => flags.includes("OW") || flags.includes("delete"));
}

/**
 * The keys from which the calls of a transaction may take elements. None count for the transaction of a blocked client, which may be what
 * they are reserved for. With `checksScripts`, the calls that scripts make are checked when they run; otherwise their declared keys count.
 */
export function keysTakenBy(
  { calls, watched }: { readonly calls: readonly FoundCall[]; readonly watched: readonly WatchedKey[] },
  checksScripts: boolean,
): Footprint {
  const takers = watched.some(isBlockedGuard)
    ? []
    : calls.filter((call) =>
        isScript(call) ? !checksScripts && goesThroughLog(call.command) : mayTakeElements(call.command),
      );
  return {
    keys: takers.flatMap(namedKeysOf).map(({ key }) => key),
    isWhole: takers.some(({ command }) => command.usesAllKeys !== undefined),
  };
}

/** As `keysTakenBy`, for one command or MULTI. */
export function keysTakenByCall(commands: CommandTable, call: FoundCall, checksScripts: boolean): Footprint {
  const transaction = isTransaction(call) ? transactionOf(call.args) : null;
  const calls = transaction === null ? [call] : foundCalls(commands, transaction.calls);
  return keysTakenBy({ calls, watched: transaction?.watched ?? [] }, checksScripts);
}
