// MODULE. vlot loads no modules, but lists its built-in ones. The subcommands that load or unload a module exist so that their error
// can say why they fail.

import { errors } from "../../resp/errors.ts";
import {
  type Command,
  containerCommand,
  type Declaration,
  type LocalCommand,
  localCommand,
} from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { writeModules } from "./built-in-modules.ts";

const moduleFacts = {
  group: "server",
  since: "4.0.0",
  flags: ["admin", "noscript", "no_async_loading"],
} as const;

const list = localCommand({
  ...moduleFacts,
  name: "module|list",
  summary: "Lists the modules of Redis whose commands are built in.",
  flags: ["admin", "noscript"],
  tips: ["nondeterministic_output_order"],
  run({ reply }) {
    writeModules(reply);
  },
});

const loadFacts: Declaration<LocalCommand> = {
  ...moduleFacts,
  name: "module|load",
  summary: "Returns an error: vlot loads no modules.",
  syntax: "path [arg...]",
  run({ reply }) {
    reply.error(errors.noModules);
  },
};

const load = localCommand(loadFacts);

const loadEx = localCommand({ ...loadFacts, name: "module|loadex", since: "7.0.0" });

const unload = localCommand({
  ...loadFacts,
  name: "module|unload",
  syntax: "name",
});

const help: LocalCommand = helpSubcommand({ container: "module", group: "server" });

export const unavailableCommands: readonly Command[] = [
  containerCommand({
    name: "module",
    summary: "Lists the built-in modules. vlot loads no others.",
    since: "4.0.0",
    group: "server",
    subcommands: [list, load, loadEx, unload, help],
  }),
];
