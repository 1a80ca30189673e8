// Regular expressions in JSONPath filters. RE2 does not backtrack, so a match takes at most a step for each pair of a byte and an
// instruction. That bound is what a match is charged, on every replica alike.

import type { RE2JS } from "re2js";
import { textOf } from "../../base/byte-strings.ts";
import { JsonError } from "./json.ts";

export interface Pattern {
  /** Instructions of the compiled expression. */
  readonly size: number;
  /** Whether it matches anywhere in the byte string. */
  test(text: string): boolean;
}

const patternBytesMax = 1024;
const instructionsMax = 10_000;
/** Each may cache the states of its automaton. */
const cachedPatternsMax = 16;

const cached = new Map<string, Pattern | null>();

/** Null for one that is not valid, which matches nothing as in Redis. Throws JsonError beyond the limits. */
export function patternOf(source: string): Pattern | null {
  if (source.length > patternBytesMax) throw tooLarge();
  if (!cached.has(source)) {
    if (cached.size >= cachedPatternsMax) cached.clear();
    cached.set(source, compile(source));
  }
  const pattern = cached.get(source)!;
  if (pattern !== null && pattern.size > instructionsMax) throw tooLarge();
  return pattern;
}

function tooLarge(): JsonError {
  return new JsonError(
    `ERR regular expression exceeds ${patternBytesMax} bytes or ${instructionsMax} instructions`,
  );
}

function compile(source: string): Pattern | null {
  // Loaded on first use, so that a node starts no slower for it.
  const library: typeof import("re2js") = require("re2js");
  let compiled: RE2JS;
  try {
    compiled = library.RE2JS.compile(textOf(source));
  } catch (error) {
    if (error instanceof library.RE2JSException) return null;
    throw error;
  }
  return { size: compiled.programSize(), test: (text) => compiled.test(textOf(text)) };
}
