// The arguments of FT.AGGREGATE. They are parsed and planned without an index, so a node that only merges the parts of shards can do it too.

import type { Plan } from "../../search/aggregation/plan.ts";
import { planAggregation } from "../../search/aggregation/planner.ts";
import { Arguments } from "../../search/arguments.ts";
import { notSupported, SearchError } from "../../search/limits.ts";
import type { QueryOptions } from "../../search/query/executor.ts";
import type { Query } from "../../search/query/syntax.ts";
import { Clauses } from "./aggregate-clauses.ts";
import { valueDialectOf } from "./expanded-values.ts";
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
  readonly steps: Clauses;
  addsScores: boolean;
  cursor: CursorOptions | null;
}

const unsupportedOptions = new Set("NOCONTENT WITHSCORES WITHSORTKEYS WITHPAYLOADS WITHSCHEMA".split(" "));
const searchOptions = new Set(["RETURN", "HIGHLIGHT", "SUMMARIZE"]);

/** `list` starts with the command's name. Throws SearchError. */
export function parseAggregate(list: readonly string[], defaults: QueryDefaults): AggregateRequest {
  const common = new CommonQueryOptions(defaults);
  const { addsScores, cursor, steps } = optionsOf(list, common);
  const { clauses, loaded, loadsAll } = steps;
  const { matching, parameters, timeoutMs } = common;
  if (addsScores) common.checkScorer();
  if (matching.isExpanded === true && cursor !== null) throw notSupported("FORMAT EXPAND with WITHCURSOR");
  if (defaults.aggregateResultsMax >= 0) steps.limitTo(defaults.aggregateResultsMax, cursor !== null);
  const query = common.parse(list[2]!);
  const plan = planAggregation({
    query,
    addsScores,
    clauses,
    loaded,
    loadsAll,
    dialect: valueDialectOf(matching),
    parameters,
  });
  return { ...matching, indexName: list[1]!, query, timeoutMs, loadsAll, plan, cursor };
}

/** `AggregateRequest.cursor`, which does not depend on the defaults. Throws SearchError. */
export function cursorOptionsOf(list: readonly string[]): CursorOptions | null {
  return optionsOf(list, new CommonQueryOptions(builtInQueryDefaults)).cursor;
}

function optionsOf(list: readonly string[], common: CommonQueryOptions): Options {
  const args = new Arguments(list, 3);
  const options: Options = { steps: new Clauses(false), addsScores: false, cursor: null };
  while (!args.isAtEnd) if (!common.take(args) && !options.steps.take(args)) takeOption(args, options);
  return options;
}

function takeOption(args: Arguments, options: Options): void {
  const { keyword } = args;
  if (args.take("ADDSCORES")) options.addsScores = true;
  else if (args.take("WITHCURSOR")) options.cursor = parseCursor(args);
  else if (unsupportedOptions.has(keyword)) throw notSupported(`the option ${keyword}`);
  else if (searchOptions.has(keyword))
    throw new SearchError(`SEARCH_PARSE_ARGS ${keyword} is not supported on FT.AGGREGATE`);
  // The total is always exact, which satisfies both options.
  else if (!args.take("WITHCOUNT") && !args.take("WITHOUTCOUNT")) throw args.unknown();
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
