// The way from an argument vector to the command that it names. all-commands.ts lists the commands; this
// file checks what no single file can: that names are unique and facts fit together.

import { type Arguments, argumentsOf, type GivenArguments, stringsOf } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import { rulesAt } from "../base/level-rules.ts";
import { effectsLevel, featureLevel, redis8Level } from "../base/version.ts";
import { errorFor } from "../resp/errors.ts";
import {
  type Command,
  type ContainerCommand,
  fitsArity,
  goesThroughLog,
  isForScripts,
  type RunnableCommand,
} from "./command.ts";
import { NameTable } from "./name-table.ts";

/** A command found, with what dispatch asks of it at every request. The table owns it; it never changes. */
export interface FoundCommand {
  readonly kind: "command";
  readonly command: RunnableCommand;
  /** `get`, `client|kill`. */
  readonly fullName: string;
  /** Goes through the log. */
  readonly isWrite: boolean;
  /** A data command that only nodes give, in the place of others that were looked at first. */
  readonly isForNodes: boolean;
  /** See `DataCommand.beforeLogging`; null for nearly all. */
  readonly beforeLogging: ((args: readonly string[]) => readonly string[]) | null;
}

export interface LookupError {
  readonly kind: "error";
  /** Of the command that was called with too few or too many arguments; "" when there is none. */
  readonly fullName: string;
  /** Ready for `Reply.error`. */
  readonly text: string;
}

interface FoundContainer {
  readonly kind: "container";
  readonly command: ContainerCommand;
  readonly fullName: string;
  readonly subcommands: NameTable<FoundCommand>;
  /** The word alone, if that does something. */
  readonly alone: FoundCommand | null;
}

/** Commands by name. Built once at start; building it throws if the facts contradict each other. */
export class CommandTable {
  readonly commands: readonly Command[];
  readonly #byName: NameTable<FoundCommand | FoundContainer>;

  constructor(commands: readonly Command[]) {
    this.commands = commands;
    this.#byName = tableOf(commands, (command) =>
      command.scope === "container" ? containerOf(command) : commandOf(command, command.name),
    );
  }

  /** The command that `args` name and whose arity they fit, or what to answer. `args` is not empty. */
  lookup(args: GivenArguments): FoundCommand | LookupError {
    return this.match(argumentsOf(args)) ?? this.#errorFor(stringsOf(args));
  }

  /** As {@link lookup}, with null for an error. Reads only the first two of `count` arguments, and allocates nothing. */
  match(args: Arguments, count = args.length): FoundCommand | null {
    const found = this.#byName.get(args[0] ?? "");
    if (found === undefined) return null;
    if (found.kind === "command") return fitsArity(found.command, count) ? found : null;
    if (count < 2) return found.alone;
    const subcommand = found.subcommands.get(args[1]!);
    return subcommand !== undefined && fitsArity(subcommand.command, count) ? subcommand : null;
  }

  #errorFor(args: readonly string[]): LookupError {
    const found = this.#byName.get(args[0] ?? "");
    if (found === undefined) return { kind: "error", fullName: "", text: errorFor.unknownCommand(args) };
    if (found.kind === "command" || args.length < 2) return wrongArity(found.fullName);
    const subcommand = found.subcommands.get(args[1]!);
    if (subcommand !== undefined) return wrongArity(subcommand.fullName);
    return { kind: "error", fullName: "", text: errorFor.unknownSubcommand(found.fullName, args[1]!) };
  }

  /** As {@link lookup} for a call within a logged command: the commands of feature level 10, and of 13 and later, are unknown below their level. */
  lookupAt(level: number, given: GivenArguments): FoundCommand | LookupError {
    if (level >= featureLevel) return this.lookup(given);
    const args = stringsOf(given);
    const [name = "", subName = ""] = args;
    if (rulesAt(level).hasRedis8Commands && !this.isLaterThan(effectsLevel - 1, name))
      return this.lookup(args);
    if (this.isLaterThan(level, name))
      return { kind: "error", fullName: "", text: errorFor.unknownCommand(args) };
    if (!this.isLaterThan(level, `${name}|${subName}`)) return this.lookup(args);
    return { kind: "error", fullName: "", text: errorFor.unknownSubcommand(name.toLowerCase(), subName) };
  }

  /** Whether the builds of that feature level do not know the command of this full name. */
  isLaterThan(level: number, fullName: string): boolean {
    // The commands of earlier levels were there before any command could run or name them.
    return (this.find(fullName)?.level ?? 1) > Math.max(level, redis8Level - 1);
  }

  /** The command of this name in any case, a subcommand as `client|kill`; undefined if there is none. */
  find(fullName: string): Command | undefined {
    const [name = "", subName, ...rest] = fullName.toLowerCase().split("|", 3);
    const found = this.#byName.get(name);
    if (found === undefined || rest.length > 0) return undefined;
    if (subName === undefined) return found.command;
    return found.kind === "container" ? found.subcommands.get(subName)?.command : undefined;
  }
}

function wrongArity(fullName: string): LookupError {
  return { kind: "error", fullName, text: errorFor.wrongArity(fullName) };
}

function commandOf(command: RunnableCommand, fullName: string): FoundCommand {
  const isWrite = command.scope === "data" && goesThroughLog(command);
  assert(!(isWrite && command.flags.includes("readonly")), `${fullName} to be a write or a read, not both`);
  assert(command.arity !== 0, `${fullName} to have an arity`);
  // An internal command may be a step of a cross-shard transaction, which is charged as well.
  assert(
    command.scope !== "data" ||
      command.internal === true ||
      isForScripts(command) === (command.work !== undefined),
    `${fullName} to declare its work if scripts can call it, and only then`,
  );
  assert(
    command.scope !== "data" || isWrite || !command.flags.includes("write"),
    `${fullName} to declare its effects, as it is a write`,
  );
  const beforeLogging = (command.scope === "data" && command.beforeLogging) || null;
  const isForNodes = command.scope === "data" && command.group === "raft" && command.internal === true;
  return { kind: "command", command, fullName, isWrite, isForNodes, beforeLogging };
}

function containerOf(command: ContainerCommand): FoundContainer {
  const subcommands = tableOf(command.subcommands, (subcommand) =>
    commandOf(subcommand, `${command.name}|${subcommand.name}`),
  );
  const { subcommands: _, runAlone, ...facts } = command;
  const alone = runAlone && commandOf({ ...facts, scope: "local", run: runAlone }, command.name);
  return { kind: "container", command, fullName: command.name, subcommands, alone: alone ?? null };
}

function tableOf<Each extends Command, Found>(
  commands: readonly Each[],
  foundOf: (command: Each) => Found,
): NameTable<Found> {
  const names = new Set<string>();
  for (const { name } of commands) {
    assert(name === name.toLowerCase(), `the name ${name} in lower case`);
    assert(!names.has(name), `one command named ${name}`);
    names.add(name);
  }
  return new NameTable(commands.map((command) => [command.name, foundOf(command)]));
}
