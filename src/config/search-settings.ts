// The options of Redis 8's search module: their names in FT.CONFIG, and those that have no effect here (inapplicable.ts).

import type { InapplicableGroup } from "./inapplicable.ts";

export const searchPrefix = "search-";

/** FT.CONFIG's names that are not the option's name in upper case, with underscores and without the prefix. */
const irregularNames: ReadonlyMap<string, string> = new Map([
  ["EXTLOAD", "ext-load"],
  ["FORKGC_SLEEP_BEFORE_EXIT", "fork-gc-sleep-before-exit"],
  ["FRISOINI", "friso-ini"],
  ["GCSCANSIZE", "gc-scan-size"],
  ["MAXAGGREGATERESULTS", "max-aggregate-results"],
  ["MAXDOCTABLESIZE", "max-doctablesize"],
  ["MAXEXPANSIONS", "max-prefix-expansions"],
  ["MAXPREFIXEXPANSIONS", "max-prefix-expansions"],
  ["MAXSEARCHRESULTS", "max-search-results"],
  ["MINPREFIX", "min-prefix"],
  ["MINSTEMLEN", "min-stem-len"],
  ["NOGC", "no-gc"],
  ["SEARCH_THREADS", "threads"],
]);

/** The option that FT.CONFIG means by `name`, if there is one. */
export function searchOptionOf(name: string): string {
  const upper = name.toUpperCase();
  return searchPrefix + (irregularNames.get(upper) ?? upper.toLowerCase().replace(/(?!^)_/g, "-"));
}

/** What FT.CONFIG calls the option. */
export function searchSettingsOf(option: string): readonly string[] {
  const bare = option.slice(searchPrefix.length);
  const irregular = [...irregularNames].filter(([, name]) => name === bare).map(([name]) => name);
  return irregular.length > 0 ? irregular : [bare.toUpperCase().replaceAll("-", "_")];
}

export const inapplicableSearchGroups: readonly InapplicableGroup[] = [
  {
    kind: "kept",
    why: "the limits of queries are fixed, and a query beyond one fails: its result is never truncated",
    settings: {
      "search-cursor-max-idle": "300000",
      "search-index-cursor-limit": ["1024", "128"],
      "search-max-prefix-expansions": ["250000", "200"],
    },
  },
  {
    kind: "kept",
    why: "a query that runs out of time or memory fails, and never returns a partial result",
    settings: { "search-on-oom": ["fail", "return"], "search-on-timeout": ["fail", "return"] },
  },
  {
    kind: "fixed",
    why: "all nodes must find and score the same documents",
    settings: {
      "search-_numeric-compress": ["no", "false"],
      "search-min-phonetic-term-len": "3",
      "search-multi-text-slop": "100",
    },
  },
  {
    kind: "ignored",
    why: "vlot's search has its own data structures, and needs no threads, garbage collection or extensions",
    settings: {
      "search-_bg-index-mem-pct-thr": "100",
      "search-_bg-index-oom-pause-time": "0",
      "search-_fallback-to-main-thread-when-block-client-unavailable": "yes",
      "search-_free-resource-on-thread": "yes",
      "search-_info-on-zero-indexes": "no",
      "search-_max-trim-delay-ms": "5000",
      "search-_min-trim-delay-ms": "2000",
      "search-_numeric-ranges-parents": "0",
      "search-_print-profile-clock": "yes",
      "search-_prioritize-intersect-union-children": "no",
      "search-_trimming-state-check-delay-ms": "100",
      "search-bg-index-sleep-duration-us": "1",
      "search-bg-index-sleep-gap": "100",
      "search-conn-per-shard": "0",
      "search-connect-timeout": "10000",
      "search-cursor-reply-threshold": "1",
      "search-enable-unstable-features": "no",
      "search-ext-load": "",
      "search-fork-gc-clean-threshold": "100",
      "search-fork-gc-retry-interval": "5",
      "search-fork-gc-run-interval": "30",
      "search-fork-gc-sleep-before-exit": "0",
      "search-friso-ini": "",
      "search-gc-scan-size": "100",
      "search-indexer-yield-every-ops": "1000",
      "search-io-threads": "1",
      "search-max-doctablesize": "1000000",
      "search-min-operation-workers": "4",
      "search-monitor-expiration": "yes",
      "search-no-gc": "no",
      "search-no-mem-pools": "no",
      "search-partial-indexed-docs": "no",
      "search-raw-docid-encoding": "no",
      "search-threads": "20",
      "search-tiered-hnsw-buffer-limit": "1024",
      "search-topology-validation-timeout": "30000",
      "search-union-iterator-heap": "20",
      "search-vss-max-resize": "0",
      "search-workers": "0",
      "search-workers-priority-bias-threshold": "1",
    },
  },
];
