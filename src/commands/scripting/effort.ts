// The charge for a script's commands below feature level 9. It decides where stored log entries stop, so it must not change; from level 9
// on each command declares its own (commands/costs).
//
// What commands of a script cost it beside their arguments and their reply. Nearly all are quick, or answer with what they have looked
// at. Those here look through far more: a loop of them would hold up all nodes for hours, and again at each restart, as the script is
// in the log. How much they look at follows from the data, so that every replica comes to the same number.
//
// Counted in members of a collection, each worth about 25 ns of work.

import type { Database } from "../../keyspace/database.ts";
import { lengthOf } from "../../values/string/string-value.ts";
import { isString } from "../../values/value.ts";
import { keysOf } from "../../engine/keys-of.ts";
import type { FoundCommand } from "../../engine/table.ts";

/**
 * `database`: every key; `members`: all members of all its keys; `fewest`: those of the smallest, in each of the others; `bytes`: of
 * its strings; `table`: each byte of one string with each of the other; `registers`: those of HyperLogLogs.
 */
type Extent = "database" | "members" | "fewest" | "bytes" | "table" | "registers";

/** Steps of the engine that a member costs. */
export const stepsPerMember = 4;

const bytesPerMember = 16;
const cellsPerMember = 4;
const membersPerHyperLogLog = 6000;

const extents: ReadonlyMap<string, Extent> = new Map([
  ["keys", "database"],
  ["sort", "members"],
  ["sort_ro", "members"],
  ["sunion", "members"],
  ["sunionstore", "members"],
  ["sdiff", "members"],
  ["sdiffstore", "members"],
  ["zunion", "members"],
  ["zunionstore", "members"],
  ["zdiff", "members"],
  ["zdiffstore", "members"],
  ["lrem", "members"],
  ["lpos", "members"],
  ["linsert", "members"],
  ["copy", "members"],
  ["sinter", "fewest"],
  ["sintercard", "fewest"],
  ["sinterstore", "fewest"],
  ["zinter", "fewest"],
  ["zintercard", "fewest"],
  ["zinterstore", "fewest"],
  ["bitcount", "bytes"],
  ["bitop", "bytes"],
  ["lcs", "table"],
  ["pfcount", "registers"],
  ["pfmerge", "registers"],
]);

/** Whether the command is one of these. */
export function takesEffort({ fullName }: FoundCommand): boolean {
  return extents.has(fullName);
}

/** Members that a command of these looks at, or what is as much work; 0 for any other. */
export function effortOf({ fullName, command }: FoundCommand, args: readonly string[], db: Database): number {
  const extent = extents.get(fullName);
  if (extent === undefined) return 0;
  if (extent === "database") return db.size;
  const keys = keysOf(command, args).map((position) => args[position] as string);
  if (extent === "registers") return keys.length * membersPerHyperLogLog;
  const isStoring = fullName.endsWith("store");
  const sizes = keys.slice(isStoring ? 1 : 0).map((key) => sizeAt(db, key, extent));
  const sum = sizes.reduce((total, size) => total + size, 0);
  if (extent === "members") return sum;
  if (extent === "bytes") return Math.ceil(sum / bytesPerMember);
  if (extent === "fewest") return sizes.length === 0 ? 0 : Math.min(...sizes) * sizes.length;
  return Math.ceil(sizes.reduce((product, size) => product * size, 1) / cellsPerMember);
}

/** Members, or bytes where those count; 0 where the command finds nothing of its kind. */
function sizeAt(db: Database, key: string, extent: Extent): number {
  const value = db.peek(key)?.value;
  if (value === undefined) return 0;
  const countsBytes = extent === "bytes" || extent === "table";
  if (isString(value)) return countsBytes ? lengthOf(value) : 0;
  return countsBytes ? 0 : value.size;
}
