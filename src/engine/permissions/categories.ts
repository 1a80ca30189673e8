// The ACL categories of a command, from its facts: COMMAND INFO and COMMAND LIST show them, permissions go by them.

import { documentsLevel } from "../../base/version.ts";
import { typeRecords } from "../../values/table.ts";
import type { Command, CommandFlag, CommandGroup } from "../command.ts";

/** In the order in which Redis prints them. */
const redisCategories: readonly string[] = [
  "keyspace",
  "read",
  "write",
  "set",
  "sortedset",
  "list",
  "hash",
  "string",
  "bitmap",
  "hyperloglog",
  "geo",
  "stream",
  "pubsub",
  "admin",
  "fast",
  "slow",
  "blocking",
  "dangerous",
  "connection",
  "transaction",
  "scripting",
];

/** All categories; the last one is vlot's own. */
export const categoryNames: readonly string[] = [
  ...new Set([
    ...redisCategories,
    ...typeRecords.flatMap(({ commandGroups }) => Object.values(commandGroups)),
    "search",
    "raft",
  ]),
];

const byGroup: Readonly<Partial<Record<CommandGroup, string>>> = {
  ...Object.fromEntries(typeRecords.flatMap(({ commandGroups }) => Object.entries(commandGroups))),
  connection: "connection",
  generic: "keyspace",
  raft: "raft",
  scripting: "scripting",
  search: "search",
  transactions: "transaction",
};

const byFlag: Readonly<Partial<Record<CommandFlag, readonly string[]>>> = {
  write: ["write"],
  readonly: ["read"],
  admin: ["admin", "dangerous"],
  pubsub: ["pubsub"],
  fast: ["fast"],
  blocking: ["blocking"],
};

/** The first feature level whose builds know the category; 0 for one that belongs to no value type, or is unknown. */
export function levelOfCategory(name: string): number {
  if (name === "search") return documentsLevel;
  return typeRecords.find(({ commandGroups }) => Object.values(commandGroups).includes(name))?.level ?? 0;
}

const known = new WeakMap<Command, readonly string[]>();

/** A command's categories without `@`, in Redis' order. */
export function categoriesOf(command: Command): readonly string[] {
  let categories = known.get(command);
  if (categories === undefined) {
    categories = findCategories(command);
    known.set(command, categories);
  }
  return categories;
}

function findCategories(command: Command): readonly string[] {
  const found = new Set(command.categories);
  const fromGroup = categoryOfGroup(command);
  if (fromGroup !== undefined) found.add(fromGroup);
  for (const flag of command.flags) {
    // A script reads and writes what it likes; Redis keeps those commands out of @read.
    if (flag === "readonly" && command.group === "scripting") continue;
    for (const name of byFlag[flag] ?? []) found.add(name);
  }
  if (!found.has("fast")) found.add("slow");
  return categoryNames.filter((name) => found.has(name));
}

function categoryOfGroup({ scope, group, categories }: Command): string | undefined {
  // A container does nothing itself, so Redis puts it in no category but @slow.
  if (scope === "container") return undefined;
  // SORT and WAIT are generic, but in the categories of the types that it sorts, and of connections.
  if (group === "generic" && categories?.some((name) => name === "set" || name === "connection") === true)
    return undefined;
  return byGroup[group];
}
