// Regular expressions in JSONPath filters. RE2 does not backtrack, so a match takes at most a step for each pair of a byte and an
// instruction. That bound is what a match is charged, on every replica alike.

import type { RE2JS } from "re2js";
import type { Budget } from "../../base/budget.ts";
import { flatCopyOf, textOf } from "../../base/byte-strings.ts";
import { JsonLimitError } from "./json.ts";
import { type PatternCost, patternCostOf } from "./pattern-cost.ts";

export interface Pattern {
  /** Instructions of the compiled expression. */
  readonly size: number;
  /** Whether it matches anywhere in the byte string. */
  test(text: string): boolean;
}

interface Compiled {
  readonly cost: PatternCost;
  /** Null for an expression that is not valid in Redis either; the reason for one that may be. */
  readonly pattern: Pattern | string | null;
}

const patternBytesMax = 1024;
const instructionsMax = 10_000;
/** The estimate of an expression within that limit is nearly always below this. */
const estimatedInstructionsMax = 5 * instructionsMax;
const cachedPatternsMax = 16;
const cachedBytesMax = 256 * 1024;
const stepsPerInstruction = 500;
const stepsPerRange = 40;
const stepsPerFoldedCharacter = 300;

/** The errors of RE2 for what Redis' engine refuses too: unbalanced brackets, lookaround, backreferences and the like. */
const invalidInRedis =
  /missing closing|unexpected \)|missing argument|trailing backslash|duplicate capture|: `(\(\?<?[=!]|\\\d)/;

const cached = new Map<string, Compiled>();

/**
 * Null for one that is not valid, which matches nothing as in Redis. It is charged as if it had to be compiled. Throws JsonError beyond the
 * limits and for syntax that only Redis may have, or BudgetError.
 */
export function patternOf(source: string, budget: Budget): Pattern | null {
  if (source.length > patternBytesMax) throw tooLarge();
  const known = cached.get(source);
  const cost = known?.cost ?? patternCostOf(textOf(source));
  if (budget.isLimited) {
    if (cost.instructions > estimatedInstructionsMax) throw tooLarge();
    budget.spend(stepsOf(cost));
    budget.borrow(bytesOf(cost));
  }
  const { pattern } = known ?? compileAndCache(source, cost);
  if (typeof pattern !== "string") return pattern;
  // Below feature level 15, a logged command takes it for invalid.
  if (budget.isLimited) throw new JsonLimitError(`ERR regular expression is not supported: ${pattern}`);
  return null;
}

function compileAndCache(source: string, cost: PatternCost): Compiled {
  const pattern = compile(source);
  if (typeof pattern === "object" && pattern !== null && pattern.size > instructionsMax) throw tooLarge();
  if (cached.size >= cachedPatternsMax) cached.clear();
  if (bytesOf(cost) <= cachedBytesMax) cached.set(flatCopyOf(source), { cost, pattern });
  return { cost, pattern };
}

function stepsOf({ foldedCharacters, instructions, ranges }: PatternCost): number {
  return (
    instructions * stepsPerInstruction + ranges * stepsPerRange + foldedCharacters * stepsPerFoldedCharacter
  );
}

function bytesOf({ instructions, ranges }: PatternCost): number {
  return instructions * 400 + ranges * 16;
}

function tooLarge(): JsonLimitError {
  return new JsonLimitError(
    `ERR regular expression exceeds ${patternBytesMax} bytes or ${instructionsMax} instructions`,
  );
}

function compile(source: string): Compiled["pattern"] {
  // Loaded on first use, so that a node starts no slower for it.
  const library: typeof import("re2js") = require("re2js");
  let compiled: RE2JS;
  try {
    compiled = library.RE2JS.compile(textOf(source));
  } catch (error) {
    if (!(error instanceof library.RE2JSException)) throw error;
    return invalidInRedis.test(error.message) ? null : (error.message.split(": ")[1] ?? "invalid syntax");
  }
  // `test` would build the states of an automaton: up to 8 MB for each expression, and at worst 30 times as slow.
  return { size: compiled.programSize(), test: (text) => compiled.matcher(textOf(text)).find() };
}
