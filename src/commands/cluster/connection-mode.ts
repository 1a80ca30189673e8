// By these commands a cluster client tells what its connection is for. READONLY has an effect on followers alone: they
// answer its reads from the data that they have, which may be a little old (node/followers/stale-reads.ts).

import type { Reply } from "../../resp/reply.ts";
import { type Declaration, type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";

/** One of them. */
function connectionMode(
  facts: Pick<Declaration<LocalCommand>, "name" | "summary" | "flags" | "marksClusterClient">,
  run: (context: LocalContext, reply: Reply) => void,
): LocalCommand {
  return localCommand({
    ...facts,
    since: "3.0.0",
    group: "cluster",
    categories: ["connection"],
    needsConnection: "for-state",
    run: (context) => run(context, context.reply),
  });
}

// No slot ever migrates here, so there is no redirect that ASKING could follow; it is harmless, as in Redis.
const asking = connectionMode(
  {
    name: "asking",
    summary: "Accepted from cluster clients, which send it after an ASK redirect.",
    flags: ["fast"],
    marksClusterClient: true,
  },
  (_context, reply) => reply.ok(),
);

const readOnly = connectionMode(
  {
    name: "readonly",
    summary: "Lets a follower answer this connection's reads from its own data, which may be stale.",
    flags: ["loading", "stale", "fast"],
    marksClusterClient: true,
  },
  ({ client }, reply) => {
    client.readOnly = true;
    reply.ok();
  },
);

const readWrite = connectionMode(
  {
    name: "readwrite",
    summary: "Ends READONLY, so that this connection reads current data again.",
    flags: ["loading", "stale", "fast"],
  },
  ({ client }, reply) => {
    client.readOnly = false;
    reply.ok();
  },
);

export const connectionModeCommands: readonly LocalCommand[] = [asking, readOnly, readWrite];
