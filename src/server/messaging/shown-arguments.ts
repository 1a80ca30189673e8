// The arguments of a command as MONITOR and the logs of commands show them, without passwords, which are hidden where Redis hides them.

import { allCommands } from "../../commands/all-commands.ts";
import type { Command } from "../../engine/command.ts";

const hidden = "(redacted)";

const commandsWithSecrets: ReadonlyMap<string, Command> = new Map(
  allCommands.filter(({ isSecret }) => isSecret !== undefined).map((command) => [command.name, command]),
);

/** `args` with `(redacted)` in the place of whatever is secret. */
export function shownArguments(args: readonly string[]): readonly string[] {
  const command = commandsWithSecrets.get((args[0] ?? "").toLowerCase());
  return command === undefined ? args : args.map((arg, at) => (command.isSecret!(args, at) ? hidden : arg));
}
