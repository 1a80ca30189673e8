// The arguments of FT.SEARCH. They are parsed without an index, so a node that only merges the rows of shards can do it too.

import { Arguments, badArguments, numberOf } from "../../search/arguments.ts";
import {
  fieldCountMax,
  notSupported,
  queryClausesMax,
  resultCountMax,
  SearchError,
} from "../../search/limits.ts";
import type { QueryOptions } from "../../search/query/executor.ts";
import { circleOf } from "../../search/query/field-clauses.ts";
import { parseQuery } from "../../search/query/parser.ts";
import type { Query, QueryNode } from "../../search/query/syntax.ts";
import { checkLanguage } from "../../search/schema.ts";
import { CommonQueryOptions } from "./query-options.ts";
import type { QueryDefaults } from "../../engine/query-defaults.ts";

export interface ReturnedField {
  /** A field of the schema, a distance, a field of the hash, or a JSONPath. */
  readonly source: string;
  readonly name: string;
}

interface SearchOptions {
  offset: number;
  count: number;
  hasContent: boolean;
  hasScores: boolean;
  hasSortKeys: boolean;
  /** Null for the whole document. */
  returned: readonly ReturnedField[] | null;
  /** Null for the order of scores. A KNN without SORTBY is sorted by its distance. */
  sortBy: { readonly name: string; readonly isDescending: boolean } | null;
  keys: readonly string[] | null;
  textFields: readonly string[] | null;
}

export type SearchRequest = Readonly<SearchOptions> &
  QueryOptions & { readonly indexName: string; readonly query: Query; readonly timeoutMs: number };

const unsupportedOptions = new Set(
  "NOSTOPWORDS WITHPAYLOADS PAYLOAD SUMMARIZE HIGHLIGHT SLOP INORDER EXPANDER EXPLAINSCORE FORMAT WITHOUTCOUNT".split(
    " ",
  ),
);

/** `list` starts with the command's name. Throws SearchError. */
export function parseSearch(list: readonly string[], defaults: QueryDefaults): SearchRequest {
  const args = new Arguments(list, 3);
  const common = new CommonQueryOptions(defaults);
  const filters: QueryNode[] = [];
  const options: SearchOptions = {
    offset: 0,
    count: 10,
    hasContent: true,
    hasScores: false,
    hasSortKeys: false,
    returned: null,
    sortBy: null,
    keys: null,
    textFields: null,
  };
  while (!args.isAtEnd) {
    if (args.take("FILTER")) filters.push(parseFilter(args));
    else if (args.take("GEOFILTER")) filters.push(parseGeoFilter(args));
    else if (!common.take(args)) takeOption(args, options);
  }
  if (filters.length > queryClausesMax)
    throw new SearchError(`ERR a query is limited to ${queryClausesMax} clauses`);
  if (options.offset + options.count > resultCountMax)
    throw new SearchError(`LIMIT exceeds maximum of ${resultCountMax}`);
  if (options.returned?.length === 0) options.hasContent = false;
  common.checkScorer();
  const { dialect, isVerbatim, parameters, timeoutMs } = common;
  const { filter, knn } = parseQuery(list[2]!, dialect, parameters);
  if (knn !== null) options.sortBy ??= { name: knn.distanceName!, isDescending: false };
  const query: Query = {
    filter: filters.length === 0 ? filter : { kind: "and", children: [filter, ...filters] },
    knn,
  };
  return { ...options, indexName: list[1]!, query, dialect, isVerbatim, timeoutMs };
}

function takeOption(args: Arguments, options: SearchOptions): void {
  if (args.take("NOCONTENT")) options.hasContent = false;
  else if (args.take("WITHSCORES")) options.hasScores = true;
  else if (args.take("WITHSORTKEYS")) options.hasSortKeys = true;
  else if (args.take("RETURN")) options.returned = parseReturned(new Arguments(args.list("RETURN")));
  else if (args.take("INKEYS")) options.keys = args.list("INKEYS");
  else if (args.take("LANGUAGE")) checkLanguage(args.text("LANGUAGE"));
  else if (args.take("INFIELDS")) {
    const names = args.list("INFIELDS");
    options.textFields = names.length === 0 ? null : names;
  } else if (args.take("LIMIT")) {
    options.offset = args.count("LIMIT");
    options.count = args.count("LIMIT");
  } else if (args.take("SORTBY")) {
    const name = args.text("SORTBY").replace(/^@/, "");
    options.sortBy = { name, isDescending: !args.take("ASC") && args.take("DESC") };
  } else if (unsupportedOptions.has(args.keyword)) throw notSupported(`the option ${args.keyword}`);
  // The total is always exact.
  else if (!args.take("WITHCOUNT")) throw args.unknown();
}

function parseReturned(args: Arguments): ReturnedField[] {
  const returned = new Map<string, ReturnedField>();
  while (!args.isAtEnd) {
    const source = args.text("RETURN").replace(/^@/, "");
    const name = args.take("AS") ? args.text("RETURN") : source;
    if (!returned.has(name)) returned.set(name, { source, name });
    if (returned.size > fieldCountMax)
      throw new SearchError(`ERR RETURN is limited to ${fieldCountMax} fields`);
  }
  return [...returned.values()];
}

function parseFilter(args: Arguments): QueryNode {
  const field = args.text("FILTER");
  const bound = (): readonly [value: number, isExcluded: boolean] => {
    const text = args.text("FILTER");
    const value = numberOf(text.replace(/^\(/, ""));
    if (value === null) throw badArguments("FILTER", "Could not convert argument to expected type");
    return [value, text.startsWith("(")];
  };
  const [min, excludesMin] = bound();
  const [max, excludesMax] = bound();
  return { kind: "range", field, offset: 0, min, max, excludesMin, excludesMax };
}

function parseGeoFilter(args: Arguments): QueryNode {
  const field = args.text("GEOFILTER");
  const number = (): number => args.number("GEOFILTER");
  return {
    kind: "circle",
    field,
    offset: 0,
    ...circleOf(number(), number(), number(), args.text("GEOFILTER")),
  };
}
