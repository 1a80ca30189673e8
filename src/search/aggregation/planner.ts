// Gives the properties of an aggregation their columns, and turns its clauses into steps over them (plan.ts).

import { Arguments, shown } from "../arguments.ts";
import { fieldCountMax, SearchError } from "../limits.ts";
import { nodesIn } from "../query/syntax.ts";
import { compileExpression, type Names } from "./expression.ts";
import type {
  Aggregation,
  Clause,
  GroupStep,
  Input,
  Plan,
  ReduceClause,
  RowStep,
  SortStep,
  Step,
} from "./plan.ts";
import { parseReducer, type Reducer } from "./reducers.ts";

export interface Properties extends Pick<Names, "parameters"> {
  readonly loaded: readonly { readonly source: string; readonly name: string }[];
  readonly loadsAll: boolean;
  readonly dialect: number;
}

/** As in Redis, the rows of a last SORTBY that has neither MAX nor LIMIT. */
export const defaultSortedCount = 10;

/** For one plan. Methods throw SearchError. */
export class Planner implements Names {
  readonly parameters: Names["parameters"];
  readonly #properties: Properties;
  readonly #inputs: Input[] = [];
  readonly #leading: RowStep[] = [];
  #first: SortStep | GroupStep | null = null;
  readonly #rest: Step[] = [];
  /** Properties that do not come from the documents, by name. */
  readonly #computed = new Map<string, number>();
  #outputs = new Map<string, number>();
  #shownColumns = new Map<number, number>();
  #contentColumn: number | null = null;
  #columnCount = 0;
  #isGrouped = false;

  constructor(properties: Properties) {
    this.parameters = properties.parameters;
    this.#properties = properties;
  }

  /** Nothing may be added afterwards. */
  finish(): Omit<Plan, "isNearest"> {
    this.#addShown(this.#outputs.values());
    return {
      inputs: this.#inputs,
      leading: this.#leading,
      first: this.#first ?? { kind: "sort", keys: [], offset: 0, count: Infinity },
      rest: this.#rest,
      outputs: this.#outputs,
      shownColumns: this.#shownColumns,
      contentColumn: this.#contentColumn,
    };
  }

  newColumn(): number {
    checkPropertyCount(++this.#columnCount - this.#shownColumns.size);
    return this.#columnCount - 1;
  }

  addInput(kind: Input["kind"], source: string, unknownError: string | null = null): number {
    const column = this.newColumn();
    this.#inputs.push({ kind, source, column, unknownError, use: "reply" });
    return column;
  }

  /** Lets LOAD and the steps name the column. With `isOutput`, the reply has it even if none does. */
  define(name: string, column: number, isOutput: boolean): void {
    this.#computed.set(name, column);
    if (isOutput) this.#outputs.set(name, column);
  }

  /** Adds what LOAD names. */
  load(): void {
    const { loaded, loadsAll } = this.#properties;
    for (const { source, name } of loaded)
      if (!this.#outputs.has(name))
        this.#outputs.set(name, this.#computed.get(source) ?? this.addInput("loaded", source));
    if (loadsAll) this.#contentColumn = this.addInput("content", "*");
  }

  /** After `load`. */
  addAll(clauses: readonly Clause[]): void {
    const lastAt = clauses.findLastIndex(({ kind }) => kind === "sort" || kind === "group");
    for (const [at, clause] of clauses.entries()) {
      const isCut = clause.kind === "sort" && at === lastAt && clause.keys.length > 0;
      const step = this.#stepOf(isCut ? { ...clause, count: clause.count ?? defaultSortedCount } : clause);
      if (this.#first !== null) this.#rest.push(step);
      else if (step.kind === "apply" || step.kind === "filter") this.#leading.push(step);
      else this.#first = step;
    }
  }

  columnOf(
    name: string,
    problem: string = `Property not loaded nor in pipeline: \`${shown(name)}\``,
  ): number {
    const error = `SEARCH_PROP_NOT_FOUND ${problem}`;
    if (this.#isGrouped && !this.#outputs.has(name)) throw new SearchError(error);
    const column = this.#outputs.get(name) ?? this.#computed.get(name) ?? this.addInput("named", name, error);
    this.#outputs.set(name, column);
    return this.#use(column);
  }

  termsColumn(): number | null {
    if (this.#isGrouped) return null;
    return this.#use(this.#inputs.find(({ kind }) => kind === "terms")?.column ?? this.addInput("terms", ""));
  }

  /**
   * From dialect 3 on, gives those of the columns that are fields a `shown` input if a step uses them. That comes after all other columns
   * of the documents, so that a node of an older version, which has none, numbers those alike.
   */
  #addShown(columns: Iterable<number>): void {
    if (this.#isGrouped || this.#properties.dialect < 3) return;
    for (const column of new Set(columns)) {
      const input = this.#inputs.find((each) => each.column === column);
      if (input?.kind !== "loaded" && input?.kind !== "named") continue;
      if (input.source === "__key" || this.#computed.get(input.source) === column) continue;
      const shownColumn = input.use === "reply" ? column : this.#columnCount++;
      if (shownColumn !== column)
        this.#inputs.push({ ...input, kind: "shown", column: shownColumn, use: "reply" });
      this.#shownColumns.set(column, shownColumn);
    }
  }

  #use(column: number): number {
    const input = this.#isGrouped ? undefined : this.#inputs.find((each) => each.column === column);
    if (input?.use === "reply") input.use = this.#first === null ? "shard" : "merge";
    return column;
  }

  #stepOf(clause: Clause): Step {
    if (clause.kind === "group") return this.#groupStep(clause.names, clause.reduces);
    if (clause.kind === "sort") {
      const keys = clause.keys.map(({ name, isDescending }) => ({
        column: this.columnOf(name, `Property \`${shown(name)}\` not loaded nor in schema`),
        isDescending,
      }));
      return { kind: "sort", keys, offset: clause.offset, count: clause.count ?? Infinity };
    }
    const expression = compileExpression(clause.expression, this);
    if (clause.kind === "filter") return { kind: "filter", expression };
    const column = this.newColumn();
    this.#outputs.set(clause.name, column);
    return { kind: "apply", expression, column };
  }

  #groupStep(names: readonly string[], reduces: readonly ReduceClause[]): GroupStep {
    const columnOf = (name: string): number => this.columnOf(name);
    const columns = names.map((name) => this.columnOf(name, `No such property \`${shown(name)}\``));
    const reducers = reduces.map(({ reducer, args }) => parseReducer(reducer, new Arguments(args), columnOf));
    const shownColumns = new Map<number, number>();
    this.#addShown(columns);
    for (const [at, column] of columns.entries()) {
      const shownColumn = this.#shownColumns.get(column);
      if (shownColumn !== undefined)
        shownColumns.set(at, names.length + reducers.push(leastOf(this.#use(shownColumn))) - 1);
    }
    this.#outputs = new Map();
    this.#shownColumns = new Map();
    this.#contentColumn = null;
    this.#columnCount = 0;
    this.#isGrouped = true;
    for (const name of [...names, ...reduces.map((reduce) => reduce.name)]) {
      if (this.#outputs.has(name))
        throw new SearchError(`SEARCH_FIELD_DUP Property \`${shown(name)}\` specified more than once`);
      this.#outputs.set(name, this.newColumn());
    }
    this.#shownColumns = shownColumns;
    this.#columnCount += shownColumns.size;
    const usesOrder = reduces.some(({ reducer }) => reducer === "FIRST_VALUE");
    return { kind: "group", columns, reducers, usesOrder };
  }
}

/** Throws SearchError if a row or a clause may not have so many properties. */
export function checkPropertyCount(count: number): void {
  if (count > fieldCountMax) throw new SearchError(`ERR a row is limited to ${fieldCountMax} properties`);
}

function leastOf(column: number): Reducer {
  return parseReducer("FIRST_VALUE", new Arguments(["", "BY", ""]), () => column);
}

/** Throws SearchError. */
export function planAggregation(aggregation: Aggregation): Plan {
  const { filter, knn } = aggregation.query;
  const planner = new Planner(aggregation);
  const ranges = nodesIn(filter).filter((node) => node.kind === "vector-range");
  for (const { distanceName } of knn === null ? ranges : [...ranges, knn])
    if (distanceName !== null) planner.define(distanceName, planner.addInput("loaded", distanceName), true);
  if (aggregation.addsScores) planner.define("__score", planner.addInput("score", ""), true);
  planner.load();
  if (knn !== null) {
    const keys = [{ name: knn.distanceName!, isDescending: false }];
    planner.addAll([{ kind: "sort", keys, offset: 0, count: knn.count, isLimited: true }]);
  }
  planner.addAll(aggregation.clauses);
  return { ...planner.finish(), isNearest: knn !== null };
}
