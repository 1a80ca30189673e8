// The arguments of FT.SEARCH. They are parsed without an index, so a node that only merges the rows of shards can do it too.

import { Arguments, numberOf, shown } from "../../search/arguments.ts";
import { fieldCountMax, queryClausesMax, SearchError } from "../../search/limits.ts";
import type { QueryOptions } from "../../search/query/executor.ts";
import { circleOf } from "../../search/query/field-clauses.ts";
import type { Query, QueryNode } from "../../search/query/syntax.ts";
import { Excerpts } from "./excerpt-options.ts";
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
  /** False if the total is only the number of rows; null for the default of the dialect. */
  hasCount: boolean | null;
  hasScores: boolean;
  explainsScores: boolean;
  hasPayloads: boolean;
  hasSortKeys: boolean;
  /** Null for the whole document. */
  returned: readonly ReturnedField[] | null;
  /** Null for the order of scores. A KNN without SORTBY is sorted by its distance, and with a filter then by score. */
  sortBy: { readonly name: string; readonly isDescending: boolean; readonly isThenByScore?: boolean } | null;
  readonly excerpts: Excerpts;
}

export type SearchRequest = Readonly<SearchOptions> &
  QueryOptions & { readonly indexName: string; readonly query: Query; readonly timeoutMs: number };

const unsupportedOptions = new Set(["WITHRAWIDS", "ADDSCORES", "WITHCURSOR"]);

/** `list` starts with the command's name. Throws SearchError. */
export function parseSearch(list: readonly string[], defaults: QueryDefaults): SearchRequest {
  const args = new Arguments(list, 3);
  const common = new CommonQueryOptions(defaults);
  const filters: QueryNode[] = [];
  const rowsMax = defaults.searchResultsMax < 0 ? Infinity : defaults.searchResultsMax;
  const options: SearchOptions = {
    offset: 0,
    count: Math.min(10, rowsMax),
    hasContent: true,
    hasCount: null,
    hasScores: false,
    explainsScores: false,
    hasPayloads: false,
    hasSortKeys: false,
    returned: null,
    sortBy: null,
    excerpts: new Excerpts(),
  };
  while (!args.isAtEnd) {
    if (args.take("FILTER")) filters.push(parseFilter(args));
    else if (args.take("GEOFILTER")) filters.push(parseGeoFilter(args));
    else if (!common.take(args) && !options.excerpts.take(args)) takeOption(args, options, common.isStrict);
  }
  common.checkScorer();
  if (filters.length > queryClausesMax)
    throw new SearchError(`ERR a query is limited to ${queryClausesMax} clauses`);
  if (Math.max(options.count, options.offset) > rowsMax)
    throw new SearchError(
      `SEARCH_LIMIT_OVER ${options.count > rowsMax ? "LIMIT" : "OFFSET"} exceeds maximum of ${rowsMax}`,
    );
  if (options.explainsScores && !options.hasScores)
    throw new SearchError("SEARCH_PARSE_ARGS EXPLAINSCORE must be accompanied with WITHSCORES");
  if (options.returned?.length === 0) options.hasContent = false;
  const { dialect, matching, timeoutMs } = common;
  options.hasCount = options.count === 0 || (options.hasCount ?? dialect < 4);
  options.count = Math.min(options.count, rowsMax - options.offset);
  const { filter, knn } = common.parse(list[2]!);
  if (knn !== null)
    options.sortBy ??= { name: knn.distanceName!, isDescending: false, isThenByScore: filter.kind !== "all" };
  const query: Query = {
    filter: filters.length === 0 ? filter : { kind: "and", children: [filter, ...filters] },
    knn,
  };
  return { ...options, ...matching, indexName: list[1]!, query, timeoutMs };
}

function takeOption(args: Arguments, options: SearchOptions, isStrict: boolean): void {
  if (args.take("NOCONTENT")) options.hasContent = false;
  else if (args.take("WITHCOUNT")) options.hasCount = true;
  else if (args.take("WITHOUTCOUNT")) options.hasCount = false;
  else if (args.take("WITHSCORES")) options.hasScores = true;
  else if (args.take("WITHSORTKEYS")) options.hasSortKeys = true;
  else if (args.take("RETURN"))
    options.returned = parseReturned(new Arguments(args.list("RETURN")), isStrict);
  else if (args.take("EXPLAINSCORE")) options.explainsScores = true;
  else if (args.take("WITHPAYLOADS")) options.hasPayloads = true;
  else if (args.take("LIMIT")) {
    if (args.remainingCount < 2) throw new SearchError("SEARCH_PARSE_ARGS LIMIT requires two arguments");
    const [offset = "", count = ""] = [args.text("LIMIT"), args.text("LIMIT")];
    if (!/^\d+ \d+$/.test(`${offset} ${count}`))
      throw new SearchError("SEARCH_PARSE_ARGS LIMIT needs two numeric arguments");
    options.offset = Number(offset);
    options.count = Number(count);
  } else if (args.take("SORTBY")) {
    if (options.sortBy !== null && isStrict)
      throw new SearchError("SEARCH_PARSE_ARGS Multiple SORTBY steps are not allowed");
    if (args.isAtEnd) throw new SearchError("SEARCH_PARSE_ARGS Bad SORTBY arguments");
    const name = args.text("SORTBY").replace(/^@/, "");
    options.sortBy = { name, isDescending: !args.take("ASC") && args.take("DESC") };
    if (args.take("MAX")) throw new SearchError("SEARCH_PARSE_ARGS SORTBY MAX is not supported by FT.SEARCH");
  } else if (unsupportedOptions.has(args.keyword))
    throw new SearchError(`SEARCH_PARSE_ARGS ${args.keyword} is not supported on FT.SEARCH`);
  else throw args.unknown();
}

function parseReturned(args: Arguments, isStrict: boolean): ReturnedField[] {
  const returned = new Map<string, ReturnedField>();
  while (!args.isAtEnd) {
    const source = args.text("RETURN").replace(/^@/, "");
    const isRenamed = args.take("AS");
    if (isRenamed && args.isAtEnd)
      throw new SearchError("SEARCH_PARSE_ARGS RETURN path AS name - must be accompanied with NAME");
    if (isRenamed && args.keyword === "AS" && isStrict)
      throw new SearchError("SEARCH_PARSE_ARGS Alias for RETURN cannot be `AS`");
    const name = isRenamed ? args.text("RETURN") : source;
    if (!returned.has(name)) returned.set(name, { source, name });
    if (returned.size > fieldCountMax)
      throw new SearchError(`ERR RETURN is limited to ${fieldCountMax} fields`);
  }
  return [...returned.values()];
}

function parseFilter(args: Arguments): QueryNode {
  if (args.remainingCount < 3) throw new SearchError("SEARCH_PARSE_ARGS FILTER requires 3 arguments");
  const field = args.text("FILTER");
  const bound = (which: string): readonly [value: number, isExcluded: boolean] => {
    const text = args.text("FILTER");
    const value = numberOf(text.replace(/^\(/, ""));
    if (value === null) throw new SearchError(`SEARCH_PARSE_ARGS Bad ${which} range: ${shown(text)}`);
    return [value, text.startsWith("(")];
  };
  const [min, excludesMin] = bound("lower");
  const [max, excludesMax] = bound("upper");
  return { kind: "range", field, offset: null, min, max, excludesMin, excludesMax };
}

function parseGeoFilter(args: Arguments): QueryNode {
  if (args.remainingCount < 5) throw new SearchError("SEARCH_PARSE_ARGS GEOFILTER requires 5 arguments");
  const field = args.text("GEOFILTER");
  const circle = circleOf(
    args.number("<lon>"),
    args.number("<lat>"),
    args.number("<radius>"),
    args.text("GEOFILTER"),
  );
  return { kind: "circle", field, offset: null, ...circle };
}
