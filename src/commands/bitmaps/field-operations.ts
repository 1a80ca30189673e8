// The arguments of BITFIELD and BITFIELD_RO as a list of operations: GET, SET and INCRBY, the latter two with the OVERFLOW that
// was named last before them.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { FieldType, OverflowMode } from "../../values/string/bit-field.ts";
import { stringBytesMax } from "../../values/value.ts";
import { errors } from "../../resp/errors.ts";
import { parseFieldOffset } from "./bit-offset.ts";

export interface FieldOperation {
  readonly kind: "get" | "set" | "incrby";
  readonly type: FieldType;
  /** In bits. */
  readonly offset: number;
  /** The value to set or to add; 0 for `get`. */
  readonly operand: number | bigint;
  readonly overflow: OverflowMode;
}

const typePattern = /^([iu])([1-9][0-9]?)(?:\0|$)/;

/** The operations from `args[2]` on; or the text of the error to answer. */
export function readFieldOperations(args: readonly string[]): FieldOperation[] | string {
  const operations: FieldOperation[] = [];
  let overflow: OverflowMode = "wrap";
  let at = 2;
  while (at < args.length) {
    const word = args[at]?.toLowerCase();
    if (word === "overflow" && at + 1 < args.length) {
      const mode = args[at + 1]?.toLowerCase();
      if (mode !== "wrap" && mode !== "sat" && mode !== "fail") return errors.bitfieldOverflowInvalid;
      overflow = mode;
      at += 2;
      continue;
    }
    const argumentCount = word === "get" ? 2 : 3;
    if ((word !== "get" && word !== "set" && word !== "incrby") || at + argumentCount >= args.length)
      return errors.syntax;
    const type = parseFieldType(args[at + 1] ?? "");
    if (type === null) return errors.bitfieldTypeInvalid;
    const offset = parseFieldOffset(args[at + 2] ?? "", type.width);
    if (offset === null) return errors.bitOffsetInvalid;
    // Redis lets the last field reach a few bytes over the longest string.
    if (word !== "get" && offset + type.width > stringBytesMax * 8) return errors.bitOffsetInvalid;
    const operand = word === "get" ? 0 : parseInteger(args[at + 3] ?? "");
    if (operand === null) return errors.notAnInteger;
    operations.push({ kind: word, type, offset, operand, overflow });
    at += 1 + argumentCount;
  }
  return operations;
}

/** `i16`, `u8`; null for any other text. */
function parseFieldType(text: string): FieldType | null {
  const match = typePattern.exec(text);
  if (match === null) return null;
  const isSigned = match[1] === "i";
  const width = Number(match[2]);
  return width <= (isSigned ? 64 : 63) ? { isSigned, width } : null;
}
