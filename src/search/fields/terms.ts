// What TAG and TEXT fields have in common: finding the terms that a pattern stands for, and the documents that have one of them.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { shown } from "../arguments.ts";
import { expansionsMax, SearchError } from "../limits.ts";
import { distinct, type ListContext, type MatchContext, type Matcher, nothing } from "../query/matcher.ts";
import type { Pattern } from "../query/syntax.ts";
import type { Postings } from "../storage/postings.ts";
import { charactersOf } from "../words.ts";

/** For making a string of a term and testing it. */
const stepsPerTerm = 10;

/** Adds the terms that fit the pattern. A prefix takes O(its terms), and the other kinds O(all terms of the field). */
export function* addTerms(
  terms: Set<number>,
  postings: Postings,
  pattern: Pattern,
  context: MatchContext,
): Sliced {
  const { budget } = context;
  const { dictionary, ordered } = postings;
  const { text } = pattern;
  budget.spend(text.length);
  const add = (term: number): void => {
    if (pattern.kind !== "exact" && --context.expansionsLeft < 0)
      throw new SearchError(
        `ERR the query expands to more than ${expansionsMax} terms: make the ${pattern.kind} term \`${shown(text)}\` more specific`,
      );
    budget.spend(stepsPerTerm);
    terms.add(term);
  };
  if (pattern.kind === "exact") {
    const term = dictionary.idOf(text);
    if (term !== 0) add(term);
  } else if (pattern.kind === "prefix") {
    const isBefore = (term: number): boolean => dictionary.texts.compareWith(term, text) < 0;
    const end = ordered.find((term) => isBefore(term) || dictionary.texts.get(term).startsWith(text));
    yield* ordered.forEach(ordered.find(isBefore), end, budget, add);
  } else {
    const fits = testOf(pattern, budget);
    for (let term = 1; term < dictionary.idLimit; term++) {
      const length = dictionary.texts.lengthOf(term);
      budget.spend(stepsPerTerm + length);
      if (length >= 0 && fits(dictionary.texts.get(term))) add(term);
      if (budget.isSliceOver) yield;
    }
  }
}

/** The documents with one of the terms. */
export function termsMatcher(postings: Postings, terms: ReadonlySet<number>, context: ListContext): Matcher {
  if (terms.size === 0) return nothing;
  const { budget } = context;
  const counter = postings.counterOf(terms, budget);
  let estimate = 0;
  for (const term of terms) estimate += postings.countOf(term);
  return {
    estimate,
    *forEach(visit) {
      const visitOnce = terms.size > 1 ? distinct(context, estimate, visit) : visit;
      for (const term of terms) yield* postings.forEachInSlices(term, budget, visitOnce);
    },
    has: (document) => counter(document, 1) > 0,
  };
}

/** For a pattern that is neither exact nor a prefix. */
export function testOf(pattern: Pattern, budget: Budget): (term: string) => boolean {
  const { text } = pattern;
  if (pattern.kind === "suffix") return (term) => term.endsWith(text);
  if (pattern.kind === "infix") return (term) => term.includes(text);
  const characters = charactersOf(text);
  if (pattern.kind !== "fuzzy") return (term) => fitsWildcard(characters, charactersOf(term), budget);
  return (term) => isWithinDistance(characters, charactersOf(term), pattern.distance, budget);
}

/** After a mismatch only the last `*` is tried again, so it takes O(pattern × text) at most. */
function fitsWildcard(pattern: ArrayLike<string>, text: ArrayLike<string>, budget: Budget): boolean {
  let at = 0;
  let afterStar = -1;
  let starOffset = 0;
  for (let offset = 0; offset < text.length;) {
    budget.spend(1);
    const isEscape = pattern[at] === "\\";
    if (pattern[at] === "*") {
      afterStar = ++at;
      starOffset = offset;
    } else if (pattern[at] === "?" || pattern[isEscape ? at + 1 : at] === text[offset]) {
      at += isEscape ? 2 : 1;
      offset++;
    } else if (afterStar < 0) return false;
    else {
      at = afterStar;
      offset = ++starOffset;
    }
  }
  budget.spend(pattern.length - at);
  while (pattern[at] === "*") at++;
  return at >= pattern.length;
}

/** By Levenshtein's distance. */
function isWithinDistance(
  one: ArrayLike<string>,
  other: ArrayLike<string>,
  max: number,
  budget: Budget,
): boolean {
  if (Math.abs(one.length - other.length) > max) return false;
  const row: number[] = [];
  for (let column = 0; column <= other.length; column++) row.push(column);
  for (let at = 0; at < one.length; at++) {
    budget.spend(other.length);
    let diagonal = row[0]!;
    let least = ++row[0]!;
    for (let column = 1; column <= other.length; column++) {
      const replaced = diagonal + (one[at] === other[column - 1] ? 0 : 1);
      diagonal = row[column]!;
      row[column] = Math.min(replaced, diagonal + 1, row[column - 1]! + 1);
      least = Math.min(least, row[column]!);
    }
    if (least > max) return false;
  }
  return row[other.length]! <= max;
}
