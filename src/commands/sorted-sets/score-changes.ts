// ZADD with all its options, which ZINCRBY shares: what they allow, and what comes of it.

import type { Arguments } from "../../base/argument-views.ts";
import { asString, byteAt } from "../../base/byte-range.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errors } from "../../resp/errors.ts";
import type { DataContext } from "../../engine/context.ts";
import { findCollection, valueOrNew } from "../typed-entry.ts";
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

/** Reused for the calls with one member. */
const oneScore = [0.5];

/** Runs ZADD; with `increments` ZINCRBY, which takes the same options by accident. */
export function changeScores(context: DataContext, args: Arguments, increments: boolean): void {
  const { reply } = context;
  const isPlain = !increments && args[2]!.length > 0 && byteAt(args[2]!, 0) < firstLetter;
  const rules = isPlain ? plainRules : readRules(args, increments);
  const pairs = (args.length - rules.scoresFrom) / 2;
  const error = conflictOf(rules, pairs);
  if (error !== null) return reply.error(error);
  // All scores are read before anything is changed.
  const scores = pairs === 1 ? oneScore : new Array<number>(pairs);
  for (let index = 0; index < pairs; index++) {
    const score = parseDouble(args[rules.scoresFrom + 2 * index]!);
    if (score === null) return reply.error(errors.notAFloat);
    scores[index] = score;
  }
  applyScores(context, args, scores, rules);
}

/** Gives the members in `args` these scores as far as `rules` let it, and answers as ZADD does. */
export function applyScores(
  context: DataContext,
  args: Arguments,
  scores: readonly number[],
  rules: ChangeRules,
): void {
  const { reply } = context;
  const key = args[1] ?? "";
  const entry = findCollection(context, key, SortedSetValue);
  if (entry === null) return;
  const set = valueOrNew(context, entry, SortedSetValue);
  set.expect(scores.length);
  let added = 0;
  let changed = 0;
  let result: number | null = null;
  // The resulting scores: servers differ in the spellings of numbers that they take.
  const effect = context.effects.isOn ? ["ZADD", asString(key)] : null;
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
      set.changeScore(position, member, score);
      changed += 1;
    }
    // Read back, because a small set stores -0 as 0.
    if (effect !== null && score !== old) effect.push(formatDouble(set.scoreOf(member)!), asString(member));
  }
  const event = rules.increments ? "zincr" : "zadd";
  if (added + changed > 0 && entry !== undefined) context.db.changed(entry, event);
  else if (added > 0) context.db.set(key, set, event);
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

function readRules(args: Arguments, increments: boolean): ChangeRules {
  const rules = { ...plainRules, increments };
  for (; rules.scoresFrom < args.length; rules.scoresFrom++) {
    const word = asString(args[rules.scoresFrom]!).toLowerCase();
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
