// Turns the clauses of FT.AGGREGATE into steps over numbered columns. It needs no schema, so the node that merges the shards' parts has the
// same plan as they do.
//
//   on each shard                                                  on the node that merges
//   inputs ─► leading APPLY and FILTER ─► first sort or grouping ─► the same step over all parts ─► the other steps ─► outputs

import { Arguments, shown } from "../arguments.ts";
import { fieldCountMax, SearchError } from "../limits.ts";
import type { Query, QueryNode } from "../query/syntax.ts";
import { compileExpression, type Expression, type Names } from "./expression.ts";
import { parseReducer, type Reducer } from "./reducers.ts";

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

export interface Aggregation extends Pick<Names, "parameters"> {
  readonly query: Query;
  readonly loaded: readonly { readonly source: string; readonly name: string }[];
  readonly loadsAll: boolean;
  readonly addsScores: boolean;
  readonly clauses: readonly Clause[];
}

/** A column that comes from the documents. */
export interface Input {
  /** `named`: a step names it, and LOAD does not. `content`: all that LOAD * gives, as a list of names and values. */
  readonly kind: "loaded" | "named" | "content" | "score";
  readonly source: string;
  readonly column: number;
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
  /** The column of the `content` input, unless a grouping has dropped it. */
  readonly contentColumn: number | null;
}

/** As in Redis, the rows of a last SORTBY that has neither MAX nor LIMIT. */
const defaultSortedCount = 10;

/** Throws SearchError. */
export function planAggregation(aggregation: Aggregation): Plan {
  const { clauses, query } = aggregation;
  const planner = new Planner(aggregation);
  if (query.knn !== null) {
    const keys = [{ name: query.knn.distanceName!, isDescending: false }];
    planner.add({ kind: "sort", keys, offset: 0, count: query.knn.count, isLimited: true });
  }
  const lastAt = clauses.findLastIndex(({ kind }) => kind === "sort" || kind === "group");
  for (const [at, clause] of clauses.entries())
    planner.add(
      clause.kind === "sort" && at === lastAt
        ? { ...clause, count: clause.count ?? defaultSortedCount }
        : clause,
    );
  const { contentColumn, inputs, leading, outputs, rest } = planner;
  const first = planner.first ?? { kind: "sort", keys: [], offset: 0, count: Infinity };
  return { inputs, leading, first, isNearest: query.knn !== null, rest, outputs, contentColumn };
}

class Planner implements Names {
  readonly parameters: Names["parameters"];
  readonly inputs: Input[] = [];
  readonly leading: RowStep[] = [];
  first: SortStep | GroupStep | null = null;
  readonly rest: Step[] = [];
  outputs = new Map<string, number>();
  contentColumn: number | null = null;
  #columnCount = 0;
  #isGrouped = false;

  constructor({ addsScores, loaded, loadsAll, parameters, query }: Aggregation) {
    this.parameters = parameters;
    for (const name of [...distanceNamesIn(query.filter), query.knn?.distanceName ?? []].flat())
      this.outputs.set(name, this.#addInput("loaded", name));
    if (addsScores) this.outputs.set("__score", this.#addInput("score", "__score"));
    for (const { source, name } of loaded)
      if (!this.outputs.has(name)) this.outputs.set(name, this.#addInput("loaded", source));
    if (loadsAll) this.contentColumn = this.#addInput("content", "*");
  }

  columnOf(name: string): number {
    if (this.#isGrouped && !this.outputs.has(name))
      throw new SearchError(`Property \`${shown(name)}\` not loaded nor in pipeline`);
    const column = this.outputs.get(name) ?? this.#addInput("named", name);
    this.outputs.set(name, column);
    const input = this.#isGrouped ? undefined : this.inputs.find((each) => each.column === column);
    if (input?.use === "reply") input.use = this.first === null ? "shard" : "merge";
    return column;
  }

  add(clause: Clause): void {
    const step = this.#stepOf(clause);
    if (this.first !== null) this.rest.push(step);
    else if (step.kind === "apply" || step.kind === "filter") this.leading.push(step);
    else this.first = step;
  }

  #stepOf(clause: Clause): Step {
    if (clause.kind === "group") return this.#groupStep(clause.names, clause.reduces);
    if (clause.kind === "sort") {
      const keys = clause.keys.map(({ name, isDescending }) => ({
        column: this.columnOf(name),
        isDescending,
      }));
      return { kind: "sort", keys, offset: clause.offset, count: clause.count ?? Infinity };
    }
    const expression = compileExpression(clause.expression, this);
    if (clause.kind === "filter") return { kind: "filter", expression };
    const column = this.#newColumn();
    this.outputs.set(clause.name, column);
    return { kind: "apply", expression, column };
  }

  #groupStep(names: readonly string[], reduces: readonly ReduceClause[]): GroupStep {
    const columnOf = (name: string): number => this.columnOf(name);
    const columns = names.map(columnOf);
    const reducers = reduces.map(({ reducer, args }) => parseReducer(reducer, new Arguments(args), columnOf));
    this.outputs = new Map();
    this.contentColumn = null;
    this.#columnCount = 0;
    this.#isGrouped = true;
    for (const name of [...names, ...reduces.map((reduce) => reduce.name)]) {
      if (this.outputs.has(name))
        throw new SearchError(`Property \`${shown(name)}\` specified more than once`);
      this.outputs.set(name, this.#newColumn());
    }
    const usesOrder = reduces.some(({ reducer }) => reducer === "FIRST_VALUE");
    return { kind: "group", columns, reducers, usesOrder };
  }

  #addInput(kind: Input["kind"], source: string): number {
    const column = this.#newColumn();
    this.inputs.push({ kind, source, column, use: "reply" });
    return column;
  }

  #newColumn(): number {
    checkPropertyCount(this.#columnCount + 1);
    return this.#columnCount++;
  }
}

/** Throws SearchError if a row or a clause may not have so many properties. */
export function checkPropertyCount(count: number): void {
  if (count > fieldCountMax) throw new SearchError(`ERR a row is limited to ${fieldCountMax} properties`);
}

function distanceNamesIn(node: QueryNode): readonly string[] {
  if (node.kind === "vector-range") return node.distanceName === null ? [] : [node.distanceName];
  if ("children" in node) return node.children.flatMap(distanceNamesIn);
  return "child" in node ? distanceNamesIn(node.child) : [];
}
