// Commands of Redis that can do nothing here. They are known all the same, so that whoever sends one is told why, and what does
// its work instead.

import { errors } from "../../resp/errors.ts";
import type { ArgumentSpec, Command, LocalCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { writeModules } from "./built-in-modules.ts";

const moduleFacts = {
  group: "server",
  since: "4.0.0",
  complexity: "O(1)",
  keySpecs: [],
  scope: "local",
  flags: ["admin", "noscript", "no_async_loading"],
} as const;

const path: ArgumentSpec = { name: "path", type: "string" };
const optionalArguments: ArgumentSpec = { name: "arg", type: "string", optional: true, multiple: true };

const list: LocalCommand = {
  ...moduleFacts,
  name: "list",
  summary: "Lists the modules of Redis whose commands are built in.",
  arity: 2,
  flags: ["admin", "noscript"],
  arguments: [],
  tips: ["nondeterministic_output_order"],
  run({ reply }) {
    writeModules(reply);
  },
};

const load: LocalCommand = {
  ...moduleFacts,
  name: "load",
  summary: "Returns an error: vlot loads no modules.",
  arity: -3,
  arguments: [path, optionalArguments],
  run({ reply }) {
    reply.error(errors.noModules);
  },
};

const loadEx: LocalCommand = { ...load, name: "loadex", since: "7.0.0" };

const unload: LocalCommand = {
  ...load,
  name: "unload",
  arity: 3,
  arguments: [{ name: "name", type: "string" }],
};

const help: LocalCommand = helpSubcommand({ container: "module", group: "server" });

export const unavailableCommands: readonly Command[] = [
  {
    name: "module",
    scope: "container",
    summary: "Lists the built-in modules. vlot loads no others.",
    since: "4.0.0",
    group: "server",
    complexity: "See each subcommand.",
    arity: -2,
    flags: [],
    keySpecs: [],
    arguments: [],
    subcommands: [list, load, loadEx, unload, help],
  },
];
