// Which values a call may need, as far as its arguments tell. Deleting, replacing and expiring a key need none.

import type { KeyEntry } from "../keyspace/key-entry.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { collectionTypeOfGroup, valueTypes } from "../values/table.ts";
import { hasHiddenKeys, keysOfSpec } from "./keys-of.ts";
import type { CarriedCalls } from "./shard-facts.ts";
import { idOfKey } from "./slots/footprint.ts";
import { type FoundCall, foundCalls, namedKeysOf } from "./slots/named-keys.ts";
import type { NamedKey } from "./slots/text-lists.ts";
import type { CommandTable } from "./table.ts";
import { transactionOf } from "./transactions/codec.ts";
import type { KeySpec } from "./key-specs.ts";

/** Some keys whose values cannot be read. */
export interface UnreadableKeys {
  has(entry: KeyEntry): boolean;
  /** Those of one database. */
  entriesIn(dbIndex: number): readonly KeyEntry[];
}

interface Lookup {
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
}

/** What a call does to the values of that specification's keys. */
export function valueFlagsOf(spec: KeySpec, args: readonly string[]): readonly string[] {
  return spec.comparesValue === true ? ["RW"] : (spec.flagsOf?.(args) ?? spec.flags);
}

/** By the flags of a key specification: not if the key is only overwritten or removed. */
export function needsValue(flags: readonly string[]): boolean {
  return flags.includes("access") || !(flags.includes("OW") || flags.includes("RM"));
}

/** The first of `unreadable` whose value the call may need; null if there is none. A script may need its declared keys. */
export function neededKeyAmong(lookup: Lookup, call: FoundCall, unreadable: UnreadableKeys): NamedKey | null {
  const removed = new Set<string>();
  for (const each of callsIn(lookup.commands, call)) {
    const { args, command, dbIndex } = each;
    const database = lookup.keyspace.databases[dbIndex];
    if (database === undefined) continue;
    const isNeeded = (key: string): boolean => {
      const entry = database.peek(key, true);
      return entry !== undefined && !removed.has(idOfKey({ dbIndex, key })) && unreadable.has(entry);
    };
    // The length of a string is metadata only while it has a value.
    const ignoresValues = command.ignoresValues === true && command.group !== "string";
    const key = ignoresValues ? undefined : keysWith(each, needsValue).find(isNeeded);
    if (key !== undefined) return { dbIndex, key };
    const mayFind = finderOf(each);
    const found =
      mayFind === null
        ? undefined
        : unreadable.entriesIn(dbIndex).find((entry) => mayFind(entry) && isNeeded(entry.key));
    if (found !== undefined) return { dbIndex, key: found.key };
    // An overwrite may depend on a condition, unless the arguments have no room for one.
    const isGone = (flags: readonly string[]): boolean =>
      flags.includes("RM") ||
      (flags.includes("OW") &&
        command.keySpecs.length === 1 &&
        args.length === 3 &&
        !flags.includes("insert"));
    for (const gone of keysWith(each, isGone)) removed.add(idOfKey({ dbIndex, key: gone }));
  }
  return null;
}

/** The keys that the arguments of a call name, and that it may change. */
export function writtenKeysOf(commands: CommandTable, call: FoundCall): NamedKey[] {
  return callsIn(commands, call).flatMap((each) => {
    const names = new Set(keysWith(each, (flags) => !flags.includes("RO")));
    return each.command.effects === undefined ? [] : namedKeysOf(each).filter(({ key }) => names.has(key));
  });
}

/** The calls that a transaction or another internal command carries; null for any other command. */
export function carriedBy({ args, command, dbIndex }: FoundCall): CarriedCalls | null {
  if (command.isTransaction === true) return transactionOf(args);
  if (command.innerCall !== undefined)
    return { calls: [{ dbIndex, args: command.innerCall(args) }], watched: [] };
  return command.carriedCalls?.(args) ?? null;
}

/** The calls that it carries, or else itself. */
export function callsIn(commands: CommandTable, call: FoundCall): FoundCall[] {
  const carried = carriedBy(call);
  return carried === null ? [call] : foundCalls(commands, carried.calls);
}

function keysWith({ args, command }: FoundCall, accepts: (flags: readonly string[]) => boolean): string[] {
  return command.keySpecs.flatMap((spec) =>
    accepts(valueFlagsOf(spec, args)) ? (keysOfSpec(spec, args) ?? []).map((at) => args[at]!) : [],
  );
}

/** For a command that finds keys by patterns or by labels: whether it may find this one. Null for other commands. */
function finderOf({ args, command }: FoundCall): ((entry: KeyEntry) => boolean) | null {
  const record = collectionTypeOfGroup(command.group);
  if (record?.labelsOf !== undefined && command.keySpecs.length === 0)
    return ({ type }) => valueTypes[type] === record;
  if (!hasHiddenKeys(command)) return null;
  const prefixes = args.slice(2).flatMap((arg) => (arg.includes("*") ? arg.slice(0, arg.indexOf("*")) : []));
  return ({ key }) => prefixes.some((prefix) => key.startsWith(prefix));
}
