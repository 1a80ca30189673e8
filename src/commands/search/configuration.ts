// FT.CONFIG. The settings are fixed: a query chooses its own DIALECT and TIMEOUT.

import { documentsLevel } from "../../base/version.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { expansionsMax, resultCountMax } from "../../search/limits.ts";
import type { Command, LocalCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";

const settings: ReadonlyMap<string, string> = new Map([
  ["DEFAULT_DIALECT", "1"],
  ["MAXEXPANSIONS", String(expansionsMax)],
  ["MAXPREFIXEXPANSIONS", String(expansionsMax)],
  ["MAXSEARCHRESULTS", String(resultCountMax)],
  ["MINPREFIX", "1"],
  ["ON_TIMEOUT", "fail"],
  ["TIMEOUT", "5000"],
]);

const facts = {
  since: "1.0.0",
  group: "search",
  complexity: "O(1)",
  level: documentsLevel,
  keySpecs: [],
} as const;

const get: LocalCommand = {
  ...facts,
  scope: "local",
  name: "get",
  summary: "Returns a setting of queries, or all for *.",
  arity: 3,
  flags: ["noscript"],
  arguments: [{ name: "option", type: "string" }],
  run({ reply }, [, , wanted = ""]) {
    const found = [...settings].filter(([name]) => wanted === "*" || name === wanted.toUpperCase());
    if (reply.protocol === 3) reply.map(found.length);
    else reply.array(found.length);
    for (const [name, value] of found) {
      if (reply.protocol === 2) reply.array(2);
      reply.bulk(name);
      reply.bulk(value);
    }
  },
};

const set: LocalCommand = {
  ...get,
  name: "set",
  summary: "Accepts the value that a setting has, and refuses any other.",
  arity: 4,
  flags: ["admin", "noscript"],
  arguments: [...get.arguments, { name: "value", type: "string" }],
  run({ reply }, [, , name = "", value = ""]) {
    const fixed = settings.get(name.toUpperCase());
    if (fixed === undefined) reply.error(searchErrors.unknownSetting(name));
    else if (fixed === value.toLowerCase()) reply.ok();
    else reply.error(searchErrors.fixedSetting(name.toUpperCase(), fixed));
  },
};

const help = helpSubcommand({
  container: "ft.config",
  group: "search",
  since: "1.0.0",
  lines: [
    "GET <option>",
    "    Return a setting of queries, or all for *.",
    "SET <option> <value>",
    "    Succeed if the setting has this value. Settings cannot be changed.",
  ],
});

export const ftConfigCommand: Command = {
  ...facts,
  scope: "container",
  name: "ft.config",
  summary: "A container for the settings of queries.",
  arity: -2,
  flags: [],
  arguments: [],
  subcommands: [get, set, help],
};
