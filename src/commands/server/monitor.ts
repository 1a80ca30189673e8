// MONITOR: what the clients of this node send.

import { type Command, localCommand } from "../../engine/command.ts";

export const monitorCommands: readonly Command[] = [
  localCommand({
    name: "monitor",
    summary:
      "Shows every command that the clients of this node send, until RESET or the end of the connection.",
    since: "1.0.0",
    group: "server",
    complexity: "O(1); each command on this node then costs a line for each who watches.",
    flags: ["admin", "noscript", "loading", "stale"],
    needsConnection: "for-messages",
    run({ client, reply }) {
      reply.ok();
      client.inbox.monitor();
    },
  }),
];
