// The number of a database as SELECT, MOVE and COPY read it: a C int, then a database that there is.

import { parseInt64 } from "../base/numbers/parse-integer.ts";
import type { DatabaseUse } from "../engine/command.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import { errorFor, errors } from "../resp/errors.ts";

const int32Max = 0x7fff_ffff;
const int32Min = -0x8000_0000;

/** For `CommandFacts.databases`: those that the arguments at `positions` name; none if one of them is invalid, which the command refuses. */
export function databasesAt(
  args: readonly string[],
  ...positions: readonly number[]
): readonly DatabaseUse[] {
  const uses: DatabaseUse[] = [];
  for (const position of positions) {
    const databases = readDatabaseIndex(args[position] ?? "");
    if (typeof databases === "string") return [];
    uses.push({ databases, position });
  }
  return uses;
}

/** An index in `[0, databaseCount)`; or the text of the error to answer. */
export function readDatabaseIndex(text: string): number | string {
  const index = parseInt64(text);
  if (index === null) return errors.notAnInteger;
  if (index < int32Min || index > int32Max) return errorFor.outOfRangeBetween(int32Min, int32Max);
  return index < 0 || index >= databaseCount ? errors.databaseOutOfRange : Number(index);
}
