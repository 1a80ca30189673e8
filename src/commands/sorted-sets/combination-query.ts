// The arguments that ZUNION and its kin share: a count of keys, the keys, and what is to be done with their scores.

import { rulesAt } from "../../base/level-rules.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Aggregate, Input } from "./combining.ts";

export interface CombinationQuery {
  readonly inputs: readonly Input[];
  readonly aggregate: Aggregate;
  readonly withScores: boolean;
  /** Infinity without one. */
  readonly limit: number;
}

export interface CombinationForm {
  /** Place of the count of keys. */
  readonly countAt: number;
  readonly options: readonly ("weights" | "aggregate" | "withscores" | "limit")[];
}

interface Options {
  weights: number[] | null;
  aggregate: Aggregate;
  withScores: boolean;
  limit: number;
}

/** What `args` ask for; or the text of the error to answer. */
export function readCombination(
  context: DataContext,
  args: readonly string[],
  { countAt, options: allowed }: CombinationForm,
): CombinationQuery | string {
  const keyCount = parseInteger(args[countAt] ?? "");
  if (keyCount === null) return errors.notAnInteger;
  if (keyCount < 1) return errorFor.noInputKey((args[0] ?? "").toLowerCase());
  if (keyCount >= args.length - countAt) return errors.syntax;
  const optionsAt = countAt + 1 + Number(keyCount);
  const sets = readSets(context, args.slice(countAt + 1, optionsAt));
  if (sets === null) return errors.wrongType;
  const options = readOptions(args.slice(optionsAt), sets.length, allowed, context.keyspace.level);
  if (typeof options === "string") return options;
  const { weights, ...rest } = options;
  return { ...rest, inputs: sets.map((set, at) => ({ set, weight: weights?.[at] ?? 1 })) };
}

/** What the keys hold, nothing for those that are not there; null when one holds no set. */
function readSets({ db }: DataContext, keys: readonly string[]): (SortedSetValue | SetValue)[] | null {
  const sets: (SortedSetValue | SetValue)[] = [];
  for (const key of keys) {
    const value = db.read(key)?.value ?? new SetValue();
    if (!(value instanceof SortedSetValue || value instanceof SetValue)) return null;
    sets.push(value);
  }
  return sets;
}

/** The options in `words`; or the text of the error to answer. */
function readOptions(
  words: readonly string[],
  keyCount: number,
  allowed: CombinationForm["options"],
  level: number,
): Options | string {
  const options: Options = { weights: null, aggregate: "sum", withScores: false, limit: Infinity };
  for (let at = 0; at < words.length; at++) {
    const word = allowed.find((option) => option === words[at]?.toLowerCase());
    const left = words.length - at - 1;
    if (word === "weights" && left >= keyCount) {
      options.weights = [];
      for (let key = 0; key < keyCount; key++) {
        const weight = parseDouble(words[++at] ?? "");
        if (weight === null) return errors.weightNotAFloat;
        options.weights.push(weight);
      }
    } else if (word === "aggregate" && left > 0) {
      const aggregate = words[++at]?.toLowerCase();
      if (
        aggregate !== "sum" &&
        aggregate !== "min" &&
        aggregate !== "max" &&
        (aggregate !== "count" || !rulesAt(level).hasRedis8Commands)
      )
        return errors.syntax;
      options.aggregate = aggregate;
    } else if (word === "withscores") {
      options.withScores = true;
    } else if (word === "limit" && left > 0) {
      const limit = parseInteger(words[++at] ?? "");
      if (limit === null || limit < 0) return errors.limitNegative;
      options.limit = Number(limit) || Infinity;
    } else {
      return errors.syntax;
    }
  }
  return options;
}
