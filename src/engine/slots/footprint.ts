// Which keys a command uses: to find their shards, to lock them, and to check them against the locks of transactions.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Footprint } from "../../sharding/state/lock-set.ts";
import type { Invocation } from "../call-refusal.ts";
import { hasHiddenKeys } from "../keys-of.ts";
import { transactionOf } from "../transactions/codec.ts";
import { keysTouched } from "./ownership.ts";
import type { CommandTable } from "../table.ts";
import { foundCalls, isScript } from "./named-keys.ts";
import type { NamedKey } from "./text-lists.ts";

export { type FoundCall, foundCalls, isScript, namedKeysOf } from "./named-keys.ts";

/** MULTI ... EXEC, as one command. */
export function isTransaction({ command }: Invocation): boolean {
  return command.isTransaction === true;
}

/** SORT with a pattern. */
export function readsByPattern({ command, args }: Invocation): boolean {
  return hasHiddenKeys(command) && args.some((arg, at) => at > 1 && arg.includes("*"));
}

/** Whether a command other than a transaction may use keys that it does not name. */
export function usesAnyKey(call: Invocation): boolean {
  return call.command.usesAllKeys === true || isScript(call) || readsByPattern(call);
}

/** The keys that must not be locked when the call runs. */
export function footprintOf(commands: CommandTable, call: Invocation): Footprint {
  const { command, args } = call;
  if (command.usedKeys !== undefined) {
    const { keys, isWhole } = command.usedKeys(args);
    return { keys: keys.map(({ key }) => key), isWhole };
  }
  if (command.footprint !== undefined) return command.footprint(args);
  const calls = isTransaction(call) ? foundCalls(commands, transactionOf(args)?.calls ?? []) : [call];
  return { keys: [...keysTouched(commands, command, args)], isWhole: calls.some(usesAnyKey) };
}

/** Whether a prepared transaction has locked a key that the call may use. */
export function isLocked({ shard }: Keyspace, commands: CommandTable, call: Invocation): boolean {
  if (shard === null || shard.transactions.prepared.size === 0) return false;
  return shard.transactions.locks.overlaps(footprintOf(commands, call));
}

/** A text that identifies a key with its database. */
export function idOfKey({ dbIndex, key }: NamedKey): string {
  return `${dbIndex} ${key}`;
}
