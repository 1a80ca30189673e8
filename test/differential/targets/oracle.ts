// Which real server each command and option is compared with. It follows from the `since` in their facts.

import type { ArgumentSpec, Command, CommandFacts } from "../../../src/commands/command.ts";
import { allCommands } from "../../../src/commands/table.ts";
import type { Release } from "./real-servers.ts";

/** Data commands that Valkey has and Redis lacks, or whose later options are Valkey's. */
const ofValkey: ReadonlySet<string> = new Set([]);

/** Whether a version of Redis or Valkey is later than Redis 7.2. */
export function isAfter72(since: string | undefined): boolean {
  return since !== undefined && Bun.semver.order(since, "7.3.0") >= 0;
}

/** The commands of Redis 7.2 with the options that they have there; not SENTINEL, which only a Sentinel has (../sentinel.test.ts). */
export const comparableCommands: readonly Command[] = allCommands
  .filter(({ since, group }) => !isAfter72(since) && group !== "sentinel")
  .map(commandIn72);

/** The data commands that came after Redis 7.2, or have an option that did, and are compared with `release`. */
export function laterCommandsOf(release: Exclude<Release, "redis-7.2">): Command[] {
  return allCommands.filter(
    (command) =>
      command.scope === "data" &&
      (isAfter72(command.since) || command.arguments.some(hasLaterPart)) &&
      ofValkey.has(command.name) === (release === "valkey-9.1"),
  );
}

function commandIn72(command: Command): Command {
  if (command.scope !== "container") return asIn72(command);
  return {
    ...command,
    subcommands: command.subcommands.filter(({ since }) => !isAfter72(since)).map(asIn72),
  };
}

function asIn72<Facts extends CommandFacts>(command: Facts): Facts {
  const history = command.history?.filter(([since]) => !isAfter72(since)) ?? [];
  return { ...command, history, arguments: argumentsIn72(command.arguments) };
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
