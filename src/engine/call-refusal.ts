// Refusing a call because of one command: the call itself or, as Redis discards a transaction as a whole, any command of its transaction.

import type { WithArguments } from "../base/argument-views.ts";
import { errorFor } from "../resp/errors.ts";
import type { DataCommand } from "./command.ts";
import type { CommandTable } from "./table.ts";
import { transactionOf } from "./transactions/codec.ts";

/** A command with its arguments. */
export interface Invocation extends WithArguments {
  readonly command: DataCommand;
}

/** The error reply to `call` if `isRefused` holds for it, which is `error`, or for a command of its transaction; else null. */
export function refusalOfCalls(
  call: Invocation,
  commands: CommandTable,
  error: string,
  isRefused: (call: Invocation) => boolean,
): string | null {
  const { command, args } = call;
  if (command.runsOthers !== true || command.internal !== true) return isRefused(call) ? error : null;
  // A cross-shard transaction is checked by its PREPARE, and cannot be refused after that.
  if (command.carriesClock === true) return null;
  const hasRefused = (transactionOf(args)?.calls ?? []).some((inner) => {
    const found = commands.lookup(inner.args);
    if (found.kind === "error" || found.command.scope !== "data") return false;
    return isRefused({ command: found.command, args: inner.args });
  });
  return hasRefused ? errorFor.transactionDiscarded(error) : null;
}
