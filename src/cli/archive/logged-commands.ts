// The commands in a log entry as `vlot log` shows them: transactions unpacked, without passwords, and safe to print.

import { matchesKeyPattern } from "../../base/glob.ts";
import { settingsCommand } from "../../commands/server/settings.ts";
import { defaultUserName } from "../../engine/permissions/user.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { callsIn, type InnerCall, transactionOf } from "../../engine/transactions/codec.ts";
import { readOpening } from "../../shard-entries/cross-shard/messages.ts";
import { TextReader } from "../../engine/slots/text-lists.ts";
import { keysOf } from "../../engine/keys-of.ts";
import type { CommandTable } from "../../engine/table.ts";
import { forEachCommand } from "../../state-machine/batch-reader.ts";
import { shownArguments } from "../../server/messaging/shown-arguments.ts";
import { prepareCommand } from "../../shard-entries/cross-shard/prepare.ts";

export interface LoggedCommand {
  /** In its entry, from 1; the commands of a transaction share one. */
  readonly position: number;
  readonly dbIndex: number;
  /** Null for the commands of the nodes themselves. */
  readonly user: string | null;
  /** Lower case, as `set` or `acl|setuser`. */
  readonly fullName: string;
  /** Byte strings. */
  readonly args: readonly string[];
  readonly keys: readonly string[];
  /** As FLUSHALL does, so that it matches every key pattern. */
  readonly changesUnnamedKeys: boolean;
  readonly isInTransaction: boolean;
}

/** The commands in the body of a `command` entry. */
export function commandsIn(body: Uint8Array, commands: CommandTable): LoggedCommand[] {
  const found: LoggedCommand[] = [];
  let position = 0;
  forEachCommand(body, (dbIndex, args, caller) => {
    position++;
    const outer = commands.match(args)?.command;
    const facts = outer?.scope === "data" ? outer : null;
    const transaction = facts?.isTransaction === true ? transactionOf(args) : null;
    const imported = facts?.bringsData === true && args[1] === "RUN" ? callsIn(args, 5) : null;
    const prepared = outer === prepareCommand ? preparedCalls(args) : null;
    for (const call of transaction?.calls ?? imported ?? prepared ?? [{ dbIndex, args }]) {
      const command = commands.lookup(call.args);
      const isOfNodes = command.fullName.startsWith("raft.");
      const declared = commands.find(command.fullName);
      found.push({
        position,
        dbIndex: call.dbIndex,
        user: isOfNodes ? null : userNameOf(caller.user) || defaultUserName,
        fullName: command.fullName,
        args: isOfNodes ? shownOfNodes(command.fullName, call.args) : shownArguments(call.args),
        keys:
          command.kind === "error" ? [] : keysOf(command.command, call.args).map((at) => call.args[at] ?? ""),
        changesUnnamedKeys: declared?.scope === "data" && declared.changesUnnamedKeys?.(call.args) === true,
        isInTransaction: transaction !== null,
      });
    }
  });
  return found;
}

/** This shard's part of a cross-shard transaction; or, at its home, the client's command if the parts are decided later. Null for neither. */
function preparedCalls(args: readonly string[]): readonly InnerCall[] | null {
  const { calls, checked } = readOpening(new TextReader(args, 2));
  return [calls, checked].find(({ length }) => length > 0) ?? null;
}

/** Their arguments are encoded, and may contain users with their password hashes, so only the operation is shown. */
function shownOfNodes(fullName: string, args: readonly string[]): readonly string[] {
  const [name = "", word = ""] = args;
  if (fullName === settingsCommand.name)
    return [name, ...shownArguments(["config", ...args.slice(1)]).slice(1)];
  const shown = /^[a-z]{1,12}$/i.test(word) ? [name, word] : [name];
  return args.length > shown.length ? [...shown, "..."] : shown;
}

/** `keyPattern` is a glob; `names` are lower case, and may name a command or a subcommand (`acl|setuser`). Null matches all. */
export function isMatch(
  { fullName, keys, changesUnnamedKeys }: LoggedCommand,
  keyPattern: string | null,
  names: readonly string[] | null,
): boolean {
  if (names !== null && !names.some((name) => fullName === name || fullName.startsWith(`${name}|`)))
    return false;
  return (
    keyPattern === null ||
    changesUnnamedKeys ||
    keys.some((key) => key === keyPattern || matchesKeyPattern(keyPattern, key))
  );
}

const wellFormedUtf8 =
  /[\xc2-\xdf][\x80-\xbf]|\xe0[\xa0-\xbf][\x80-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]{2}|\xed[\x80-\x9f][\x80-\xbf]|\xf0[\x90-\xbf][\x80-\xbf]{2}|[\xf1-\xf3][\x80-\xbf]{3}|\xf4[\x80-\x8f][\x80-\xbf]{2}/;
const specialBytes = new RegExp(`${wellFormedUtf8.source}|[^ -[\\]-~]`, "g");

/** A byte string as text: printable UTF-8 stays, a backslash is doubled, and every other byte becomes `\xNN`. */
export function escapedBytes(bytes: string): string {
  return bytes.replace(specialBytes, (match) => {
    if (match === "\\") return "\\\\";
    const char = Buffer.from(match, "latin1").toString();
    if (match.length > 1 && !/[\p{C}\p{Z}]/u.test(char)) return char;
    return Buffer.from(match, "latin1").toString("hex").replace(/../g, "\\x$&");
  });
}
