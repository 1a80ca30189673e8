// Redis sends a subscriber the message that it has published itself before the reply to its next command. A gateway gets the messages of
// a log entry after all of that entry's replies, so such a client's next command has to wait for the reply.

import type { GivenArguments } from "../base/argument-views.ts";
import type { CommandTable } from "../engine/table.ts";
import { pendingCount } from "../engine/requests/pending-work.ts";
import type { Client } from "../server/client/client.ts";
import type { Router } from "../server/router.ts";

const publishingGroups: ReadonlySet<string> = new Set(["pubsub", "scripting", "transactions"]);

/** As `Router.dispatch`. */
export function keepingOwnMessagesInOrder(router: Router, commands: CommandTable): Router["dispatch"] {
  const publishing = new WeakSet<Client>();
  return (client: Client, sent: GivenArguments): boolean => {
    if (!client.inbox.subscriber.isActive) return router.dispatch(client, sent);
    if (publishing.has(client) && pendingCount(client) > 0) return false;
    const found = commands.lookup(sent);
    if (found.kind === "command" && publishingGroups.has(found.command.group)) publishing.add(client);
    else publishing.delete(client);
    return router.dispatch(client, sent);
  };
}
