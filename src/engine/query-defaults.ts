// What applies to a query of a search index that names no DIALECT, SCORER or TIMEOUT.

import type { Config } from "../config/config.ts";

export interface QueryDefaults {
  readonly dialect: number;
  /** In upper case. */
  readonly scorer: string;
  /** 0 for the longest time that a query may have. */
  readonly timeoutMs: number;
}

/** For an execution without a node. */
export const builtInQueryDefaults: QueryDefaults = { dialect: 1, scorer: "BM25STD", timeoutMs: 5000 };

/** As the options are now. */
export function queryDefaultsOf(config: Config): QueryDefaults {
  return {
    dialect: config.get("search-default-dialect"),
    scorer: config.get("search-default-scorer"),
    timeoutMs: config.get("search-timeout"),
  };
}
