// Which keys a command uses: to find their shards, to lock them, and to keep the command away from the locks of others.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { databaseCount, type Keyspace } from "../../keyspace/keyspace.ts";
import type { Footprint } from "../../shard-state/lock-set.ts";
import type { Invocation } from "../call-refusal.ts";
import { hasHiddenKeys, keysOf } from "../keys-of.ts";
import { keysTouched } from "../shard-entries/ownership.ts";
import type { CommandTable } from "../table.ts";
import { type InnerCall, transactionOf } from "../transactions/execute.ts";
import type { NamedKey } from "./text-lists.ts";

/** A data command with its database. */
export interface FoundCall extends Invocation, InnerCall {}

/** Those of `calls` that name a data command. */
export function foundCalls(commands: CommandTable, calls: readonly InnerCall[]): FoundCall[] {
  return calls.flatMap(({ args, dbIndex }) => {
    const found = commands.lookup(args);
    return found.kind === "command" && found.command.scope === "data"
      ? [{ command: found.command, args, dbIndex }]
      : [];
  });
}

/** MULTI ... EXEC, as one command. */
export function isTransaction({ command }: Invocation): boolean {
  return command.name === "raft.exec" || command.name === "raft.exec_ro";
}

/** EVAL, FCALL and their variants. */
export function isScript({ command }: Invocation): boolean {
  return command.group === "scripting" && command.runsOthers === true;
}

/** SORT with a pattern. */
export function readsByPattern({ command, args }: Invocation): boolean {
  return hasHiddenKeys(command) && args.some((arg, at) => at > 1 && arg.includes("*"));
}

/** Whether a command, which is no transaction, may use keys that it does not name. */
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
  // Keys must not arrive in a shard that is locked as a whole. The empty name conflicts with that lock, and with next to no other.
  if (command.name === "raft.move") return { keys: args[1] === "accept" ? [""] : [], isWhole: false };
  const calls = isTransaction(call) ? foundCalls(commands, transactionOf(args)?.calls ?? []) : [call];
  return { keys: [...keysTouched(commands, command, args)], isWhole: calls.some(usesAnyKey) };
}

/** Whether a prepared transaction has locked a key that the call may use. */
export function isLocked({ shard }: Keyspace, commands: CommandTable, call: Invocation): boolean {
  if (shard === null || shard.transactions.prepared.size === 0) return false;
  return shard.transactions.locks.overlaps(footprintOf(commands, call));
}

/** The keys that a client's command names, each in the database where it is used. */
export function namedKeysOf({ command, args, dbIndex }: FoundCall): NamedKey[] {
  const keys = keysOf(command, args).map((at) => ({ dbIndex, key: args[at]! }));
  // A shard channel belongs where a key of its name would be.
  if (command.group === "pubsub" && command.keySpecs.length > 0) return [{ dbIndex, key: args[1]! }];
  if (command.name === "move") return [...keys, { dbIndex: databaseIn(args[2], dbIndex), key: args[1]! }];
  if (command.name !== "copy") return keys;
  const option = args.findLastIndex((arg, at) => at > 2 && arg.toLowerCase() === "db");
  return [keys[0]!, { dbIndex: option < 0 ? dbIndex : databaseIn(args[option + 1], dbIndex), key: args[2]! }];
}

/** A text that is the same for equal keys, and for no others. */
export function idOfKey({ dbIndex, key }: NamedKey): string {
  return `${dbIndex} ${key}`;
}

function databaseIn(text: string | undefined, otherwise: number): number {
  const index = parseSafeInteger(text ?? "");
  return index !== null && index >= 0 && index < databaseCount ? index : otherwise;
}
