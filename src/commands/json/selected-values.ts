// The common steps of the commands that work on values of one type: select, skip the other types, and give one result for each match,
// or a single result for a legacy path.

import { recordGarbage } from "../../base/command-garbage.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { errors } from "../../resp/errors.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Edit, innermostFirst } from "../../values/json/editing.ts";
import { type Json, JsonError } from "../../values/json/json.ts";
import type { Match } from "../../values/json/path-selection.ts";
import { parseCommandPath } from "../../values/json/path-syntax.ts";
import { requireUnlessSmall } from "../../values/working-memory.ts";
import type { DataContext } from "../../engine/context.ts";
import { editOf, existing, findDocument, keepEdit } from "./definition.ts";

/** What is kept of each match until the reply, and what its change leaves behind. */
const bytesPerResult = 300;
const garbagePerChange = 500;

export type TypedMatch<Value extends Json> = Match & { readonly value: Value };

/** What a command does to each selected value of its type. */
export interface Change<Value extends Json, Result> {
  readonly accepts: (value: Json) => value is Value;
  /** Ends the error for a legacy path that selects no such value. */
  readonly problem: string;
  /** Throws JsonError if some change cannot be made. */
  readonly check?: (edit: Edit, matches: readonly TypedMatch<Value>[]) => void;
  /** Null if it has changed nothing. */
  readonly apply: (edit: Edit, match: TypedMatch<Value>) => Result | null;
}

export interface Outcome<Result> {
  readonly isLegacy: boolean;
  /** For each match; null for a value of another type. For a legacy path, only that of the last value of the type. */
  readonly results: readonly (Result | null)[];
}

/** Changes the values at `pathText` of the key `name`, which must exist. */
export function changeValues<Value extends Json, Result>(
  context: DataContext,
  name: string,
  pathText: string,
  change: Change<Value, Result>,
): Outcome<Result> {
  const path = parseCommandPath(pathText);
  const entry = existing(findDocument(context, name));
  const edit = editOf(context, entry);
  const all = edit.select(path);
  const matches = all.filter((match): match is TypedMatch<Value> => change.accepts(match.value));
  if (path.isLegacy && matches.length === 0) throw new JsonError(jsonErrors.noPathOr(change.problem));
  requireUnlessSmall(context.budget, matches.length * bytesPerResult);
  change.check?.(edit, matches);
  const results = new Map<Match, Result | null>();
  const ordered = innermostFirst(matches);
  edit.ownValues(ordered);
  for (const match of ordered) {
    results.set(match, change.apply(edit, match));
    recordGarbage(garbagePerChange);
  }
  if (results.values().some((result) => result !== null)) keepEdit(context, entry, edit);
  const answered = path.isLegacy ? matches.slice(-1) : all;
  return { isLegacy: path.isLegacy, results: answered.map((match) => results.get(match) ?? null) };
}

/** An array of the results, or the one result of a legacy path. */
export function answerEach(reply: Reply, { isLegacy, results }: Outcome<number | string>): void {
  if (!isLegacy) reply.array(results.length);
  for (const result of results) {
    if (result === null) reply.nil();
    else if (typeof result === "number") reply.integer(result);
    else reply.bulk(result);
  }
}

/** An index, which need not be exact beyond 2^53. Throws JsonError. */
export function indexArgument(text: string): number {
  const index = parseInteger(text);
  if (index === null) throw new JsonError(errors.notAnInteger);
  return Number(index);
}
