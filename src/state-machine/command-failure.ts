// A command of the log that could not be applied, and how it is named to operators. Only its name, its first key and its user are
// shown: the other arguments may be large or secret.

import { rulesAt } from "../base/level-rules.ts";
import { messageOf } from "../base/message-of.ts";
import { defaultUserName } from "../engine/permissions/user.ts";
import { userNameOf } from "../engine/permissions/user-id.ts";
import { keysOf } from "../engine/keys-of.ts";
import type { CommandTable } from "../engine/table.ts";
import { transactionOf } from "../engine/transactions/codec.ts";
import type { CommandPosition, LogIndex } from "../raft/types.ts";
import type { LoggedCall } from "./batch.ts";
import { escapedBytes } from "../base/byte-strings.ts";

/** A command of the log. The texts are printable ASCII: other bytes, quotes and backslashes are written as `\xNN`. */
export interface NamedCommand extends CommandPosition {
  readonly name: string;
  /** Null for a command without keys. */
  readonly key: string | null;
  readonly dbIndex: number;
  /** Null when the log does not record it: for the node's own commands, and for most below feature level 9. */
  readonly user: string | null;
  /** Set if the command needs a corrupt value: its key, or "" if that is not known. */
  readonly corruptKey?: string;
}

/** Applying a command has thrown. The state may be half changed, so the process must exit. */
export class CommandFailure extends Error {
  override readonly name = "CommandFailure";
  readonly command: NamedCommand;

  constructor(command: NamedCommand, cause: unknown) {
    super(`Failed to apply ${commandText(command)}: ${messageOf(cause)}`, { cause });
    this.command = command;
  }
}

const shownBytesMax = 200;

/** Names `call`, which stands at `at` in a log of feature level `level`. */
export function namedCommand(
  at: CommandPosition,
  call: LoggedCall,
  commands: CommandTable,
  level: number,
): NamedCommand {
  const { args, caller, dbIndex } = call;
  const found = commands.lookup(args);
  const isTransaction =
    found.kind === "command" && found.command.scope === "data" && found.command.isTransaction === true;
  const isInternal = found.kind === "command" && found.command.internal === true;
  const calls = isTransaction ? (transactionOf(args)?.calls ?? []) : [call];
  const key = calls.map((each) => firstKeyOf(each.args, commands)).find((each) => each !== undefined);
  const unnamed = rulesAt(level).logsUsers && !isInternal ? defaultUserName : null;
  return {
    index: at.index,
    position: at.position,
    name: isTransaction ? "EXEC" : escaped(found.fullName.toUpperCase().replace("|", " ")),
    key: key === undefined ? null : escaped(key),
    dbIndex,
    user: caller.user === "" ? unnamed : escaped(userNameOf(caller.user)),
  };
}

/** As a halt at a value of `key` names it. Without a command, the value was needed before the first of the entry at `index`. */
export function withCorruptKey(command: NamedCommand | LogIndex, key: string | null): NamedCommand {
  const named =
    typeof command === "object"
      ? command
      : { index: command, position: 0, name: "", key: null, dbIndex: 0, user: null };
  return { ...named, corruptKey: escaped(key ?? "") };
}

/** For a sentence: `SET of key "k" by user "ann" (log index 12, position 3)`. */
export function commandText({ index, position, name, key, dbIndex, user }: NamedCommand): string {
  const ofKey = key === null ? "" : ` of key "${key}"${dbIndex === 0 ? "" : ` in database ${dbIndex}`}`;
  return `${name}${ofKey}${user === null ? "" : ` by user "${user}"`} (log index ${index}, position ${position})`;
}

function firstKeyOf(args: readonly string[], commands: CommandTable): string | undefined {
  const found = commands.lookup(args);
  return found.kind === "error" ? undefined : args[keysOf(found.command, args)[0] ?? -1];
}

function escaped(bytes: string): string {
  return escapedBytes(bytes, shownBytesMax);
}
