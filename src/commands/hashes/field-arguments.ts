// The arguments of commands that name fields behind `FIELDS count`.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import { type DeadlineUnit, isDeadlineUnit, originMsOf, unitMsOf } from "../deadline.ts";

export const fieldsArgument = "FIELDS <numfields:int field...>";

/** Redis keeps deadlines of fields in 46 bits. */
const deadlineMsMax = 2 ** 46 - 1;
const countMax = 2 ** 31 - 1;

/** Milliseconds since 1970; or the text of the error to answer. */
export function readFieldDeadline(
  text: string,
  unit: DeadlineUnit,
  nowMs: number,
  commandName: string,
): number | string {
  const amount = parseInteger(text);
  if (amount === null) return errors.notAnInteger;
  if (amount < 0) return errors.fieldExpiryNegative;
  const deadlineMs = Number(amount) * unitMsOf(unit) + originMsOf(unit, nowMs);
  return deadlineMs > deadlineMsMax ? errorFor.invalidExpireTime(commandName) : deadlineMs;
}

/** The fields that follow `FIELDS count` at `args[from]`, up to the end; or the text of the error to answer. */
export function readFields(
  args: readonly string[],
  from: number,
  countError: string,
): readonly string[] | string {
  if (args[from]?.toLowerCase() !== "fields") return errors.fieldsMissing;
  const count = parseInteger(args[from + 1] ?? "");
  if (count === null || count < 1) return countError;
  return count === args.length - from - 2 ? args.slice(from + 2) : errors.fieldCountOther;
}

/** What HEXPIRE and its relatives take behind the time. */
export interface ExpiryOptions {
  /** `nx`, `xx`, `gt` or `lt`. */
  readonly condition: string | null;
  readonly fields: readonly string[];
}

/** As Redis 7.4 reads them, and vlot below feature level 10: the condition comes first. Errors are their texts. */
export function readOrderedExpiryOptions(args: readonly string[]): ExpiryOptions | string {
  const word = args[3]?.toLowerCase() ?? "";
  const condition = isExpiryCondition(word) ? word : null;
  const fields = readFields(args, condition === null ? 3 : 4, errors.fieldCountZero);
  return typeof fields === "string" ? fields : { condition, fields };
}

/** As Redis 8 reads them, in any order. Errors are their texts. */
export function readExpiryOptions(args: readonly string[]): ExpiryOptions | string {
  const conditions = new Set<string>();
  let fields: readonly string[] | null = null;
  for (let at = 3; at < args.length; at++) {
    const word = (args[at] ?? "").toLowerCase();
    if (isExpiryCondition(word)) conditions.add(word);
    else if (word !== "fields") return valueErrors.unknownArgument(args[at] ?? "");
    else {
      if (fields !== null) return valueErrors.fieldsTwice;
      if (at + 2 >= args.length) return valueErrors.fieldsCutShort;
      const counted = countedAt(args, at + 1, 1, errors.fieldCountZero);
      if (typeof counted === "string") return counted;
      fields = counted;
      at += 1 + counted.length;
    }
  }
  if (fields === null) return valueErrors.fieldsMissing;
  return conditions.size > 1
    ? valueErrors.expiryConditionTwice
    : { condition: [...conditions][0] ?? null, fields };
}

/** What HSETEX and HGETEX take behind the key. */
export interface AccessOptions {
  /** For HSETEX, fields and values in turn. */
  fields: readonly string[];
  /** Milliseconds since 1970; `other` is KEEPTTL for HSETEX, and PERSIST for HGETEX. */
  expiry: number | "none" | "other";
  fieldCondition: "none" | "fnx" | "fxx";
  /** Valkey's. */
  keyCondition: "none" | "nx" | "xx";
}

/** The options, in any order; or the text of the error to answer. */
export function readAccessOptions(
  args: readonly string[],
  commandName: "hsetex" | "hgetex",
  nowMs: number,
): AccessOptions | string {
  const options: AccessOptions = { fields: [], expiry: "none", fieldCondition: "none", keyCondition: "none" };
  const sets = commandName === "hsetex";
  const otherExpiry = sets ? "keepttl" : "persist";
  for (let at = 2; at < args.length; at++) {
    const word = (args[at] ?? "").toLowerCase();
    if (word === "fields") {
      if (options.fields.length > 0) return valueErrors.fieldsTwice;
      if (at + 1 === args.length) return errorFor.wrongArity(commandName);
      const counted = countedAt(args, at + 1, sets ? 2 : 1, valueErrors.fieldCountInvalid);
      if (typeof counted === "string") return counted;
      options.fields = counted;
      at += 1 + counted.length;
    } else if (word === otherExpiry || isDeadlineUnit(word)) {
      if (options.expiry !== "none") return valueErrors.expiryTwice(otherExpiry.toUpperCase());
      options.expiry = "other";
      if (!isDeadlineUnit(word)) continue;
      if (++at === args.length) return valueErrors.expiryMissing;
      const deadlineMs = readFieldDeadline(args[at] ?? "", word, nowMs, commandName);
      if (typeof deadlineMs === "string") return deadlineMs;
      options.expiry = deadlineMs;
    } else if (sets && (word === "fnx" || word === "fxx")) {
      if (options.fieldCondition !== "none") return valueErrors.fieldConditionTwice;
      options.fieldCondition = word;
    } else if (sets && (word === "nx" || word === "xx")) {
      if (options.keyCondition !== "none" && options.keyCondition !== word) return errors.syntax;
      options.keyCondition = word;
    } else return valueErrors.unknownArgument(args[at] ?? "");
  }
  return options.fields.length === 0 ? valueErrors.fieldsMissing : options;
}

function isExpiryCondition(word: string): boolean {
  return word === "nx" || word === "xx" || word === "gt" || word === "lt";
}

/** The arguments behind the count in `args[at]`, `width` for each field; or the text of the error to answer. */
function countedAt(
  args: readonly string[],
  at: number,
  width: number,
  countError: string,
): readonly string[] | string {
  const count = parseInteger(args[at] ?? "");
  if (count === null || count < 1 || count > countMax) return countError;
  const end = at + 1 + Number(count) * width;
  return end > args.length ? valueErrors.fieldsTooFew : args.slice(at + 1, end);
}
