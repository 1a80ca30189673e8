// What applies to a query of a search index that names no DIALECT or TIMEOUT.

import type { Config } from "../config/config.ts";

export interface QueryDefaults {
  readonly dialect: number;
  /** 0 for the longest time that a query may have. */
  readonly timeoutMs: number;
}

/** For an execution without a node. */
export const builtInQueryDefaults: QueryDefaults = { dialect: 1, timeoutMs: 5000 };

/** As the options are now. */
export function queryDefaultsOf(config: Config): QueryDefaults {
  return { dialect: config.get("search-default-dialect"), timeoutMs: config.get("search-timeout") };
}
