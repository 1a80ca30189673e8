// Checks whether a command could make a collection exceed its size limit. The check runs before the command changes anything, so that
// the command adds all of its elements or none.

import type { Database } from "../../keyspace/database.ts";
import { collectionTypeOfGroup, collectionTypes } from "../../values/table.ts";
import { isString } from "../../values/value.ts";
import type { CommandFacts } from "../command.ts";
import type { KeySpec } from "../key-specs.ts";
import { keysOf } from "../keys-of.ts";

/** What an argument may take in addition to its bytes. It also covers a number that grows when it is incremented. */
const argumentOverheadBytes = 64;

/** Whether all arguments would fit into each collection that the command adds to. O(arguments). */
export function fitsSizeLimit(db: Database, command: CommandFacts, args: readonly string[]): boolean {
  if (collectionTypeOfGroup(command.group)?.canGrowBy === undefined) return true;
  const keySpecs = command.keySpecs.filter(mayGrow);
  if (keySpecs.length === 0) return true;
  let bytes = 0;
  for (const arg of args) bytes += arg.length + argumentOverheadBytes;
  return keysOf({ ...command, keySpecs }, args).every((position) => {
    const value = db.peek(args[position] ?? "")?.object ?? null;
    if (value === null || isString(value)) return true;
    return collectionTypes[value.type].canGrowBy?.(value, args.length, bytes) ?? true;
  });
}

function mayGrow({ flags }: KeySpec): boolean {
  return flags.includes("RW") && (flags.includes("insert") || flags.includes("update"));
}
