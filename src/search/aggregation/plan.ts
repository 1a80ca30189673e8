// Turns the clauses of FT.AGGREGATE into steps over numbered columns. It needs no schema, so the node that merges the shards' parts has the
// same plan as they do.
//
//   on each shard                                                  on the node that merges
//   inputs ─► leading APPLY and FILTER ─► first sort or grouping ─► the same step over all parts ─► the other steps ─► outputs

import type { Query } from "../query/syntax.ts";
import type { Expression } from "./expression.ts";
import type { Properties } from "./planner.ts";
import type { Reducer } from "./reducers.ts";

export interface ReduceClause {
  /** In upper case. */
  readonly reducer: string;
  readonly args: readonly string[];
  readonly name: string;
}

export interface SortClause {
  readonly kind: "sort";
  /** None for a LIMIT by itself. */
  readonly keys: readonly { readonly name: string; readonly isDescending: boolean }[];
  readonly offset: number;
  /** Null without MAX and LIMIT. */
  readonly count: number | null;
  /** It has a LIMIT. */
  readonly isLimited: boolean;
}

export type Clause =
  | SortClause
  | { readonly kind: "apply"; readonly expression: string; readonly name: string }
  | { readonly kind: "filter"; readonly expression: string }
  | { readonly kind: "group"; readonly names: readonly string[]; readonly reduces: readonly ReduceClause[] };

export interface Aggregation extends Properties {
  readonly query: Query;
  readonly addsScores: boolean;
  readonly clauses: readonly Clause[];
}

/** A column that comes from the documents. */
export interface Input {
  /**
   * `named`: a step names it, and LOAD does not. `shown`: one of these two as the reply has it from dialect 3 on, if that differs.
   * `content`: all that LOAD * gives, as a list of names and values. `terms`: those by which the document matches.
   */
  readonly kind: "loaded" | "named" | "shown" | "content" | "score" | "terms";
  readonly source: string;
  readonly column: number;
  /** The error reply if it is no field of the schema; null unless it is `named`, or `shown` for such a one. */
  readonly unknownError: string | null;
  /** The first place that reads it. What the shards' steps do not read is loaded only for the rows that they keep. */
  use: "shard" | "merge" | "reply";
}

export type RowStep =
  | { readonly kind: "apply"; readonly expression: Expression; readonly column: number }
  | { readonly kind: "filter"; readonly expression: Expression };

export interface SortStep {
  readonly kind: "sort";
  readonly keys: readonly { readonly column: number; readonly isDescending: boolean }[];
  readonly offset: number;
  /** Infinity for all. */
  readonly count: number;
}

/** The columns after it are those of the keys, and then one for each reducer. */
export interface GroupStep {
  readonly kind: "group";
  readonly columns: readonly number[];
  readonly reducers: readonly Reducer[];
  /** Whether a reducer reads `Row.order`. */
  readonly usesOrder: boolean;
}

export type Step = RowStep | SortStep | GroupStep;

export interface Plan {
  readonly inputs: readonly Input[];
  readonly leading: readonly RowStep[];
  readonly first: SortStep | GroupStep;
  /** `first` selects the nearest documents of a KNN query, so the others are no matches. */
  readonly isNearest: boolean;
  readonly rest: readonly Step[];
  /** Columns by name. */
  readonly outputs: ReadonlyMap<string, number>;
  /** By the column of an output: the column that the reply has in its place, if the row has a value there. */
  readonly shownColumns: ReadonlyMap<number, number>;
  /** The column of the `content` input, unless a grouping has dropped it. */
  readonly contentColumn: number | null;
}
