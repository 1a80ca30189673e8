// The answers of several commands as one client gets them, such as those of a transaction: some come encoded from the leader,
// others are written by commands that run here, and may take their time.

import type { LaterReply, PlacedCommand } from "../../engine/ports/client-port.ts";
import type { MessageWait } from "../messaging/messaging.ts";
import type { PushMessage } from "../messaging/push-message.ts";
import { needsCatchUp } from "./catch-up-waits.ts";
import type { Client } from "./client.ts";

/**
 * Writes an array of what is in `encoded`, in that order, and at the places that `locals` name (in ascending order) runs a command, each
 * when the one before has answered.
 */
export function answerInOrder(
  client: Client,
  locals: readonly PlacedCommand[],
  encoded: readonly Uint8Array[],
): void {
  const { inbox } = client;
  const count = locals.length + encoded.length;
  let at = 0;
  let localsRun = 0;
  let hasCaughtUp = false;
  let ownMessages: ReadonlyMap<number, readonly PushMessage[]> | null = null;
  /** Those that were published after the end of their subscription. */
  const unwanted = new Set<PushMessage>();
  const goOn = (): void => {
    while (at < count) {
      const local = locals[localsRun];
      if (local?.at === at) {
        if (!hasCaughtUp && needsCatchUp(client.context, local.command, local.args)) {
          hasCaughtUp = true;
          // The transaction itself may have changed users, on the leader.
          if (waits(client, (resume) => client.context.cluster.catchUp(resume), goOn)) return;
        }
        localsRun++;
        runPlaced(client, local);
      } else {
        client.account.passPart(encoded[at - localsRun] as Uint8Array);
        ownMessages ??= inbox.receiveOwnMessages();
        for (const message of ownMessages.get(at) ?? [])
          if (!inbox.subscriber.has(message.publication!)) unwanted.add(message);
      }
      at++;
      if (client.afterAnswer(goOn)) return;
    }
    client.mayWait = true;
    inbox.dropHeld(unwanted);
    inbox.release();
  };
  const begin = (): void => {
    client.mayWait = false;
    client.reply.array(count);
    goOn();
  };
  hasCaughtUp = waits(client, (resume) => inbox.afterTransaction(resume), begin);
  if (!hasCaughtUp) begin();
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
