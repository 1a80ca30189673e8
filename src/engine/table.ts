// The way from an argument vector to the command that it names. all-commands.ts lists the commands; this
// file checks what no single file can: that names are unique and facts fit together.
//
// Lookup is on the path of every request. Names come in lower or in upper case from nearly every client, so both spellings
// are keys of the map and a command costs one map access; only other spellings are lower-cased first.

import { assert } from "../base/assert.ts";
import { rulesAt } from "../base/level-rules.ts";
import { effectsLevel, featureLevel, redis8Level } from "../base/version.ts";
import { errorFor } from "../resp/errors.ts";
import {
  type Command,
  type ContainerCommand,
  fitsArity,
  isForScripts,
  type RunnableCommand,
} from "./command.ts";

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
  readonly subcommands: ReadonlyMap<string, FoundCommand>;
  /** The word alone, if that does something. */
  readonly alone: FoundCommand | null;
}

/** How a command begins. */
export interface CommandHead {
  readonly name: string;
  /** The second argument; only asked of commands with subcommands. */
  readonly subname: string;
  readonly argumentCount: number;
}

/** Commands by name. Built once at start; building it throws if the facts contradict each other. */
export class CommandTable {
  readonly commands: readonly Command[];
  readonly #bySpelling = new Map<string, FoundCommand | FoundContainer>();

  constructor(commands: readonly Command[]) {
    this.commands = commands;
    for (const command of commands) {
      const found = command.scope === "container" ? containerOf(command) : commandOf(command, command.name);
      addSpellings(this.#bySpelling, command.name, found);
    }
  }

  /** The command that `args` name and whose arity they fit, or what to answer. `args` is not empty. */
  lookup(args: readonly string[]): FoundCommand | LookupError {
    const found = this.#bySpelling.get(args[0] ?? "") ?? this.#bySpelling.get((args[0] ?? "").toLowerCase());
    if (found === undefined) return { kind: "error", fullName: "", text: errorFor.unknownCommand(args) };
    if (found.kind === "command") return checkedArity(found, args);
    const given = args[1];
    if (given === undefined) {
      return found.alone ?? wrongArity(found.fullName);
    }
    const subcommand = found.subcommands.get(given) ?? found.subcommands.get(given.toLowerCase());
    if (subcommand === undefined) {
      return { kind: "error", fullName: "", text: errorFor.unknownSubcommand(found.fullName, given) };
    }
    return checkedArity(subcommand, args);
  }

  /** As {@link lookup} for a call within a logged command: the commands of feature level 10, and of 13 and later, are unknown below their level. */
  lookupAt(level: number, args: readonly string[]): FoundCommand | LookupError {
    if (level >= featureLevel) return this.lookup(args);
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

  /** See `DataCommand.valuePlace`; 0 for a command that has none, and for a name in mixed case. */
  valuePlaceOf(name: string): number {
    const command = this.#bySpelling.get(name)?.command;
    return command?.scope === "data" ? (command.valuePlace ?? 0) : 0;
  }

  /** Whether such a command goes through the log. Allocates nothing. */
  isWrite(head: CommandHead): boolean {
    const { name, argumentCount } = head;
    let found = this.#bySpelling.get(name) ?? this.#bySpelling.get(name.toLowerCase());
    if (found?.kind === "container") {
      const { subname } = head;
      found = found.subcommands.get(subname) ?? found.subcommands.get(subname.toLowerCase());
    }
    return found?.kind === "command" && found.isWrite && fitsArity(found.command, argumentCount);
  }

  /** The command of this name in any case, a subcommand as `client|kill`; undefined if there is none. */
  find(fullName: string): Command | undefined {
    const [name = "", subName, ...rest] = fullName.toLowerCase().split("|", 3);
    const found = this.#bySpelling.get(name);
    if (found === undefined || rest.length > 0) return undefined;
    if (subName === undefined) return found.command;
    return found.kind === "container" ? found.subcommands.get(subName)?.command : undefined;
  }
}

function wrongArity(fullName: string): LookupError {
  return { kind: "error", fullName, text: errorFor.wrongArity(fullName) };
}

function checkedArity(found: FoundCommand, args: readonly string[]): FoundCommand | LookupError {
  if (fitsArity(found.command, args.length)) return found;
  return wrongArity(found.fullName);
}

function commandOf(command: RunnableCommand, fullName: string): FoundCommand {
  const isWrite = command.scope === "data" && (command.flags.includes("write") || command.isLogged === true);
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
    command.scope !== "data" || isWrite === (command.effects !== undefined),
    `${fullName} to declare its effects if it goes through the log, and only then`,
  );
  const beforeLogging = (command.scope === "data" && command.beforeLogging) || null;
  const isForNodes = command.scope === "data" && command.group === "raft" && command.internal === true;
  return { kind: "command", command, fullName, isWrite, isForNodes, beforeLogging };
}

function containerOf(command: ContainerCommand): FoundContainer {
  const subcommands = new Map<string, FoundCommand>();
  for (const subcommand of command.subcommands) {
    addSpellings(subcommands, subcommand.name, commandOf(subcommand, `${command.name}|${subcommand.name}`));
  }
  const { subcommands: _, runAlone, ...facts } = command;
  const alone = runAlone && commandOf({ ...facts, scope: "local", run: runAlone }, command.name);
  return { kind: "container", command, fullName: command.name, subcommands, alone: alone ?? null };
}

function addSpellings<Found>(bySpelling: Map<string, Found>, name: string, found: Found): void {
  assert(name === name.toLowerCase(), `the name ${name} in lower case`);
  assert(!bySpelling.has(name), `one command named ${name}`);
  bySpelling.set(name, found);
  bySpelling.set(name.toUpperCase(), found);
}
