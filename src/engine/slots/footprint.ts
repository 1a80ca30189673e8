// Which keys a command uses: to find their shards, to lock them, and to check them against the locks of transactions.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Footprint } from "../../shard-state/lock-set.ts";
import { pinOfKey, type Pins, slotOfKey } from "../../shard-state/pins.ts";
import type { Transactions } from "../../shard-state/transactions.ts";
import type { Invocation } from "../call-refusal.ts";
import { hasHiddenKeys } from "../keys-of.ts";
import { transactionOf } from "../transactions/codec.ts";
import { keysTouched } from "./ownership.ts";
import type { CommandTable } from "../table.ts";
import { type FoundCall, foundCalls, isScript, namedKeysOf, pinOfCall } from "./named-keys.ts";
import type { NamedKey } from "./text-lists.ts";

export { type FoundCall, foundCalls, isScript, namedKeysOf } from "./named-keys.ts";

/** MULTI ... EXEC, as one command. */
export function isTransaction({ command }: Invocation): boolean {
  return command.isTransaction === true;
}

/** SORT with a pattern. */
export function readsByPattern(call: Invocation): boolean {
  return hasHiddenKeys(call.command) && call.args.some((arg, at) => at > 1 && arg.includes("*"));
}

/** Whether a command other than a transaction may use keys that it does not name. */
export function usesAnyKey(call: Invocation): boolean {
  return call.command.usesAllKeys !== undefined || isScript(call) || readsByPattern(call);
}

/** The keys that must not be locked when a call begins. */
export interface CallFootprint extends Footprint {
  /** The locks whose keys its scripts may use without declaring them; null if it has no script. */
  readonly reach: Footprint | null;
  /** The id of the transaction whose own locks do not count. */
  readonly transactionId?: string | undefined;
}

/** What decides the footprint of a call. */
type LockRules = Pick<Keyspace, "pins" | "rules">;

/** The footprint of any call, also of a transaction or an internal command. */
export function footprintOf(
  { pins, rules }: LockRules,
  commands: CommandTable,
  call: FoundCall,
): CallFootprint {
  const { command, args } = call;
  if (command.usedKeys !== undefined) {
    const { keys, isWhole, transactionId } = command.usedKeys(args);
    return { keys: keys.map(({ key }) => key), isWhole, reach: null, transactionId };
  }
  if (command.footprint !== undefined) return { ...command.footprint(args, rules), reach: null };
  const calls = isTransaction(call) ? foundCalls(commands, transactionOf(args)?.calls ?? []) : [call];
  const keys = [...keysTouched(commands, command, args)];
  const open = calls.filter(usesAnyKey);
  if (open.length === 0 || !rules.checksLocksInScripts)
    return { keys, isWhole: open.length > 0, reach: null };
  const certain = unnamedKeysOf(
    pins,
    open.filter((each) => !isScript(each)),
  );
  const reach = open.some(isScript) ? unnamedKeysOf(pins, open.filter(isScript)) : null;
  return { keys: [...keys, ...certain.keys], isWhole: certain.isWhole, reach };
}

/** For calls that may use keys which they do not name: the locks of their pins, if each is confined to one; else the whole shard. */
function unnamedKeysOf(pins: Pins, calls: readonly FoundCall[]): Footprint {
  const names = calls.map((call) => pinOfCall(pins, call));
  return { keys: names.filter((name) => name !== null), isWhole: names.includes(null) };
}

/** The names that a part with these keys locks. One more for each pin makes its scripts wait, and also a migration of its slot. */
export function lockedNamesOf(pins: Pins, keys: readonly NamedKey[]): string[] {
  const pinned = new Set(keys.flatMap(({ dbIndex, key }) => pinOfKey(pins, dbIndex, key) ?? []));
  return [...keys.map(({ key }) => key), ...pinned];
}

/** Whether a prepared transaction has locked a key that the call needs in order to begin. The same on all replicas. */
export function isLocked(keyspace: Keyspace, commands: CommandTable, call: FoundCall): boolean {
  const transactions = keyspace.shard?.transactions;
  if (transactions === undefined || transactions.locks.isEmpty) return false;
  const footprint = footprintOf(keyspace, commands, call);
  return meetsLocks(transactions, footprint);
}

function meetsLocks(transactions: Transactions, footprint: CallFootprint): boolean {
  const { reach, transactionId = "" } = footprint;
  return transactions.isLockedFor(transactionId, footprint) || (reach !== null && transactions.locks.isWhole);
}

/** Whether a call should wait for locks: also for those within the reach of its scripts, unless they are abandoned. */
export function awaitsLocks(transactions: Transactions, footprint: CallFootprint): boolean {
  const { abandonedLocks, locks } = transactions;
  const { reach } = footprint;
  return (
    meetsLocks(transactions, footprint) || (reach !== null && locks.overlapsExcept(abandonedLocks, reach))
  );
}

/** A locked key that a call within a script would use; null if there is none. For a command on all keys, any locked key. */
export function lockedKeyOf(keyspace: Keyspace, call: FoundCall): string | null {
  const { pins, shard } = keyspace;
  if (shard === null || shard.transactions.prepared.size === 0) return null;
  const { locks } = shard.transactions;
  // A lock on the same name in another database does not count in a pinned one.
  const named = namedKeysOf(call).find(
    ({ dbIndex, key }) => locks.has(key) && locks.has(pinOfKey(pins, dbIndex, key) ?? key),
  );
  if (named !== undefined) return named.key;
  if (readsByPattern(call)) {
    // Its patterns stay in the slot of the sorted key.
    const key = call.args[1]!;
    const slot = slotOfKey(pins, call.dbIndex, key);
    return shard.hasLocksIn([{ first: slot, last: slot }]) ? key : null;
  }
  if (!usesAnyKey(call) || !locks.overlaps(unnamedKeysOf(pins, [call]))) return null;
  const [any = ""] = locks.keys;
  return any;
}

/** A text that identifies a key with its database. */
export function idOfKey({ dbIndex, key }: NamedKey): string {
  return `${dbIndex} ${key}`;
}
