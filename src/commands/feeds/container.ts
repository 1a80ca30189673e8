// CHANGEFEED, and the commands that shards send each other for it.

import { effectsLevel } from "../../base/version.ts";
import type { Command } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { feedCheckCommand, feedDefinitionCommands } from "./definition.ts";
import { feedListCommand, feedReportCommand } from "./listing.ts";

const help = helpSubcommand({
  container: "changefeed",
  group: "server",
  since: "0.13.0",
  lines: [
    "CREATE <stream> [MATCH <pattern>] [MAXLEN <length>] [VALUES]",
    "    Append each change of a matching key to <stream> in database 0. With VALUES,",
    "    entries include the commands that repeat the change.",
    "DROP <stream>",
    "    End a change feed. Its streams remain as ordinary keys.",
    "LIST",
    "    Return the change feeds, and their streams on all shards.",
  ],
});

export const feedCommands: readonly Command[] = [
  {
    name: "changefeed",
    summary: "A container for the commands of change feeds.",
    since: "0.13.0",
    group: "server",
    complexity: "Depends on subcommand.",
    arity: -2,
    flags: [],
    level: effectsLevel,
    keySpecs: [],
    arguments: [],
    scope: "container",
    subcommands: [...feedDefinitionCommands, feedListCommand, help],
  },
  feedCheckCommand,
  feedReportCommand,
];
