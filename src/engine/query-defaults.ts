// What the options say about a query of a search index: the defaults of its arguments, and the limits of its result.

import type { LevelRules } from "../base/level-rules.ts";
import type { Config } from "../config/config.ts";

export interface QueryDefaults {
  readonly dialect: number;
  /** In upper case. */
  readonly scorer: string;
  readonly tanhFactor: number;
  readonly prefixBytesMin: number;
  readonly stemmedBytesMin: number;
  /** `strict-redis-modules`. */
  readonly isStrict: boolean;
  /** Of FT.SEARCH, and of FT.AGGREGATE; -1 for no limit. */
  readonly searchResultsMax: number;
  readonly aggregateResultsMax: number;
  /** 0 for the longest time that a query may have. */
  readonly timeoutMs: number;
}

/** For an execution without a node, and for a query on several shards below feature level 15, which older builds may answer too. */
export const builtInQueryDefaults: QueryDefaults = {
  dialect: 1,
  scorer: "BM25STD",
  tanhFactor: 4,
  prefixBytesMin: 1,
  stemmedBytesMin: 3,
  isStrict: false,
  searchResultsMax: 1_000_000,
  aggregateResultsMax: -1,
  timeoutMs: 5000,
};

/** As the options are now. */
export function queryDefaultsOf(config: Config): QueryDefaults {
  return {
    dialect: config.get("search-default-dialect"),
    scorer: config.get("search-default-scorer"),
    tanhFactor: config.get("search-bm25std-tanh-factor"),
    prefixBytesMin: config.get("search-min-prefix"),
    stemmedBytesMin: config.get("search-min-stem-len"),
    isStrict: config.get("strict-redis-modules"),
    searchResultsMax: config.get("search-max-search-results"),
    aggregateResultsMax: config.get("search-max-aggregate-results"),
    timeoutMs: config.get("search-timeout"),
  };
}

/** What the coordinator of a query tells the shards; null for nothing. For the rest, each shard uses its own options. */
export function passedDefaultsOf(defaults: QueryDefaults, rules: LevelRules): Partial<QueryDefaults> | null {
  if (rules.passesStrictness) return defaults;
  const { isStrict: _isStrict, stemmedBytesMin: _stemmedBytesMin, ...older } = defaults;
  return rules.passesQueryDefaults ? older : null;
}
