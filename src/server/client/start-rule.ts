// When a command may start while earlier commands of its connection have no reply yet. It waits only if it needs an earlier result, or
// if it reports or changes state that earlier commands use. A local command declares
// that it does neither with `inPipeline`.
//
// A data command that may start still needs a way on which it keeps its order: `CommandQueue.admits`.

import { exec } from "../../commands/transactions/session.ts";
import type { LocalCommand } from "../../engine/command.ts";
import type { FoundCommand, LookupError } from "../../engine/table.ts";
import type { Client } from "./client.ts";

/** A command has `started` when it has been answered or has a place. One that `waits` is offered again. */
export type Outcome = "started" | "waits";

/** Whether the client's next command may start. */
export function mayStart(client: Client, found: FoundCommand | LookupError, isGateway: boolean): boolean {
  const { inbox, queue, transaction, wait } = client;
  // An earlier command may block, or changes what the client may do.
  if (wait.isForRequest || queue.isReturning) return false;
  // Changes of subscriptions share their wait, but must not pass the client's own messages.
  if (inbox.awaitsReport && (inbox.relaysAwaited > 0 || !isLocalWith(found, "changesSubscriptions")))
    return false;
  if (queue.isEmpty) return true;
  // Redis sends a subscriber its own message before the next reply. A gateway gets the messages of a log entry after all of its replies.
  if (isGateway && inbox.mayGetOwnMessage) return false;
  if (found.kind === "error" || found.command.scope === "data") return true;
  const { command } = found;
  if (command.controlsTransaction !== true) return transaction.isOpen || command.inPipeline !== undefined;
  // Neither the end of a watch nor a queued local command can be undone when an earlier request comes back.
  if (transaction.isWatching || (command === exec && transaction.concernsConnection)) return false;
  return command.inPipeline !== undefined;
}

/** Whether the command is a local one that declares `fact`. */
export function isLocalWith(found: FoundCommand | LookupError, fact: keyof LocalCommand): boolean {
  return found.kind === "command" && found.command.scope === "local" && found.command[fact] === true;
}
