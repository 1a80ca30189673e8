// The arguments of SCAN, HSCAN, SSCAN and ZSCAN: the cursor, read as Redis does with C's strtoul, and the options behind it.

import { rulesAt } from "../base/level-rules.ts";
import { parseInt64 } from "../base/numbers/parse-integer.ts";
import { errors } from "../resp/errors.ts";
import { valueErrors } from "../resp/value-errors.ts";

/** A sign and digits, up to a zero byte if there is one; the empty text is 0, as strtoul has it. */
const cursorPattern = /^([+-]?)([0-9]+)(?:\0|$)|^(?:\0|$)/;

const uint64Max = 0xffff_ffff_ffff_ffffn;
const uint64DigitsMax = 20;

/**
 * The cursor; null if Redis would refuse it. Our own cursors are below 2^53: what is above, minus 1 as well (strtoul wraps
 * it to the highest value), stands for a position past the newest key.
 */
export function parseCursor(text: string): number | null {
  const match = cursorPattern.exec(text);
  if (match === null) return null;
  const digits = (match[2] ?? "").replace(/^0+/, "");
  // Megabytes of digits would take seconds to become a number.
  if (digits.length > uint64DigitsMax) return null;
  const value = BigInt(digits);
  if (value > uint64Max) return null;
  const wrapped = match[1] === "-" && value !== 0n ? uint64Max + 1n - value : value;
  return wrapped > BigInt(Number.MAX_SAFE_INTEGER) ? Number.MAX_SAFE_INTEGER : Number(wrapped);
}

export interface ScanOptions {
  count: number;
  /** null: every name. */
  pattern: string | null;
  /** Lower case; null: every type. */
  type: string | null;
  /** NOVALUES or NOSCORES. */
  namesOnly: boolean;
}

const countDefault = 10;

/** The options from `args[from]` on; or the text of the error to answer. Only a walk over keys may ask for a `TYPE`. */
export function readScanOptions(
  args: readonly string[],
  from: number,
  walksOver: "keys" | "elements",
  level: number,
): ScanOptions | string {
  const options: ScanOptions = { count: countDefault, pattern: null, type: null, namesOnly: false };
  for (let at = from; at < args.length; at++) {
    const word = args[at]?.toLowerCase();
    if ((word === "novalues" || word === "noscores") && rulesAt(level).hasRedis8Commands) {
      const command = word === "novalues" ? "HSCAN" : "ZSCAN";
      if (args[0]?.toUpperCase() !== command)
        return valueErrors.scanOptionMisplaced(word.toUpperCase(), command);
      options.namesOnly = true;
      continue;
    }
    const value = args[++at];
    if (value === undefined) return errors.syntax;
    if (word === "count") {
      const count = parseInt64(value);
      if (count === null) return errors.notAnInteger;
      if (count < 1n) return errors.syntax;
      options.count = Number(count);
    } else if (word === "match") {
      options.pattern = value === "*" ? null : value;
    } else if (word === "type" && walksOver === "keys") {
      options.type = value.toLowerCase();
    } else {
      return errors.syntax;
    }
  }
  return options;
}
