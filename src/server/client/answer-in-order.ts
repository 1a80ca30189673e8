// The answers of several commands as one client gets them, such as those of a transaction: some come encoded from the leader,
// others are written by commands that run here, and may take their time.

import type { LaterReply, PlacedCommand } from "../../engine/ports/client-port.ts";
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
  const count = locals.length + encoded.length;
  let at = 0;
  let localsRun = 0;
  let hasCaughtUp = false;
  const goOn = (): void => {
    while (at < count) {
      const local = locals[localsRun];
      if (local?.at === at) {
        // The messages and losses of channels that earlier commands have caused concern the subscriptions as they were.
        const followsMessages = at > localsRun && local.command.changesSubscriptions !== undefined;
        const mayMissMessages = followsMessages && client.wait.isForWrite && client.inbox.subscriber.isActive;
        if (!hasCaughtUp && (mayMissMessages || needsCatchUp(client.context, local.command, local.args))) {
          hasCaughtUp = true;
          if (waitsForCatchUp(client) && client.afterAnswer(goOn)) return;
        }
        if (followsMessages) client.inbox.sendPosted();
        localsRun++;
        runPlaced(client, local);
      } else client.account.passPart(encoded[at - localsRun] as Uint8Array);
      at++;
      if (client.afterAnswer(goOn)) return;
    }
    done();
  };
  goOn();
}

/** The transaction itself may have changed users or published, on the leader. */
function waitsForCatchUp(client: Client): boolean {
  let later: LaterReply | null = null;
  const isWaiting = client.context.cluster.catchUp(() => later?.answer(() => undefined));
  if (isWaiting) later = client.answerLater();
  return isWaiting;
}

/** What its client may do can have changed since the command was queued. */
function runPlaced(client: Client, { command, args }: PlacedCommand): void {
  const { access, context } = client;
  const found = access.isUnrestricted ? null : context.commands.lookup(args);
  const refusal = found?.kind === "command" ? access.refusalAtExec(found, args) : null;
  if (refusal === null) client.runLocal(command, args);
  else client.reply.error(refusal);
}
