// The conditions on labels after FILTER, and the series that meet them.

import { recordGarbage } from "../../base/command-garbage.ts";
import { depthOf, lookup, scannedByte } from "../../base/step-costs.ts";
import type { DataContext } from "../../engine/context.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { requireUnlessSmall } from "../../values/working-memory.ts";
import { refuse, seriesErrors } from "./errors.ts";

/** It holds if the series has a label of this name with one of the values, or with `isNegated` if it has none. */
export interface Condition {
  readonly name: string;
  /** Null for any value. */
  readonly values: ReadonlySet<string> | null;
  readonly isNegated: boolean;
}

/** In the lists that are sorted and filtered. */
const bytesPerCandidate = 100;
const garbageBytesPerCandidate = 200;

/** In the order in which they are tried, each with the characters that separate the name from the value. */
const operators: readonly (readonly [operator: string, separators: RegExp])[] = [
  ["!=(", /[!=(]+/],
  ["!=", /[!=]+/],
  ["=(", /[=(]+/],
  ["=", /=+/],
];

/** Throws the error reply unless the texts are conditions, and one of them requires a value. */
export function readConditions(texts: readonly string[]): readonly Condition[] {
  const conditions = texts.map(readCondition);
  return conditions.some(requiresValue) ? conditions : refuse(seriesErrors.noMatcher);
}

/**
 * The sorted keys of the series that meet all conditions, in the slots for which `coversSlot` holds. It looks only at the series that meet
 * the most selective one. Throws BudgetError.
 */
export function matchingKeys(
  { budget, db, dbIndex, keyspace }: DataContext,
  conditions: readonly Condition[],
  coversSlot: ((slot: number) => boolean) | null,
): readonly string[] {
  const index = db.labels;
  const counted = conditions.filter(requiresValue).map(({ name, values }) => {
    const all = [...values!];
    budget.spend(all.length * name.length * scannedByte);
    return { name, all, count: all.reduce((sum, value) => sum + index.countWith(name, value), 0) };
  });
  const { all, count, name } = counted.reduce((best, each) => (each.count < best.count ? each : best));
  budget.spend(count * (6 * lookup + 4 * depthOf(count)));
  requireUnlessSmall(budget, count * bytesPerCandidate);
  const candidates = sortedUnion(all.map((value) => index.keysWith(name, value)));
  budget.spend(conditions.length * candidates.reduce((sum, key) => sum + 2 * index.labelCountOf(key), 0));
  const isCovered = (key: string): boolean => coversSlot?.(slotOfKey(keyspace.pins, dbIndex, key)) ?? true;
  const tests = conditions.map((each) => index.testFor(each.name, each.values));
  return candidates.filter((key) => {
    recordGarbage(garbageBytesPerCandidate * tests.length);
    const meetsAll = tests.every((hasLabel, at) => hasLabel(key) !== conditions[at]!.isNegated);
    return meetsAll && db.peek(key, true) !== undefined && isCovered(key);
  });
}

/** A set and the runtime's own order of strings would take more than `bytesPerCandidate`. */
function sortedUnion(lists: readonly Iterable<string>[]): readonly string[] {
  const keys: string[] = [];
  for (const list of lists) for (const key of list) keys.push(key);
  keys.sort((one, other) => (one < other ? -1 : Number(one > other)));
  let count = 0;
  for (const key of keys) if (count === 0 || key !== keys[count - 1]) keys[count++] = key;
  keys.length = count;
  return keys;
}

function readCondition(text: string): Condition {
  const [operator, separators] =
    operators.find(([each]) => text.includes(each)) ?? refuse(seriesErrors.filter);
  const [name = refuse(seriesErrors.filter), value] = text.split(separators, 3).filter((part) => part !== "");
  const isNegated = operator.startsWith("!");
  if (operator.endsWith("(")) return { name, values: readList(value ?? ""), isNegated };
  return value === undefined
    ? { name, values: null, isNegated: !isNegated }
    : { name, values: new Set([value]), isNegated };
}

/** `text` is what follows the opening parenthesis. */
function readList(text: string): ReadonlySet<string> {
  const values = new Set(text === ")" ? [] : text.slice(0, -1).split(","));
  return text.endsWith(")") && !values.has("") ? values : refuse(seriesErrors.filter);
}

function requiresValue({ isNegated, values }: Condition): boolean {
  return values !== null && !isNegated;
}
