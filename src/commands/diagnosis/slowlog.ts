// SLOWLOG: the commands that took longest to execute on this node.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Command, containerCommand, localCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import type { SlowLogPort } from "../../engine/ports/diagnosis-ports.ts";

const facts = {
  group: "server",
  flags: ["admin", "loading", "stale"],
} as const;

const countByDefault = 10;

const get = localCommand({
  ...facts,
  name: "slowlog|get",
  summary:
    "Returns the newest slow log entries, each with its duration, arguments and client: 10 by default, all for -1.",
  since: "2.2.12",
  history: [["4.0.0", "Names the client: its address and its name."]],
  complexity: "O(N) with N commands returned",
  syntax: "[count:int]",
  tips: ["request_policy:all_nodes", "nondeterministic_output"],
  run({ reply, server }, args) {
    if (args.length > 3) return reply.error(errorFor.subcommandSyntax("slowlog", args[1] as string));
    const count = args[2] === undefined ? countByDefault : parseSafeInteger(args[2]);
    if (count === null || count < -1) return reply.error(errors.slowLogCountInvalid);
    answerCalls(reply, server.slowLog, count);
  },
});

/** The newest `count` calls of a log; all for -1. */
export function answerCalls(reply: Reply, log: SlowLogPort, count: number): void {
  const calls = log.newest(count === -1 ? Infinity : count);
  reply.array(calls.length);
  for (const call of calls) {
    reply.array(6);
    reply.integer(call.id);
    reply.integer(call.atSeconds);
    reply.integer(call.micros);
    reply.array(call.args.length);
    for (const arg of call.args) reply.bulk(arg);
    reply.bulk(call.address);
    reply.bulk(call.name);
  }
}

const len = localCommand({
  ...facts,
  name: "slowlog|len",
  summary: "Returns how many slow commands are kept.",
  since: "2.2.12",
  tips: ["request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"],
  run({ reply, server }) {
    reply.integer(server.slowLog.length);
  },
});

const reset = localCommand({
  ...facts,
  name: "slowlog|reset",
  summary: "Clears the slow log.",
  since: "2.2.12",
  complexity: "O(N) with N commands kept",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run({ reply, server }) {
    server.slowLog.clear();
    reply.ok();
  },
});

const help = helpSubcommand({ container: "slowlog", group: "server", since: "6.2.0" });

export const slowLogCommands: readonly Command[] = [
  containerCommand({
    name: "slowlog",
    onGateway: "local",
    summary: "Reads and clears this node's record of slow commands.",
    since: "2.2.12",
    group: "server",
    subcommands: [get, len, reset, help],
  }),
];
