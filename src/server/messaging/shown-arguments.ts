// The arguments of a command as MONITOR and the logs of commands show them, without passwords, which are hidden where Redis hides them.

import { asString, type ByteString } from "../../base/byte-range.ts";
import { allCommands } from "../../commands/all-commands.ts";
import type { Command } from "../../engine/command.ts";

const hidden = "(redacted)";

const commandsWithSecrets: ReadonlyMap<string, Command> = new Map(
  allCommands.filter(({ isSecret }) => isSecret !== undefined).map((command) => [command.name, command]),
);

/** `args` with `(redacted)` in the place of whatever is secret. */
export function shownArguments<Text extends ByteString>(args: readonly Text[]): readonly (Text | string)[] {
  const command = commandsWithSecrets.get(asString(args[0] ?? "").toLowerCase());
  if (command === undefined) return args;
  const strings = args.map(asString);
  return strings.map((arg, at) => (command.isSecret!(strings, at) ? hidden : arg));
}
