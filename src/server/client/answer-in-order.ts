// The answers of several commands as one client gets them, such as those of a transaction: some come encoded from the leader,
// others are written by commands that run here, and may take their time.

import type { LaterReply, PlacedCommand } from "../../engine/ports/client-port.ts";
import type { MessageWait } from "../messaging/messaging.ts";
import { needsCatchUp } from "./catch-up-waits.ts";
import type { Client } from "./client.ts";

/**
 * Writes what is in `encoded`, in that order, and at the places that `locals` name (in ascending order) runs a command, each
 * when the one before has answered; `done` is called after the last.
 */
export function answerInOrder(
  client: Client,
  locals: readonly PlacedCommand[],
  encoded: readonly Uint8Array[],
  done: () => void,
): void {
  const { inbox } = client;
  const count = locals.length + encoded.length;
  let at = 0;
  let localsRun = 0;
  let hasCaughtUp = false;
  /** The data commands have run on another node, so their messages and losses of channels may be on their way. */
  let lacksMessages = encoded.length > 0 && inbox.subscriber.isActive && !inbox.outbox.hasMark;
  const waitsForMessages = (): boolean => {
    if (!lacksMessages) return false;
    lacksMessages = false;
    const isWaiting = waits(client, (resume) => inbox.afterTransaction(resume), goOn);
    hasCaughtUp ||= isWaiting;
    return isWaiting;
  };
  const goOn = (): void => {
    while (at < count) {
      const local = locals[localsRun];
      if (local?.at === at) {
        // A new subscription does not wait, because it would miss the messages that come meanwhile.
        const { changesSubscriptions, channels } = local.command;
        if (changesSubscriptions !== undefined && channels === undefined && waitsForMessages()) return;
        if (!hasCaughtUp && needsCatchUp(client.context, local.command, local.args)) {
          hasCaughtUp = true;
          // The transaction itself may have changed users, on the leader.
          if (waits(client, (resume) => client.context.cluster.catchUp(resume), goOn)) return;
        }
        localsRun++;
        runPlaced(client, local);
      } else {
        client.account.passPart(encoded[at - localsRun] as Uint8Array);
        inbox.outbox.sendUpToMark();
      }
      at++;
      if (client.afterAnswer(goOn)) return;
    }
    // The connection closes after the reply if the transaction has taken away its user or a channel.
    if (!client.wait.isForWrite || !waitsForMessages()) done();
  };
  goOn();
}

/** Returns whether `begin` has something to wait for. If so, `goOn` is called after that. */
function waits(client: Client, begin: MessageWait, goOn: () => void): boolean {
  let later: LaterReply | null = null;
  if (begin(() => later?.answer(() => undefined))) later = client.answerLater();
  return later !== null && client.afterAnswer(goOn);
}

/** What its client may do can have changed since the command was queued. */
function runPlaced(client: Client, { command, args }: PlacedCommand): void {
  const { access, context } = client;
  const found = access.isUnrestricted ? null : context.commands.lookup(args);
  const refusal = found?.kind === "command" ? access.refusalAtExec(found, args) : null;
  if (refusal === null) client.runLocal(command, args);
  else client.reply.error(refusal);
}
