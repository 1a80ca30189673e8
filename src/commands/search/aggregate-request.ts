// The arguments of FT.AGGREGATE. They are parsed and planned without an index, so a node that only merges the parts of shards can do it too.

import {
  type Aggregation,
  checkPropertyCount,
  type Clause,
  type Plan,
  planAggregation,
  type ReduceClause,
  type SortClause,
} from "../../search/aggregation/plan.ts";
import { expressionBytesMax, stepCountMax } from "../../search/aggregation/resources.ts";
import { Arguments, badArguments, shown } from "../../search/arguments.ts";
import { notSupported, SearchError } from "../../search/limits.ts";
import type { QueryOptions } from "../../search/query/executor.ts";
import { parseQuery } from "../../search/query/parser.ts";
import type { Query } from "../../search/query/syntax.ts";
import { type CursorOptions, cursorIdleMsMax, defaultPageRows } from "./open-cursors.ts";
import { CommonQueryOptions } from "./query-options.ts";
import { builtInQueryDefaults, type QueryDefaults } from "../../engine/query-defaults.ts";

export interface AggregateRequest extends QueryOptions {
  readonly indexName: string;
  readonly query: Query;
  readonly timeoutMs: number;
  readonly loadsAll: boolean;
  readonly plan: Plan;
  /** Null without WITHCURSOR. */
  readonly cursor: CursorOptions | null;
}

interface Options {
  readonly loaded: Aggregation["loaded"][number][];
  loadsAll: boolean;
  addsScores: boolean;
  readonly clauses: Clause[];
  cursor: CursorOptions | null;
}

const unsupportedOptions = new Set(
  "NOSTOPWORDS WITHSCORES WITHSORTKEYS WITHSCHEMA WITHOUTCOUNT SLOP INORDER EXPANDER FORMAT".split(" "),
);

/** `list` starts with the command's name. Throws SearchError. */
export function parseAggregate(list: readonly string[], defaults: QueryDefaults): AggregateRequest {
  const common = new CommonQueryOptions(defaults);
  const options = optionsOf(list, common);
  const { clauses } = options;
  const bytes = clauses.reduce((sum, each) => sum + ("expression" in each ? each.expression.length : 0), 0);
  if (bytes > expressionBytesMax)
    throw new SearchError(`ERR the expressions of an aggregation are limited to ${expressionBytesMax} bytes`);
  const { dialect, matching, parameters, timeoutMs } = common;
  const query = parseQuery(list[2]!, dialect, parameters);
  const plan = planAggregation({ ...options, query, parameters });
  const { cursor, loadsAll } = options;
  return { ...matching, indexName: list[1]!, query, timeoutMs, loadsAll, plan, cursor };
}

/** `AggregateRequest.cursor`, which does not depend on the defaults. Throws SearchError. */
export function cursorOptionsOf(list: readonly string[]): CursorOptions | null {
  return optionsOf(list, new CommonQueryOptions(builtInQueryDefaults)).cursor;
}

function optionsOf(list: readonly string[], common: CommonQueryOptions): Options {
  const args = new Arguments(list, 3);
  const options: Options = { loaded: [], loadsAll: false, addsScores: false, clauses: [], cursor: null };
  const { clauses } = options;
  while (!args.isAtEnd) {
    if (!common.take(args) && !takeClause(args, clauses)) takeOption(args, options);
    if (clauses.length > stepCountMax)
      throw new SearchError(`ERR an aggregation is limited to ${stepCountMax} steps`);
  }
  return options;
}

function takeClause(args: Arguments, clauses: Clause[]): boolean {
  if (args.take("FILTER")) clauses.push({ kind: "filter", expression: args.text("FILTER") });
  else if (args.take("GROUPBY")) clauses.push(parseGroup(args));
  else if (args.take("SORTBY")) takeSort(args, clauses);
  else if (args.take("LIMIT")) takeLimit(args, clauses);
  else if (args.take("APPLY")) {
    const expression = args.text("APPLY");
    clauses.push({ kind: "apply", expression, name: args.take("AS") ? args.text("AS") : expression });
  } else return false;
  return true;
}

function takeOption(args: Arguments, options: Options): void {
  if (args.take("LOAD")) takeLoad(args, options);
  else if (args.take("ADDSCORES")) options.addsScores = true;
  else if (args.take("WITHCURSOR")) options.cursor = parseCursor(args);
  else if (unsupportedOptions.has(args.keyword)) throw notSupported(`the option ${args.keyword}`);
  // The total is always exact.
  else if (!args.take("WITHCOUNT")) throw args.unknown();
}

function takeLoad(args: Arguments, options: Options): void {
  if (options.clauses.some(({ kind }) => kind === "group"))
    throw new SearchError("LOAD cannot be applied after GROUPBY");
  const isAll = args.take("*");
  const fields = new Arguments(isAll ? [] : args.list("LOAD"));
  options.loadsAll ||= isAll;
  while (!fields.isAtEnd) {
    const source = fields.text("LOAD").replace(/^@/, "");
    checkPropertyCount(
      options.loaded.push({ source, name: fields.take("AS") ? fields.text("LOAD") : source }),
    );
  }
}

function parseCursor(args: Arguments): CursorOptions {
  const cursor = { pageRows: defaultPageRows, idleMs: cursorIdleMsMax };
  for (;;) {
    if (args.take("COUNT")) cursor.pageRows = args.count("COUNT") || defaultPageRows;
    else if (args.take("MAXIDLE"))
      cursor.idleMs = Math.min(args.count("MAXIDLE") || Infinity, cursorIdleMsMax);
    else return cursor;
  }
}

function parseGroup(args: Arguments): Clause {
  const properties = args.list("GROUPBY");
  checkPropertyCount(properties.length);
  const names = properties.map((property) => nameOf("GROUPBY", property));
  const reduces: ReduceClause[] = [];
  while (args.take("REDUCE")) {
    const reducer = args.text("REDUCE").toUpperCase();
    const list = args.list(shown(reducer));
    const name = args.take("AS") ? args.text("AS") : generatedName(reducer, list);
    checkPropertyCount(reduces.push({ reducer, args: list, name }));
  }
  return { kind: "group", names, reduces };
}

/** Redis' name for a reducer without AS. */
function generatedName(reducer: string, args: readonly string[]): string {
  const name = `__generated_alias${reducer}${args.map((arg) => arg.replace(/^@+/, "")).join(",")}`;
  return name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/** node-redis counts MAX among the arguments of SORTBY, and other clients do not. */
function takeSort(args: Arguments, clauses: Clause[]): void {
  const words = new Arguments(args.list("SORTBY"));
  const keys: SortClause["keys"][number][] = [];
  while (!words.isAtEnd && words.keyword !== "MAX") {
    const name = nameOf("SORTBY", words.text("SORTBY"));
    checkPropertyCount(keys.push({ name, isDescending: !words.take("ASC") && words.take("DESC") }));
  }
  const rest = words.isAtEnd ? args : words;
  const count = rest.take("MAX") ? rest.count("MAX") || null : null;
  if (!words.isAtEnd) throw words.unknown();
  if (keys.length === 0) throw badArguments("SORTBY", "Expected an argument, but none provided");
  // As in Redis, a LIMIT before SORTBY counts the sorted rows.
  const limit = lastSortIn(clauses);
  if (limit?.keys.length !== 0)
    return void clauses.push({ kind: "sort", keys, offset: 0, count, isLimited: false });
  clauses.splice(clauses.indexOf(limit), 1);
  clauses.push({ ...limit, keys, count: count ?? limit.count });
}

/** As in Redis, it replaces the MAX of the SORTBY before it. */
function takeLimit(args: Arguments, clauses: Clause[]): void {
  const limit = { offset: args.count("LIMIT"), count: args.count("LIMIT"), isLimited: true };
  const sort = lastSortIn(clauses);
  if (sort?.isLimited === false) clauses[clauses.indexOf(sort)] = { ...sort, ...limit };
  else clauses.push({ kind: "sort", keys: [], ...limit });
}

/** The SORTBY or LIMIT after which there is nothing but APPLY. */
function lastSortIn(clauses: readonly Clause[]): SortClause | undefined {
  const last = clauses.findLast(({ kind }) => kind !== "apply");
  return last?.kind === "sort" ? last : undefined;
}

function nameOf(option: string, property: string): string {
  if (property.startsWith("@")) return property.slice(1);
  throw badArguments(
    option,
    `Unknown property \`${shown(property)}\`. Did you mean \`@${shown(property)}\`?`,
  );
}
