// The databases for which a call needs permission. As in Valkey, a command needs the selected one if it has keys or is in @read, @write or
// @keyspace. A command that differs from that declares `databases`.
//
// The streams of a change feed are in database 0, but have the changes of all databases, so a call that reaches one needs them all.

import { type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import { isTaggedStreamKey } from "../../keyspace/feeds/stream-names.ts";
import type { Command, DatabaseUse } from "../command.ts";
import { keysOf } from "../keys-of.ts";
import type { NamedKey } from "../slots/text-lists.ts";
import { categoriesOf } from "./categories.ts";
import type { Databases } from "./database-set.ts";

export const noDatabases: readonly DatabaseUse[] = [];
export const allDatabases: readonly DatabaseUse[] = [{ databases: "all", position: 0 }];
const singleDatabases = Array.from({ length: databaseCount }, (_, databases) => [{ databases, position: 0 }]);

/** For a call that uses only the selected database. It allocates nothing. */
export function onlyDatabase(dbIndex: number): readonly DatabaseUse[] {
  return singleDatabases[dbIndex] ?? allDatabases;
}

/** What a call needs while `dbIndex` is selected. `definitions` has the change feeds. */
export function databasesOf(
  command: Command,
  args: GivenArguments,
  dbIndex: number,
  definitions: Definitions | null,
): readonly DatabaseUse[] {
  const uses = declaredUses(command, args, dbIndex);
  if (definitions === null || definitions.count("feed") === 0) return uses;
  if (!uses.some(({ databases }) => databases === 0)) return uses;
  if (command.scope === "data" && command.swapsDatabases === true) return allDatabases;
  const texts = stringsOf(args);
  const keys =
    (command.scope === "data" ? command.keysInDatabases?.(texts, dbIndex) : undefined) ??
    keysOf(command, texts).map((at) => ({ dbIndex, key: texts[at]! }));
  return keys.some((key) => databasesOfKey(key, definitions) === "all") ? allDatabases : uses;
}

/** The databases whose data a key holds. O(feeds). */
export function databasesOfKey({ dbIndex, key }: NamedKey, definitions: Definitions | null): Databases {
  if (dbIndex !== 0 || definitions === null) return dbIndex;
  for (const [name] of definitions.entries("feed"))
    if (key === name || isTaggedStreamKey(name, key)) return "all";
  return dbIndex;
}

function declaredUses(command: Command, args: GivenArguments, dbIndex: number): readonly DatabaseUse[] {
  const { databases } = command;
  if (typeof databases === "function") return databases(stringsOf(args), dbIndex);
  if (databases === "all") return allDatabases;
  return databases === "selected" || usesSelected(command) ? onlyDatabase(dbIndex) : noDatabases;
}

function usesSelected(command: Command): boolean {
  // The key specifications of Pub/Sub describe channels.
  return (command.keySpecs.length > 0 && command.group !== "pubsub") || categoriesOf(command).some(isOfData);
}

function isOfData(category: string): boolean {
  return category === "read" || category === "write" || category === "keyspace";
}
