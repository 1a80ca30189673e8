// Glob patterns as KEYS, SCAN, PSUBSCRIBE and CONFIG GET take them: `*`, `?`, `[abc]`, `[^a-z]`, and `\` to escape. It
// decides exactly as Redis' stringmatchlen, in the odd cases too:
//
//   [z-a]     a range may be reversed              [a-]   the range from `a` to `]`, of a class that never closes
//   [abc      closes at the end of the pattern     []     matches nothing,  [^] anything
//   a\        a lone backslash at the end is itself
//   the empty text matches the empty pattern alone, not even `*` (KEYS and SCAN let a bare `*` pass without asking)
//   bytes above 127 are below the others within a range, as `char` is signed where Redis is at home
//   a pattern in which more than 1000 stars are reached matches nothing
//
// Only the last star reached is ever tried at another place: what stands before it matched as early as could be, so a later
// match of it can only leave less text. The cost is then O(text x pattern) at worst, for `a*a*a*a*b` too.

import type { Budget } from "./budget.ts";

const star = 0x2a;
const question = 0x3f;
const openBracket = 0x5b;
const backslash = 0x5c;
const closeBracket = 0x5d;
const caret = 0x5e;
const dash = 0x2d;

const starsMax = 1000;

/** Comparisons that are part of visiting a name, and are not taken from the budget: for each name, and for each of its bytes. */
const freeComparisons = 256;
const freeComparisonsPerByte = 16;

/** As `matchesGlob`, for the pattern of KEYS or SCAN: a lone `*` also matches the empty name. */
export function matchesKeyPattern(pattern: string, name: string, budget: Budget | null = null): boolean {
  return pattern === "*" || matchesGlob(pattern, name, false, budget);
}

/**
 * Whether `text` as a whole matches `pattern`; both are byte strings. `ignoreCase` is for ASCII letters. A pattern from a command's
 * arguments needs `budget`, and may then throw BudgetError.
 */
export function matchesGlob(
  pattern: string,
  text: string,
  ignoreCase = false,
  budget: Budget | null = null,
): boolean {
  if (text.length === 0) return pattern.length === 0;
  let at = 0;
  let place = 0;
  let stars = 0;
  let retryAt = -1;
  let retryPlace = 0;
  let freeLeft = freeComparisons + freeComparisonsPerByte * text.length;
  while (place < text.length) {
    const from = at;
    const isStar = pattern.charCodeAt(at) === star;
    const equal = equalLiterals(pattern, at, text, place);
    let next = at + equal;
    if (isStar) next = skipStars(pattern, at);
    else if (equal === 0) next = matchOne(pattern, at, text.charCodeAt(place), ignoreCase);
    freeLeft -= (next < 0 ? ~next : next) - from;
    if (freeLeft < 0) {
      budget?.spend(-freeLeft);
      freeLeft = 0;
    }
    if (isStar) {
      if (next === pattern.length) return true;
      if (++stars > starsMax) return false;
      at = retryAt = next;
      retryPlace = place;
    } else if (next >= 0) {
      at = next;
      place += Math.max(1, equal);
    } else {
      if (retryAt < 0) return false;
      retryPlace += 1;
      at = retryAt;
      place = retryPlace;
    }
  }
  const end = skipStars(pattern, at);
  if (end - at > freeLeft) budget?.spend(end - at - freeLeft);
  return end === pattern.length;
}

/** How many bytes from `at` on stand for themselves and equal those of `text` from `place` on. A long pattern spends its time here. */
function equalLiterals(pattern: string, at: number, text: string, place: number): number {
  const countMax = Math.min(pattern.length - at, text.length - place);
  let count = 0;
  for (; count < countMax; count++) {
    const code = pattern.charCodeAt(at + count);
    if (code !== text.charCodeAt(place + count)) break;
    if (code === star || code === question || code === openBracket || code === backslash) break;
  }
  return count;
}

/** The position after the stars that stand at `at`, if any. */
function skipStars(pattern: string, at: number): number {
  while (pattern.charCodeAt(at) === star) at += 1;
  return at;
}

/** The position after the element at `at` if it matches the byte `code`; its complement if it does not, or the pattern has ended. */
function matchOne(pattern: string, at: number, code: number, ignoreCase: boolean): number {
  if (at >= pattern.length) return ~at;
  const element = pattern.charCodeAt(at);
  if (element === question) return at + 1;
  if (element === openBracket) return matchClass(pattern, at + 1, code, ignoreCase);
  if (element === backslash && at + 1 < pattern.length) {
    return isSame(pattern.charCodeAt(at + 1), code, ignoreCase) ? at + 2 : ~(at + 2);
  }
  return isSame(element, code, ignoreCase) ? at + 1 : ~(at + 1);
}

/** As {@link matchOne}, for the class whose bracket was opened before `at`. */
function matchClass(pattern: string, at: number, code: number, ignoreCase: boolean): number {
  const negated = pattern.charCodeAt(at) === caret;
  if (negated) at += 1;
  let found = false;
  while (at < pattern.length) {
    const element = pattern.charCodeAt(at);
    if (element === backslash && at + 1 < pattern.length) {
      // Redis minds the case of an escaped byte even where it ignores case.
      if (pattern.charCodeAt(at + 1) === code) found = true;
      at += 2;
    } else if (element === closeBracket) {
      at += 1;
      break;
    } else if (at + 2 < pattern.length && pattern.charCodeAt(at + 1) === dash) {
      if (isWithin(element, pattern.charCodeAt(at + 2), code, ignoreCase)) found = true;
      at += 3;
    } else {
      if (isSame(element, code, ignoreCase)) found = true;
      at += 1;
    }
  }
  return found === negated ? ~at : at;
}

function isWithin(from: number, to: number, code: number, ignoreCase: boolean): boolean {
  let low = Math.min(signed(from), signed(to));
  let high = Math.max(signed(from), signed(to));
  let value = signed(code);
  if (ignoreCase) {
    low = lowerCase(low);
    high = lowerCase(high);
    value = lowerCase(value);
  }
  return value >= low && value <= high;
}

function isSame(a: number, b: number, ignoreCase: boolean): boolean {
  return a === b || (ignoreCase && lowerCase(a) === lowerCase(b));
}

/** A byte as C's `signed char`. */
function signed(code: number): number {
  return code < 128 ? code : code - 256;
}

function lowerCase(code: number): number {
  return code >= 0x41 && code <= 0x5a ? code + 0x20 : code;
}

/** What every key that matches the glob `pattern` begins with. */
export function literalPrefixOf(pattern: string): string {
  return pattern.split(/[*?[\\]/, 1)[0]!;
}
