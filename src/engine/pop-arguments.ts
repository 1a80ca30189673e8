// The arguments that LMPOP, ZMPOP and their waiting forms have in common: `numkeys key … where [COUNT count]`.

import { parseInteger } from "../base/numbers/parse-integer.ts";
import { errors } from "../resp/errors.ts";

/** From which keys to take, which end of the first that there is, and how many. */
export interface PopArguments<End> {
  readonly keys: readonly string[];
  readonly end: End;
  readonly count: number;
}

/** Reads them from `args[at]` on; the text of an error for anything else. `parseEnd` gives null for a word that names no end. */
export function readPopArguments<End>(
  args: readonly string[],
  at: number,
  parseEnd: (word: string) => End | null,
): PopArguments<End> | string {
  const keyCount = parseInteger(args[at] ?? "");
  if (keyCount === null || keyCount < 1) return errors.keyCountNotPositive;
  const endAt = at + 1 + Number(keyCount);
  const end = parseEnd(args[endAt] ?? "");
  if (end === null) return errors.syntax;
  const keys = args.slice(at + 1, endAt);
  if (args.length === endAt + 1) return { keys, end, count: 1 };
  if (args.length < endAt + 3 || args[endAt + 1]?.toLowerCase() !== "count") return errors.syntax;
  const count = parseInteger(args[endAt + 2] ?? "");
  if (count === null || count < 1) return errors.countNotPositive;
  return args.length > endAt + 3 ? errors.syntax : { keys, end, count: Number(count) };
}
