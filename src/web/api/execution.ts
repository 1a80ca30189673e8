// Runs the commands of one HTTP request on its client, which is logged in.

import type { CommandTable, FoundCommand } from "../../engine/table.ts";
import { errorFor } from "../../resp/errors.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import { encodeRequest, encodeRequests } from "../../resp/request-encoder.ts";
import { beginsHttpLine } from "../../server/client/admission.ts";
import type { Refusals } from "./reply-json.ts";
import { readStatusLines, type RequestClient } from "./request-client.ts";
import type { RequestCommand, RequestCommands } from "./request-commands.ts";

export interface ExecutionOptions {
  readonly client: RequestClient;
  /** By `findCommand`, for each command. */
  readonly found: readonly (FoundCommand | null)[];
  /** The HTTP client has sent this request before, and got no response. */
  readonly isRetry: boolean;
}

/**
 * Afterwards, the client's next replies are those of the commands that were not refused. Returns an error reply if the request has failed
 * as a whole. It keeps no reference to the commands, whose memory counts only once.
 */
export function execute(
  { kind, commands }: RequestCommands,
  options: ExecutionOptions,
): Refusals | string | Promise<Refusals | string> {
  const { client, found, isRetry } = options;
  const refusals = commands.map((command, at) =>
    isRunnable(command) ? refusalOf(command, found[at]!, isRetry) : command,
  );
  const accepted = commands.filter((_, at): _ is readonly string[] => refusals[at] === null);
  const isTransaction = kind === "transaction";
  if (isTransaction && accepted.length < commands.length) return refusals.find((each) => each !== null)!;
  const encoded = encodeRequests(isTransaction ? [...accepted, ["EXEC"]] : accepted);
  client.holdInput(encoded.length);
  if (client.isEnded) return httpErrors.notSent;
  if (isTransaction) return runTransaction(encoded, refusals, client);
  client.send(encoded);
  return refusals;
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

/** Whether the command must not be executed twice. */
export function mayChange(found: FoundCommand | null): boolean {
  return (
    found !== null && (found.command.scope === "data" ? found.isWrite : found.command.group !== "connection")
  );
}

/** Whether the command leaves its client as it was. A blocking one does not: its client is closed when the sender goes. */
export function leavesNoState(found: FoundCommand | null): boolean {
  return found?.command.scope === "data" && !isBlocking(found);
}

/** Whether the command may wait for a key. */
export function isBlocking(found: FoundCommand | null): boolean {
  return found?.command.flags.includes("blocking") === true;
}

function refusalOf(sent: readonly string[], found: FoundCommand | null, isRetry: boolean): string | null {
  // The router would close the client for such a name, taking it for a line of HTTP on the RESP port.
  if (found === null) return beginsHttpLine(sent[0]!) ? errorFor.unknownCommand(sent) : null;
  const { command, fullName } = found;
  if (isForEvents(found)) return httpErrors.needsOwnRequest(fullName);
  if (command.scope === "local" && command.needsConnection !== undefined)
    return httpErrors.needsConnection(fullName);
  return isRetry && mayChange(found) ? httpErrors.retried : null;
}

async function runTransaction(
  queuedAndExec: Buffer,
  refusals: Refusals,
  client: RequestClient,
): Promise<Refusals | string> {
  // If MULTI is refused, the commands behind it must not run one by one.
  client.send(encodeRequest(["MULTI"]));
  const opened = await readStatusLines(client, 1);
  if (opened.error !== null) return opened.error;
  client.send(queuedAndExec);
  const { error, last } = await readStatusLines(client, refusals.length + 1);
  // The first error is the reason for EXECABORT.
  return last === `*${refusals.length}` ? refusals : (error ?? httpErrors.outcomeUnknown);
}

function isRunnable(command: RequestCommand): command is readonly string[] {
  return typeof command !== "string";
}
