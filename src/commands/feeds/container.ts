// CHANGEFEED, and the commands that shards send each other for it.

import { effectsLevel } from "../../base/version.ts";
import { type Command, containerCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { feedCheckCommand, feedDefinitionCommands } from "./definition.ts";
import { feedListCommand, feedReportCommand } from "./listing.ts";

const help = helpSubcommand({ container: "changefeed", group: "server", since: "0.13.0" });

export const feedCommands: readonly Command[] = [
  containerCommand({
    name: "changefeed",
    summary: "Creates, lists and drops change feeds.",
    since: "0.13.0",
    group: "server",
    level: effectsLevel,
    subcommands: [...feedDefinitionCommands, feedListCommand, help],
  }),
  feedCheckCommand,
  feedReportCommand,
];
