// FUNCTION: the libraries whose functions FCALL runs. Their sources are part of the replicated state.

import { BudgetError } from "../../base/budget.ts";
import { matchesGlob } from "../../base/glob.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { isIntactPayload, libraryPayload, librarySources } from "../../rdb/function-payload.ts";
import {
  type Command,
  containerCommand,
  type DataCommand,
  dataCommand,
  type Declaration,
  localCommand,
} from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { readLibraryText, scriptFlags } from "../../engine/scripts/first-line.ts";
import { defineLibraries, librariesOf } from "./libraries.ts";
import { type Library, newLibrary } from "../../engine/scripts/programs.ts";
import { refuseProgram } from "./run.ts";
import { isFlush } from "./scripts.ts";
import { addAllLibraries } from "../../engine/effects/rewrites.ts";

const facts = {
  since: "7.0.0",
  group: "scripting",
} as const satisfies Partial<Declaration<DataCommand>>;

const everywhere = ["request_policy:all_shards", "response_policy:all_succeeded"] as const;

const load = dataCommand({
  ...facts,
  name: "function|load",
  summary: "Creates a library of functions.",
  complexity:
    "O(N+F) on every node, to compile N bytes of source and check the names of F existing functions",
  flags: ["write", "denyoom", "noscript"],
  changesDefinitions: true,
  effects: "from-handler",
  goesByLevel: true,
  syntax: "[REPLACE] function-code",
  tips: everywhere,
  run(context, args) {
    const { reply, keyspace, caller, effects, dbIndex } = context;
    const { definitions, level } = keyspace;
    const isOlder = !caller.mayRunLong;
    const options = args.slice(2, -1);
    const unknown = options.find((option) => option.toLowerCase() !== "replace");
    if (unknown !== undefined) return reply.error(errorFor.functionLoadOption(unknown));
    const source = args.at(-1) ?? "";
    const read = readLibraryText(source, isOlder);
    if (typeof read === "string") return reply.error(read);
    if (options.length === 0 && definitions.get("library", read.name) !== undefined) {
      return reply.error(errorFor.libraryExists(read.name));
    }
    const library = newLibrary(source, level, isOlder);
    if (typeof library === "string") return refuseProgram(context, library);
    const problem = defineLibraries(definitions, [library], { isOlder, level });
    if (problem !== null) return reply.error(problem);
    effects.add(dbIndex, ["FUNCTION", "LOAD", "REPLACE", source]);
    reply.bulk(library.name);
  },
});

const deleteLibrary = dataCommand({
  ...facts,
  name: "function|delete",
  summary: "Removes one library with all its functions.",
  flags: ["write", "noscript"],
  changesDefinitions: true,
  effects: "from-handler",
  syntax: "library-name",
  tips: everywhere,
  run({ reply, keyspace, effects, dbIndex }, args) {
    if (!keyspace.definitions.delete("library", args[2] ?? "")) return reply.error(errors.libraryNotFound);
    effects.add(dbIndex, args);
    reply.ok();
  },
});

const flush = dataCommand({
  ...facts,
  name: "function|flush",
  summary: "Removes every function library.",
  complexity: "O(N) with N libraries",
  flags: ["write", "noscript"],
  changesDefinitions: true,
  effects: "from-handler",
  syntax: "flush-type=[ASYNC | SYNC]",
  tips: everywhere,
  run({ reply, keyspace, effects, dbIndex }, args) {
    if (args.length > 3) return reply.error(errorFor.subcommandSyntax("function", args[1] ?? ""));
    if (!isFlush(args)) return reply.error(errors.functionFlushOption);
    if (keyspace.definitions.count("library") > 0) {
      keyspace.definitions.clear("library");
      effects.add(dbIndex, ["FUNCTION", "FLUSH"]);
    }
    reply.ok();
  },
});

const list = dataCommand({
  ...facts,
  name: "function|list",
  summary: "Returns all libraries and their functions.",
  complexity: "O(N) with N libraries and functions, plus their source with `WITHCODE`",
  flags: ["noscript"],
  syntax: "[LIBRARYNAME library-name-pattern] [WITHCODE]",
  tips: ["nondeterministic_output_order"],
  withoutCluster: "has-none",
  run({ budget, reply, keyspace }, args) {
    let withCode = false;
    let pattern: string | null = null;
    for (let at = 2; at < args.length; at++) {
      const option = args[at]?.toLowerCase();
      if (option === "withcode" && !withCode) withCode = true;
      else if (option === "libraryname" && pattern === null) {
        pattern = args[++at] ?? null;
        if (pattern === null) return reply.error(errors.libraryPatternMissing);
      } else return reply.error(errorFor.functionListOption(args[at] ?? ""));
    }
    const { all } = librariesOf(keyspace.definitions, keyspace.level);
    const wanted =
      pattern === null ? all : all.filter(({ name }) => matchesGlob(pattern, name, true, budget));
    reply.array(wanted.length);
    for (const library of wanted) describeLibrary(reply, library, withCode);
  },
});

function describeLibrary(reply: Reply, library: Library, withCode: boolean): void {
  reply.map(withCode ? 4 : 3);
  reply.bulk("library_name");
  reply.bulk(library.name);
  reply.bulk("engine");
  reply.bulk("LUA");
  reply.bulk("functions");
  reply.array(library.functions.size);
  for (const { name, description, flags } of library.functions.values()) {
    reply.map(3);
    reply.bulk("name");
    reply.bulk(name);
    reply.bulk("description");
    if (description === null) reply.nil();
    else reply.bulk(description);
    reply.bulk("flags");
    reply.set(flags.size);
    for (const flag of scriptFlags) if (flags.has(flag)) reply.simple(flag);
  }
  if (!withCode) return;
  reply.bulk("library_code");
  reply.bulk(library.source);
}

const stats = dataCommand({
  ...facts,
  name: "function|stats",
  summary: "Returns how many libraries and functions there are.",
  flags: ["noscript", "allow_busy"],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run({ reply, keyspace }) {
    const { all, functions } = librariesOf(keyspace.definitions, keyspace.level);
    reply.map(2);
    reply.bulk("running_script");
    // No command runs while a function does.
    reply.nil();
    reply.bulk("engines");
    reply.map(1);
    reply.bulk("LUA");
    reply.map(2);
    reply.bulk("libraries_count");
    reply.integer(all.length);
    reply.bulk("functions_count");
    reply.integer(functions.size);
  },
});

const dump = dataCommand({
  ...facts,
  name: "function|dump",
  summary: "Returns all libraries in one payload for FUNCTION RESTORE.",
  complexity: "O(N) with N bytes of source in all libraries",
  flags: ["noscript"],
  run({ reply, keyspace }) {
    const sources = [...keyspace.definitions.entries("library")].map(([, source]) => source);
    reply.bulk(libraryPayload(sources));
  },
});

const restore = dataCommand({
  ...facts,
  name: "function|restore",
  summary: "Restores libraries from a payload.",
  complexity:
    "O(N+F) on every node, to compile N bytes of source and check the names of F existing functions",
  flags: ["write", "denyoom", "noscript"],
  changesDefinitions: true,
  effects: "from-handler",
  goesByLevel: true,
  syntax: "serialized-value policy=[FLUSH | APPEND | REPLACE]",
  tips: everywhere,
  withoutCluster: "founds",
  run(context, args) {
    const { reply, keyspace, caller } = context;
    if (args.length > 4) return reply.error(errorFor.subcommandSyntax("function", args[1] ?? ""));
    const policy = args[3]?.toLowerCase() ?? "append";
    if (policy !== "flush" && policy !== "append" && policy !== "replace") {
      return reply.error(errors.functionRestorePolicy);
    }
    const payload = Buffer.from(args[2] ?? "", "latin1");
    if (!isIntactPayload(payload, keyspace.level)) return reply.error(errors.payloadNotIntact);
    const sources = librarySources(payload, refusePayload);
    if (sources === null) return reply.error(errors.functionRestoreFailed);
    const isOlder = !caller.mayRunLong;
    const libraries = new Map<string, Library>();
    for (const source of sources) {
      const library = newLibrary(source, keyspace.level, isOlder);
      if (typeof library === "string") return refuseProgram(context, library);
      const isThere = policy === "append" && keyspace.definitions.get("library", library.name) !== undefined;
      if (isThere || libraries.has(library.name)) {
        return reply.error(errorFor.restoredLibraryExists(library.name));
      }
      libraries.set(library.name, library);
    }
    const options = { isOlder, replacesAll: policy === "flush", level: keyspace.level };
    const problem = defineLibraries(keyspace.definitions, [...libraries.values()], options);
    if (problem !== null) return reply.error(problem);
    addAllLibraries(context);
    reply.ok();
  },
});

const kill = localCommand({
  ...facts,
  name: "function|kill",
  summary: "Answers NOTBUSY once no function runs: functions cannot be killed.",
  flags: ["noscript", "allow_busy"],
  tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
  run: ({ reply }) => reply.error(errors.noScriptRuns),
});

const help = helpSubcommand({ container: "function", group: "scripting" });

export const functionCommands: readonly Command[] = [
  containerCommand({
    name: "function",
    summary: "Loads, lists and removes the Lua libraries that FCALL uses.",
    since: "7.0.0",
    group: "scripting",
    subcommands: [deleteLibrary, dump, flush, help, kill, list, load, restore, stats],
  }),
];

/** For a payload that Redis would take, but that is too large when it is decompressed. */
function refusePayload(): never {
  throw new BudgetError(errors.functionRestoreFailed);
}
