// ZADD with all its options, which ZINCRBY shares: what they allow, and what comes of it.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errors } from "../../resp/errors.ts";
import type { DataContext } from "../../engine/context.ts";
import { findCollection, keepCollectionAs } from "../typed-entry.ts";
import { formatDouble } from "../../base/numbers/format-double.ts";

/** As the options of ZADD say. */
export interface ChangeRules {
  /** NX, XX: no member may change, or none be added. */
  readonly addsOnly: boolean;
  readonly changesOnly: boolean;
  /** GT, LT: a score may only go up, or only down. */
  readonly raisesOnly: boolean;
  readonly lowersOnly: boolean;
  /** CH: changed scores count too. */
  readonly countsChanges: boolean;
  /** INCR. */
  readonly increments: boolean;
  /** Place of the first score. */
  readonly scoresFrom: number;
  /** How many arguments there are for a member, which is the last of them. */
  readonly width: number;
}

export const plainRules: ChangeRules = {
  addsOnly: false,
  changesOnly: false,
  raisesOnly: false,
  lowersOnly: false,
  countsChanges: false,
  increments: false,
  scoresFrom: 2,
  width: 2,
};

/** What begins with a char below this is a number, and no option. */
const firstLetter = 0x41;

/** Runs ZADD; with `increments` ZINCRBY, which takes the same options by accident. */
export function changeScores(context: DataContext, args: readonly string[], increments: boolean): void {
  const { reply } = context;
  const isPlain = !increments && (args[2] ?? "").charCodeAt(0) < firstLetter;
  const rules = isPlain ? plainRules : readRules(args, increments);
  const pairs = (args.length - rules.scoresFrom) / 2;
  const error = conflictOf(rules, pairs);
  if (error !== null) return reply.error(error);
  // All scores are read before anything is changed.
  const scores: number[] = [];
  for (let at = rules.scoresFrom; at < args.length; at += 2) {
    const score = parseDouble(args[at] ?? "");
    if (score === null) return reply.error(errors.notAFloat);
    scores.push(score);
  }
  applyScores(context, args, scores, rules);
}

/** Gives the members in `args` these scores as far as `rules` let it, and answers as ZADD does. */
export function applyScores(
  context: DataContext,
  args: readonly string[],
  scores: readonly number[],
  rules: ChangeRules,
): void {
  const { reply } = context;
  const key = args[1] ?? "";
  const entry = findCollection(context, key, SortedSetValue);
  if (entry === null) return;
  const set = entry?.value ?? new SortedSetValue();
  set.expect(scores.length);
  let added = 0;
  let changed = 0;
  let result: number | null = null;
  // The resulting scores: servers differ in the spellings of numbers that they take.
  const effect = context.effects.isOn ? ["ZADD", key] : null;
  for (let index = 0; index < scores.length; index++) {
    const member = args[rules.scoresFrom + (index + 1) * rules.width - 1] ?? "";
    const position = set.positionOf(member);
    const old = position < 0 ? null : set.scoreAt(position);
    const score = rules.increments && old !== null ? old + scores[index]! : scores[index]!;
    if (score !== score) return reply.error(errors.scoreNotANumber);
    if (!isAllowed(rules, old, score)) continue;
    result = score;
    if (old === null) {
      set.add(member, score);
      added += 1;
    } else if (score !== old) {
      set.changeScore(position, score);
      changed += 1;
    }
    // Read back, because a small set stores -0 as 0.
    if (effect !== null && score !== old) effect.push(formatDouble(set.scoreOf(member)!), member);
  }
  if (added + changed > 0)
    keepCollectionAs(rules.increments ? "zincr" : "zadd", context.db, key, { entry, value: set });
  if (effect !== null && added + changed > 0) context.effects.add(context.dbIndex, effect);
  if (!rules.increments) reply.integer(rules.countsChanges ? added + changed : added);
  else if (result === null) reply.nil();
  else reply.double(result);
}

function isAllowed(rules: ChangeRules, old: number | null, score: number): boolean {
  if (old === null) return !rules.changesOnly;
  if (rules.addsOnly) return false;
  return !(rules.raisesOnly && score <= old) && !(rules.lowersOnly && score >= old);
}

/** The text of the error to answer; null when all fits together. */
function conflictOf(rules: ChangeRules, pairs: number): string | null {
  if (pairs === 0 || !Number.isInteger(pairs)) return errors.syntax;
  if (rules.addsOnly && rules.changesOnly) return errors.addNxXxConflict;
  const { addsOnly, raisesOnly, lowersOnly } = rules;
  if ((raisesOnly && lowersOnly) || (addsOnly && (raisesOnly || lowersOnly))) return errors.addGtLtNxConflict;
  return rules.increments && pairs > 1 ? errors.addIncrementsOne : null;
}

function readRules(args: readonly string[], increments: boolean): ChangeRules {
  const rules = { ...plainRules, increments };
  for (; rules.scoresFrom < args.length; rules.scoresFrom++) {
    const word = args[rules.scoresFrom]?.toLowerCase();
    if (word === "nx") rules.addsOnly = true;
    else if (word === "xx") rules.changesOnly = true;
    else if (word === "gt") rules.raisesOnly = true;
    else if (word === "lt") rules.lowersOnly = true;
    else if (word === "ch") rules.countsChanges = true;
    else if (word === "incr") rules.increments = true;
    else break;
  }
  return rules;
}
