// Runs the commands of one HTTP request on its client, which is logged in.

import type { CommandTable, FoundCommand } from "../../engine/table.ts";
import { errorFor } from "../../resp/errors.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { beginsHttpLine } from "../../server/client/admission.ts";
import type { RequestClient } from "./request-client.ts";
import type { RequestCommand, RequestCommands } from "./request-commands.ts";

export interface ExecutionOptions {
  readonly client: RequestClient;
  readonly table: CommandTable;
  /** The HTTP client has sent this request before, and got no response. */
  readonly isRetry: boolean;
}

/** One reply for each command, or an error reply if a transaction has failed as a whole. */
export function execute(
  { kind, commands }: RequestCommands,
  options: ExecutionOptions,
): Promise<readonly ReplyValue[] | string> {
  const checked = commands.map((command) => refusalOf(command, options) ?? command);
  return kind === "transaction" ? runTransaction(checked, options.client) : runAll(checked, options.client);
}

/** Null for an error in the place of a command, and for a call that the router will refuse. */
export function findCommand(table: CommandTable, command: RequestCommand): FoundCommand | null {
  const found = typeof command === "string" ? null : table.lookup(command);
  return found?.kind === "command" ? found : null;
}

/** Whether the command is answered with a stream of events. */
export function isForEvents(found: FoundCommand | null): boolean {
  return found?.command.scope === "local" && found.command.needsConnection === "for-messages";
}

function refusalOf(sent: RequestCommand, { table, isRetry }: ExecutionOptions): string | null {
  const found = findCommand(table, sent);
  // The router would close the client for such a name, taking it for a line of HTTP on the RESP port.
  if (found === null)
    return isRunnable(sent) && beginsHttpLine(sent[0]!) ? errorFor.unknownCommand(sent) : null;
  const { command, fullName, isWrite } = found;
  if (isForEvents(found)) return httpErrors.needsOwnRequest(fullName);
  if (command.scope === "local" && command.needsConnection !== undefined)
    return httpErrors.needsConnection(fullName);
  const changesNothing = command.scope === "data" ? !isWrite : command.group === "connection";
  return isRetry && !changesNothing ? httpErrors.retried : null;
}

async function runAll(
  commands: readonly RequestCommand[],
  client: RequestClient,
): Promise<readonly ReplyValue[]> {
  const replies = await client.ask(commands.filter(isRunnable));
  let next = 0;
  return commands.map((command) =>
    isRunnable(command) ? replies[next++]! : { kind: "error", text: command },
  );
}

async function runTransaction(
  commands: readonly RequestCommand[],
  client: RequestClient,
): Promise<readonly ReplyValue[] | string> {
  const refusal = commands.find((command) => typeof command === "string");
  if (refusal !== undefined) return refusal;
  // If MULTI is refused, the commands behind it must not run one by one.
  const [opened] = await client.ask([["MULTI"]]);
  if (opened?.kind === "error") return opened.text;
  const replies = await client.ask([...commands.filter(isRunnable), ["EXEC"]]);
  const executed = replies.at(-1);
  if (executed?.kind === "array") return executed.items;
  // The first error is the reason for EXECABORT.
  return replies.find((reply) => reply.kind === "error")?.text ?? httpErrors.outcomeUnknown;
}

function isRunnable(command: RequestCommand): command is readonly string[] {
  return typeof command !== "string";
}
