// The arguments of FT.HYBRID. They are parsed and planned without an index, so a node that only merges the parts of shards can do it too.

import type { QueryDefaults } from "../../engine/query-defaults.ts";
import { type HybridPlan, planHybrid } from "../../search/aggregation/hybrid.ts";
import { Arguments, shown } from "../../search/arguments.ts";
import { notSupported, SearchError } from "../../search/limits.ts";
import type { QueryOptions } from "../../search/query/executor.ts";
import { parseQuery } from "../../search/query/parser.ts";
import { nodesIn, type Query, type QueryNode } from "../../search/query/syntax.ts";
import { Clauses } from "./aggregate-clauses.ts";
import {
  type Combination,
  defaultCombination,
  parseCombination,
  parseVectorClause,
  type VectorClause,
} from "./hybrid-clauses.ts";
import { CommonQueryOptions } from "./query-options.ts";

export interface HybridRequest extends QueryOptions {
  readonly queries: Readonly<Record<"text" | "vector", Query>>;
  readonly vectorField: string;
  readonly timeoutMs: number;
  readonly loadsAll: boolean;
  readonly plan: HybridPlan;
}

const dialectMin = 2;

/** `list` starts with the command's name. Throws SearchError. */
export function parseHybrid(list: readonly string[], defaults: QueryDefaults): HybridRequest {
  const args = new Arguments(list, 2);
  const common = new CommonQueryOptions({ ...defaults, dialect: Math.max(dialectMin, defaults.dialect) });
  const steps = new Clauses(true);
  // The number of subqueries is optional.
  args.take("2");
  if (!args.take("SEARCH")) throw new SearchError("SEARCH_SYNTAX SEARCH keyword is required");
  const text = args.text("SEARCH");
  let textName: string | null = null;
  while (!args.take("VSIM")) {
    if (args.isAtEnd) throw new SearchError("SEARCH_SYNTAX VSIM argument is required");
    if (args.take("YIELD_SCORE_AS")) textName = args.text("YIELD_SCORE_AS");
    else if (args.keyword !== "SCORER" || !common.take(args)) throw refusalOf(args, " in SEARCH");
  }
  const vector = parseVectorClause(args);
  let combination: Combination | null = null;
  let isSorted = true;
  while (!args.isAtEnd) {
    if (args.take("NOSORT")) isSorted = false;
    else if (combination === null && args.take("COMBINE")) combination = parseCombination(args);
    else if (["PARAMS", "TIMEOUT", "FORMAT"].includes(args.keyword)) common.take(args);
    else if (!steps.take(args)) throw refusalOf(args, "");
  }
  const { fusion, scoreName, window } = combination ?? defaultCombination;
  const { clauses, loaded, loadsAll } = steps;
  if (!isSorted && clauses.some((clause) => clause.kind === "sort" && clause.keys.length > 0))
    throw new SearchError("SEARCH_PARSE_ARGS NOSORT is not allowed with SORTBY");
  const { dialect, matching, parameters, timeoutMs } = common;
  if (matching.isExpanded === true) throw notSupported("FORMAT EXPAND in FT.HYBRID");
  const distanceName = vector.scoreName ?? `__${vector.field}_score`;
  const vectorCount = Math.min(vector.count, window);
  const queries = {
    text: { filter: filterOf(text, "SEARCH", common), knn: null },
    vector: vectorQueryOf({ ...vector, count: vectorCount }, distanceName, common),
  };
  const scoreNames = { text: textName, vector: vector.scoreName, combined: scoreName };
  const rankings = { fusion, textCount: window, vectorCount, distanceName, scoreNames };
  const plan = planHybrid({ ...rankings, clauses, isSorted, loaded, loadsAll, dialect, parameters });
  return {
    ...matching,
    ignoresTagScores: true,
    queries,
    vectorField: vector.field,
    timeoutMs,
    loadsAll,
    plan,
  };
}

function vectorQueryOf(clause: VectorClause, distanceName: string, common: CommonQueryOptions): Query {
  const { count, field, options, parameter, radius } = clause;
  const vector = common.parameters.get(parameter);
  if (vector === undefined)
    throw new SearchError(`SEARCH_PARAM_NOT_FOUND Parameter not found \`${shown(parameter)}\``);
  const filter = filterOf(clause.filter, "VSIM FILTER", common);
  if (nodesIn(filter).some(({ kind }) => kind === "weighted"))
    throw new SearchError(
      "SEARCH_WEIGHT_NOT_ALLOWED Weight attributes are not allowed in FT.HYBRID VSIM FILTER",
    );
  const base = { field, offset: 0, vector, distanceName, options };
  if (radius === null) return { filter, knn: { ...base, count } };
  return {
    filter: { kind: "and", children: [{ ...base, kind: "vector-range", radius }, filter] },
    knn: null,
  };
}

function filterOf(text: string, place: string, common: CommonQueryOptions): QueryNode {
  common.checkScorer();
  const { filter, knn } = parseQuery(text, common);
  if (knn === null && nodesIn(filter).every(({ kind }) => kind !== "vector-range")) return filter;
  throw new SearchError(`SEARCH_VECTOR_NOT_ALLOWED Vector expressions are not allowed in FT.HYBRID ${place}`);
}

function refusalOf(args: Arguments, place: string): SearchError {
  const { keyword } = args;
  if (keyword === "WITHCURSOR" || keyword === "EXPLAINSCORE") return notSupported(`${keyword} in FT.HYBRID`);
  if (keyword !== "DIALECT") return new SearchError(args.unknown().message + place);
  return new SearchError(
    "SEARCH_PARSE_ARGS DIALECT is not supported in FT.HYBRID or any of its subqueries. Please check the documentation on search-default-dialect configuration.",
  );
}
