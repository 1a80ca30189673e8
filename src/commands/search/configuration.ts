// FT.CONFIG: the options that begin with `search-`, by the names that the search module had for them before Redis 8.

import { documentsLevel } from "../../base/version.ts";
import { searchOptionOf, searchPrefix, searchSettingsOf } from "../../config/search-settings.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { containerCommand, localCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { forwardedSet, runSet } from "../server/settings.ts";
import { inapplicable } from "../../config/inapplicable.ts";
import { options } from "../../config/options.ts";

const facts = {
  since: "1.0.0",
  group: "search",
  level: documentsLevel,
} as const;

const get = localCommand({
  ...facts,
  name: "ft.config|get",
  summary: "Returns a setting of queries, or all for *.",
  flags: ["noscript"],
  syntax: "option",
  readsReplicated: () => true,
  run({ config, reply }, [, , wanted = ""]) {
    const names = [...options, ...inapplicable().values()]
      .map(({ name }) => name)
      .filter((name) => name.startsWith(searchPrefix));
    const found = config
      .getMatching(names)
      .flatMap(([option, value]) => searchSettingsOf(option).map((name) => [name, value] as const))
      .filter(([name]) => wanted === "*" || name === wanted.toUpperCase());
    if (reply.protocol === 3) reply.map(found.length);
    else reply.array(found.length);
    for (const [name, value] of found) {
      if (reply.protocol === 2) reply.array(2);
      reply.bulk(name);
      reply.bulk(value === "-1" ? "unlimited" : value);
    }
  },
});

const set = localCommand({
  ...facts,
  name: "ft.config|set",
  summary: "Changes a setting of queries.",
  flags: ["admin", "noscript"],
  syntax: "option value",
  forward: (context, [, , name = "", value = ""]) =>
    context.cluster.shards === null ? forwardedSet(context, [searchOptionOf(name), value]) : null,
  run(context, [, , name = "", value = ""]) {
    const option = searchOptionOf(name);
    if (/[*?[]/.test(option) || context.config.getMatching([option]).length === 0)
      return context.reply.error(searchErrors.unknownSetting(name));
    runSet(context, [option, value], { shards: context.cluster.shards });
  },
});

const help = helpSubcommand({ container: "ft.config", group: "search", since: "1.0.0" });

export const ftConfigCommand = containerCommand({
  ...facts,
  name: "ft.config",
  summary: "Reads and changes the settings of queries.",
  complexity: "O(1)",
  flags: [],
  subcommands: [get, set, help],
});
