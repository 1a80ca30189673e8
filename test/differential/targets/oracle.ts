// Which real server each command and option is compared with. It follows from the `since` in their facts.

import type { Command, CommandFacts } from "../../../src/engine/command.ts";
import type { ArgumentSpec } from "../../../src/engine/syntax-line.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import type { Release } from "./real-servers.ts";

/** Data commands that Valkey has and Redis lacks, or whose later options are Valkey's. */
const ofValkey: ReadonlySet<string> = new Set([
  "bitcount",
  "clusterscan",
  "delifeq",
  "geosearch",
  "geosearchstore",
  "zscan",
]);

/** Redis has these commands in modules, which none of the servers here is built with. */
export const moduleGroups: ReadonlySet<string> = new Set([
  "json",
  "search",
  "bf",
  "cf",
  "cms",
  "topk",
  "tdigest",
  "timeseries",
  "suggestion",
]);

/** Whether a version of Redis or Valkey is later than Redis 7.2. */
export function isAfter72(since: string | undefined): boolean {
  return since !== undefined && Bun.semver.order(since, "7.3.0") >= 0;
}

/** The commands of Redis 7.2 with the options that they have there; not SENTINEL, which only a Sentinel has (../sentinel.test.ts). */
export const comparableCommands: readonly Command[] = allCommands
  .filter((command) => !isAfter72(command.since) && command.group !== "sentinel" && !isOwn(command))
  .filter(({ group }) => !moduleGroups.has(group))
  .map(commandIn72);

/** The data commands that came after Redis 7.2, or have an option that did, and are compared with `release`. */
export function laterCommandsOf(release: Exclude<Release, "redis-7.2">): Command[] {
  const isValkey = release === "valkey-9.1";
  return allCommands
    .filter(
      (command) =>
        command.scope === "data" &&
        !moduleGroups.has(command.group) &&
        isLater(command) &&
        ofValkey.has(command.name) === isValkey,
    )
    .map((command) => (isValkey ? command : withoutValkeyOptions(command)));
}

function isLater({ since, history = [], arguments: specs }: Command): boolean {
  return isAfter72(since) || history.some(([changed]) => isAfter72(changed)) || specs.some(hasLaterPart);
}

/** Only Valkey has a version 9. */
function withoutValkeyOptions(command: Command): Command {
  return { ...command, arguments: command.arguments.filter(({ since }) => since?.startsWith("9.") !== true) };
}

/** A command or subcommand that no Redis has, outside the group `raft`. */
function isOwn({ group, since }: CommandFacts): boolean {
  return since.startsWith("0.") && group !== "raft";
}

function commandIn72(command: Command): Command {
  if (command.scope !== "container") return asIn72(command);
  return {
    ...command,
    subcommands: command.subcommands.filter((inner) => !isAfter72(inner.since) && !isOwn(inner)).map(asIn72),
  };
}

function asIn72<Facts extends CommandFacts>(command: Facts): Facts {
  const history = command.history?.filter(([since]) => !isAfter72(since)) ?? [];
  return {
    ...command,
    history,
    arguments: argumentsIn72(command.arguments.map((spec) => requiredIn72(command.name, spec))),
  };
}

/** Valkey has made the centre of GEOSEARCH and the end of BITCOUNT's range optional. */
function requiredIn72(commandName: string, spec: ArgumentSpec): ArgumentSpec {
  const { optional: _, ...required } = spec;
  if (commandName.startsWith("geosearch") && spec.name === "from") return required;
  if (commandName !== "bitcount" || spec.arguments === undefined) return spec;
  return {
    ...spec,
    arguments: spec.arguments.flatMap((part) => (part.type === "block" ? (part.arguments ?? []) : [part])),
  };
}

function argumentsIn72(specs: readonly ArgumentSpec[]): ArgumentSpec[] {
  return specs.filter(({ since }) => !isAfter72(since)).map(argumentIn72);
}

function argumentIn72(spec: ArgumentSpec): ArgumentSpec {
  return spec.arguments === undefined ? spec : { ...spec, arguments: argumentsIn72(spec.arguments) };
}

function hasLaterPart(spec: ArgumentSpec): boolean {
  return isAfter72(spec.since) || (spec.arguments ?? []).some(hasLaterPart);
}
