// Puts a collection's elements in the order that SORT's options ask for.
//
// Redis' order, down to elements that are equal by what they are sorted by: numbers then go by the elements' bytes; texts of
// other keys leave the elements in the order of the value.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { sortedRange } from "../../base/sorted-range.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { type PatternKeys, type SortOptions, valueFor } from "./sort-options.ts";

export type Sortable = ListValue | SetValue | SortedSetValue;

/** An element with what it is sorted by. */
interface Weighed {
  readonly element: string;
  readonly score: number;
  /** Undefined, and before all others, without the key that should have it. */
  readonly text: string | undefined;
}

/** The elements to return, to a script or not; null when one of all should be sorted by a text that is no number. */
export function sortedElements(
  db: PatternKeys,
  value: Sortable,
  options: SortOptions,
  isForScript: boolean,
): readonly string[] | null {
  const { from, to } = limits(value.size, options);
  // What is stored, or may be by a script, has an order that does not depend on that of a set.
  const mayBeStored = options.destination !== null || isForScript;
  const sortsSet = options.keepsOrder && value instanceof SetValue && mayBeStored;
  if (options.keepsOrder && !sortsSet) return elementsFrom(value, from, to - from, options.isDescending);
  const by = sortsSet ? null : options.by;
  const isAlphabetic = sortsSet || options.isAlphabetic;
  const weighed: Weighed[] = [];
  let isAllNumbers = true;
  for (const element of elementsFrom(value, 0, value.size, false)) {
    const text = by === null ? element : valueFor(db, by, element);
    const score = isAlphabetic || text === undefined ? 0 : parseScore(text);
    if (score === null) isAllNumbers = false;
    weighed.push({ element, score: score ?? 0, text });
  }
  if (!isAllNumbers) return null;
  const ascending = !isAlphabetic ? byScore : by === null ? byElement : byText;
  const compare = options.isDescending ? (a: Weighed, b: Weighed) => ascending(b, a) : ascending;
  return sortedRange(weighed, from, to, compare).map(({ element }) => element);
}

/** The part `[from, to)` of `size` elements that LIMIT leaves. */
export function limits(size: number, { offset, count }: SortOptions): { from: number; to: number } {
  const from = Math.min(Math.max(offset, 0), size);
  return { from, to: count < 0 ? size : Math.min(from + count, size) };
}

/** `count` elements from place `from` on, in the value's own order or from its end. A set has but one direction. */
export function elementsFrom(value: Sortable, from: number, count: number, isDescending: boolean): string[] {
  const elements: string[] = [];
  if (count === 0) return elements;
  if (value instanceof SetValue) {
    for (let at = value.positionAt(from); elements.length < count; at = value.next(at))
      elements.push(value.memberAt(at));
    return elements;
  }
  const place = value.placeAt(isDescending ? value.size - 1 - from : from);
  for (let left = count; left > 0; left--) {
    elements.push("text" in place ? place.text : place.member);
    if (left === 1) break;
    if (isDescending) place.back();
    else place.forward();
  }
  return elements;
}

/** What C's isspace takes for space. */
const spaceBefore = /^[ \t-\r]+/;
/** Below it, strtod tells that digits were lost. */
const normalMin = 2 ** -1022;

/** As Redis reads it here: space before the number and anything behind a zero byte do not matter, no text at all is 0. */
function parseScore(text: string): number | null {
  const zero = text.indexOf("\0");
  const visible = zero < 0 ? text : text.slice(0, zero);
  if (visible === "") return 0;
  const score = parseDouble(visible.replace(spaceBefore, ""));
  return score === null || (score !== 0 && Math.abs(score) < normalMin) ? null : score;
}

function byScore(a: Weighed, b: Weighed): number {
  return a.score === b.score ? byElement(a, b) : a.score < b.score ? -1 : 1;
}

function byElement(a: Weighed, b: Weighed): number {
  return a.element === b.element ? 0 : a.element < b.element ? -1 : 1;
}

function byText(a: Weighed, b: Weighed): number {
  if (a.text === b.text) return 0;
  if (a.text === undefined || b.text === undefined) return a.text === undefined ? -1 : 1;
  return a.text < b.text ? -1 : 1;
}
