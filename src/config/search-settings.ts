// The names that FT.CONFIG has for the options of Redis 8's search module.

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
