// The limits of indexes and queries, and the error by which anything about them is refused. docs/reference/limits.md#search has the table.

import type { Budget, BudgetLimits } from "../base/budget.ts";

/** A definition, a query or a document that is invalid or beyond a limit. The message is the error reply. */
export class SearchError extends Error {}

/**
 * Redis would have run the command. As `BudgetError`, it stops the whole operation. The limits of queries do not need this class, because
 * no query runs in an operation that writes.
 */
export class SearchLimitError extends SearchError {}

// These decide the results of log entries: changing one needs a new feature level.
/** Before feature level 15, and since. */
export const indexCountMax = { old: 256, new: 65_536 } as const;
export const aliasCountMax = { old: 1024, new: 65_536 } as const;
/** Of all indexes together, which is also what the old limits allow. An empty field takes up to 5 kB on each node. */
export const allFieldsMax = 256 * 1024;
export const fieldCountMax = 1024;
export const prefixCountMax = 256;
export const nameBytesMax = 1024;
export const definitionBytesMax = 256 * 1024;
/** The most synonym groups that one word may be in. */
export const synonymGroupsMax = 4096;
export const dictionaryCountMax = 256;
/** The size of a dictionary, and of the synonyms of an index. Each change encodes the whole list again. */
export const wordListBytesMax = 1024 * 1024;
export const vectorDimensionsMax = 32_768;
/** They bound the time of one change to an HNSW graph. */
export const graphLimits = { M: { min: 2, max: 128 }, EF_CONSTRUCTION: { min: 1, max: 2048 } } as const;
/** FT.DROPINDEX DD visits every key of the index's database in one log entry. */
export const dropVisitedKeysMax = 1_000_000;
export const dropDeletedKeysMax = 250_000;

/** Of the values that one index takes from one document. A larger document is an indexing failure. */
export const indexedBytesMax = 16 * 1024 * 1024;
/** `checkStepsMax` limits the validation of a polygon, which cannot pause, to about 10 ms. */
export const shapeLimits = {
  pointsMax: 10_000,
  ringsMax: 100,
  coordinateMax: 1e100,
  checkStepsMax: 3_000_000,
} as const;
export const queryBytesMax = 1024 * 1024;
export const queryDepthMax = 128;
/** Terms, phrases, tag lists and ranges. */
export const queryClausesMax = 10_000;
/** Of an intersection with SLOP or INORDER. One document takes time by their square. */
export const nearClausesMax = 128;
/** The size of a Chinese word in a query, which is segmented without a pause. */
export const chineseBytesMax = 16 * 1024;
/** Words and tags that all prefix, wildcard and fuzzy terms of one query stand for. */
export const expansionsMax = 250_000;
/** Offset plus count of LIMIT. */
export const resultCountMax = 1_000_000;
export const resultBytesMax = 256 * 1024 * 1024;
/** The default in a transaction or a script, where no other command runs until the query has ended. */
export const unslicedTimeoutMs = 1000;
/** Far below the time for which the heartbeat thread speaks for a busy leader. */
export const timeoutMsMax = 10_000;

/** With more work on changed keys, writes to indexed keys wait. */
export const indexingBacklogMsMax = 15;

/**
 * What one JSONPath or the filter of an index may use for one document, without a pause; and the steps of all of them together, about five
 * seconds. They are the same on every node. Beyond them the document is an indexing failure.
 */
export const selectionLimits: BudgetLimits = { stepsMax: 125_000_000, bytesMax: 64 * 1024 * 1024 };
export const documentStepsMax = 10 * selectionLimits.stepsMax;

/** Gives a query `timeoutMs` from now. Every loop whose length depends on the data reports its steps to the budget. */
export function limitQueryTime(budget: Budget, monotonicMs: () => number, timeoutMs: number): Budget {
  const error = `Timeout limit was reached: the query took more than ${timeoutMs} ms. Narrow it, or raise TIMEOUT up to ${timeoutMsMax}`;
  budget.limitTime({ monotonicMs, durationMs: timeoutMs, error });
  return budget;
}

/** The refusal of something that Redis has and vlot does not. */
export function notSupported(what: string): SearchError {
  return new SearchLimitError(`ERR ${what} is not supported`);
}
