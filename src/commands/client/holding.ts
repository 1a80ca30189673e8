// Commands that hold clients or let them go: CLIENT UNBLOCK ends the waiting of one, CLIENT PAUSE keeps all of this node waiting,
// CLIENT UNPAUSE does so no more.

import { parseInt64, parseInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Declaration, type LocalCommand, localCommand } from "../../engine/command.ts";

const facts = {
  group: "connection",
  flags: ["noscript", "loading", "stale"],
} as const satisfies Partial<Declaration<LocalCommand>>;

const unblock = localCommand({
  ...facts,
  name: "client|unblock",
  summary: "Ends another client's blocking command, with a timeout or an error.",
  since: "5.0.0",
  complexity: "O(1) to find the client, plus the keys that it waits for",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "client-id:int unblock-type=[TIMEOUT | ERROR]",
  run({ reply, client, server }, args) {
    if (args.length > 4) return reply.error(errorFor.subcommandSyntax("client", args[1] ?? ""));
    const how = (args[3] ?? "timeout").toLowerCase();
    if (how !== "timeout" && how !== "error") return reply.error(errors.unblockReason);
    const id = parseInt64(args[2] ?? "");
    if (id === null) return reply.error(errors.notAnInteger);
    const target = server.clientById(Number(id));
    if (target === undefined) return reply.integer(0);
    const later = client.answerLater();
    server.unblockClient(target, how, (hasWaited) =>
      later.answer((answer) => answer.integer(hasWaited ? 1 : 0)),
    );
  },
});

const pause = localCommand({
  ...facts,
  name: "client|pause",
  summary: "Holds all commands, or only the writes, of this node's clients for some milliseconds.",
  since: "3.0.0",
  history: [["6.2.0", "Takes `WRITE` and `ALL`."]],
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "timeout:int mode=[WRITE | ALL]@6.2.0",
  run({ reply, server }, args) {
    if (args.length > 4) return reply.error(errorFor.subcommandSyntax("client", args[1] ?? ""));
    const mode = (args[3] ?? "all").toLowerCase();
    if (mode !== "write" && mode !== "all") return reply.error(errors.pauseMode);
    const milliseconds = parseInteger(args[2] ?? "");
    if (milliseconds === null) return reply.error(errors.timeoutNotAnInteger);
    if (milliseconds < 0) return reply.error(errors.timeoutNegative);
    server.pauseClients(Number(milliseconds), mode);
    reply.ok();
  },
});

const unpause = localCommand({
  ...facts,
  name: "client|unpause",
  summary: "Ends CLIENT PAUSE on this node.",
  since: "6.2.0",
  complexity: "O(N) with N held clients, whose commands then run",
  flags: ["admin", "noscript", "loading", "stale"],
  run({ reply, server }) {
    server.resumeClients();
    reply.ok();
  },
});

export const clientHoldingCommands: readonly LocalCommand[] = [pause, unblock, unpause];
