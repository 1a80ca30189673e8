// Whether a command may add what its arguments bring to a collection that is nearly as large as one can be. It is asked before it
// changes anything, so that all of its elements come or none.

import { HashValue } from "../../values/hash/hash-value.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import type { Database } from "../../keyspace/database.ts";
import type { CommandFacts, KeySpec } from "../command.ts";
import { keysOf } from "../keys-of.ts";

const groups: ReadonlySet<string> = new Set(["set", "hash", "sorted-set", "geo"]);
/** What an argument may take beside its bytes, and a number that is counted up beside its own. */
const bytesBeside = 64;

/** Takes time by the count of arguments. */
export function hasRoomForArguments(db: Database, command: CommandFacts, args: readonly string[]): boolean {
  if (!groups.has(command.group)) return true;
  const keySpecs = command.keySpecs.filter(letsGrow);
  if (keySpecs.length === 0) return true;
  let bytes = 0;
  for (const arg of args) bytes += arg.length + bytesBeside;
  return keysOf({ ...command, keySpecs }, args).every((position) => {
    const value = db.peek(args[position] ?? "")?.object ?? null;
    const mayBeFull =
      value instanceof HashValue || value instanceof SetValue || value instanceof SortedSetValue;
    return !mayBeFull || value.hasRoomFor(args.length, bytes);
  });
}

/** The command adds to what the keys hold. */
function letsGrow({ flags }: KeySpec): boolean {
  return flags.includes("RW") && (flags.includes("insert") || flags.includes("update"));
}
