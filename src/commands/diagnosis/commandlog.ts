// COMMANDLOG: this node's logs of slow commands (the same as SLOWLOG), of large requests and of large replies.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { redis8Level } from "../../base/version.ts";
import { errors } from "../../resp/errors.ts";
import { valkeyErrors } from "../../resp/valkey-errors.ts";
import { type Command, containerCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { helpSubcommand } from "../help.ts";
import type { SlowLogPort } from "../../engine/ports/diagnosis-ports.ts";
import { answerCalls } from "./slowlog.ts";

const facts = {
  group: "server",
  since: "8.1.0",
  level: redis8Level,
  flags: ["admin", "loading", "stale"],
} as const;

const type = "type=<SLOW | LARGE-REQUEST | LARGE-REPLY>";

const get = localCommand({
  ...facts,
  name: "commandlog|get",
  summary:
    "Returns the newest commands of a log, each with its duration or size, its arguments and its client.",
  complexity: "O(N) with N commands returned",
  syntax: `count:int ${type}`,
  tips: ["request_policy:all_nodes", "nondeterministic_output"],
  run(context, args) {
    const count = parseInteger(args[2]!);
    if (count === null || count < -1) return context.reply.error(errors.slowLogCountInvalid);
    const log = logOf(context, args[3]!);
    if (log !== null) answerCalls(context.reply, log, Number(count));
  },
});

const len = localCommand({
  ...facts,
  name: "commandlog|len",
  summary: "Returns how many commands a log has.",
  syntax: type,
  tips: ["request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"],
  run(context, args) {
    const log = logOf(context, args[2]!);
    if (log !== null) context.reply.integer(log.length);
  },
});

const reset = localCommand({
  ...facts,
  name: "commandlog|reset",
  summary: "Empties a log.",
  syntax: type,
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run(context, args) {
    const log = logOf(context, args[2]!);
    if (log === null) return;
    log.clear();
    context.reply.ok();
  },
});

const help = helpSubcommand({ container: "commandlog", group: "server", since: facts.since });

export const commandLogCommands: readonly Command[] = [
  containerCommand({
    ...facts,
    name: "commandlog",
    onGateway: "local",
    summary: "Reads and clears this node's logs of slow and large commands.",
    flags: [],
    subcommands: [get, len, reset, help],
  }),
];

/** Null after an error reply. */
function logOf({ reply, server }: LocalContext, word: string): SlowLogPort | null {
  switch (word.toLowerCase()) {
    case "slow":
      return server.slowLog;
    case "large-request":
      return server.traffic.largeRequests;
    case "large-reply":
      return server.traffic.largeReplies;
    default:
      reply.error(valkeyErrors.commandLogTypeUnknown);
      return null;
  }
}
