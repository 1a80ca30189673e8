// What the options say about a query of a search index: the defaults of its arguments, and the limits of its result.

import type { Config } from "../config/config.ts";

export interface QueryDefaults {
  readonly dialect: number;
  /** In upper case. */
  readonly scorer: string;
  readonly tanhFactor: number;
  readonly prefixBytesMin: number;
  /** Of FT.SEARCH, and of FT.AGGREGATE; -1 for no limit. */
  readonly searchResultsMax: number;
  readonly aggregateResultsMax: number;
  /** 0 for the longest time that a query may have. */
  readonly timeoutMs: number;
}

/** For an execution without a node. */
export const builtInQueryDefaults: QueryDefaults = {
  dialect: 1,
  scorer: "BM25STD",
  tanhFactor: 4,
  prefixBytesMin: 2,
  searchResultsMax: 1_000_000,
  aggregateResultsMax: -1,
  timeoutMs: 5000,
};

/** Of a query on several shards below feature level 15, which older builds may answer too. */
export const olderQueryDefaults: QueryDefaults = { ...builtInQueryDefaults, prefixBytesMin: 1 };

/** As the options are now. */
export function queryDefaultsOf(config: Config): QueryDefaults {
  return {
    dialect: config.get("search-default-dialect"),
    scorer: config.get("search-default-scorer"),
    tanhFactor: config.get("search-bm25std-tanh-factor"),
    prefixBytesMin: config.get("search-min-prefix"),
    searchResultsMax: config.get("search-max-search-results"),
    aggregateResultsMax: config.get("search-max-aggregate-results"),
    timeoutMs: config.get("search-timeout"),
  };
}
