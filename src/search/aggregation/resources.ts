// The limits of an aggregation, and what it has used of them. docs/reference/limits.md#search has the table.

import type { Budget } from "../../base/budget.ts";
import type { Random } from "../../base/random.ts";
import { resultBytesMax, resultCountMax, SearchError } from "../limits.ts";
import { type Cell, encodeCells } from "./values.ts";
import { mapInSlices, type Sliced } from "../../base/slices.ts";

/** APPLY, FILTER, GROUPBY, SORTBY and LIMIT. */
export const stepCountMax = 256;
/** Of all expressions of one command together. */
export const expressionBytesMax = 64 * 1024;
/** In one expression. It also bounds the depth of calls that evaluate a chain such as `1+1+1`. */
export const expressionOperandsMax = 2048;
export const expressionDepthMax = 128;
/** Of a string that `format` builds. */
export const builtTextBytesMax = 16 * 1024 * 1024;
export const sampleSizeMax = 1000;

/** For the part of one aggregation that runs on one node. */
export class Resources {
  readonly budget: Budget;
  readonly random: Random;
  heldBytes = 0;

  constructor(budget: Budget, random: Random) {
    this.budget = budget;
    this.random = random;
  }

  /** Accounts for memory that stays in use. Throws SearchError or BudgetError. */
  hold(bytes: number): void {
    this.budget.spend(bytes >>> 4);
    this.heldBytes += bytes;
    if (this.heldBytes > resultBytesMax) throw tooLarge(`${resultBytesMax / 1024 / 1024} MB`);
    this.budget.reserve(bytes);
  }

  release(bytes: number): void {
    this.heldBytes -= bytes;
    this.budget.release(bytes);
  }

  releaseAll(): void {
    this.release(this.heldBytes);
  }
}

/** Throws SearchError if a step may not keep so many rows or groups. */
export function checkRowCount(count: number): void {
  if (count > resultCountMax) throw tooLarge(`${resultCountMax} rows`);
}

/** For another node or a cursor. The limit applies again, because escapes make binary values longer. Throws SearchError. */
export function encodeRows(rows: readonly (readonly Cell[])[], budget: Budget): Sliced<string[]> {
  let bytes = 0;
  return mapInSlices(rows, budget, (row) => {
    const text = encodeCells(row);
    budget.spend(100 + (text.length >>> 1));
    if ((bytes += text.length) > resultBytesMax)
      throw new SearchError(
        `ERR a shard's part of a result, and a cursor, are limited to ${resultBytesMax / 1024 / 1024} MB: use LIMIT, or load fewer fields`,
      );
    return text;
  });
}

function tooLarge(limit: string): SearchError {
  return new SearchError(
    `ERR an aggregation is limited to ${limit} in memory: narrow the query, load fewer fields, or use LIMIT`,
  );
}
