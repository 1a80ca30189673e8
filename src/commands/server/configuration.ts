// CONFIG: reading and changing options. The option table defines which options exist, their values, their scope
// and their error texts.

import { type Command, containerCommand, localCommand } from "../../engine/command.ts";
import { shardsFor } from "./other-shards.ts";
import { helpSubcommand } from "../help.ts";
import { forwardedSet, matchesShared, optionsInForce, runSet, sharedOption } from "./settings.ts";
import { isSecretOptionValue } from "./secret-options.ts";

const facts = { group: "server", flags: ["admin", "noscript", "loading", "stale"] } as const;

const get = localCommand({
  ...facts,
  name: "config|get",
  summary: "Returns the options whose names match, with their current values.",
  since: "2.0.0",
  history: [["7.0.0", "Takes several patterns."]],
  complexity: "O(1) per exact name, and a pass over all options per pattern",
  syntax: "parameter...",
  readsReplicated: (context, args) => matchesShared(context, args.slice(2)),
  run(context, args) {
    const { reply } = context;
    const found = optionsInForce(context, args.slice(2));
    reply.map(found.length);
    for (const [name, text] of found) {
      reply.bulk(name);
      reply.bulk(text);
    }
  },
});

const set = localCommand({
  ...facts,
  name: "config|set",
  summary: "Changes options while the node runs.",
  since: "2.0.0",
  history: [["7.0.0", "Takes several parameters with their values."]],
  complexity: "O(N) with N options to change; cluster-wide ones go through the log",
  syntax: "data=<parameter value>...",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  forward: (context, args) => (shardsFor(context) === null ? forwardedSet(context, args.slice(2)) : null),
  // Each shard stores its own copy of the cluster-wide options.
  coversOneShard: (args, { spansShards }) =>
    !spansShards && args.some((name, at) => at >= 2 && at % 2 === 0 && sharedOption(name) !== undefined),
  run: (context, args) => runSet(context, args.slice(2), { shards: shardsFor(context) }),
});

const rewrite = localCommand({
  ...facts,
  name: "config|rewrite",
  onGateway: "local",
  summary: "Writes the current options to this node's configuration file.",
  since: "2.8.0",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  readsReplicated: () => true,
  run({ reply, server }) {
    const error = server.rewriteConfig();
    if (error === null) reply.ok();
    else reply.error(error);
  },
});

const resetStat = localCommand({
  ...facts,
  name: "config|resetstat",
  summary: "Sets this node's counters in INFO back to zero.",
  since: "2.0.0",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run({ reply, server }) {
    server.resetStatistics();
    reply.ok();
  },
});

const help = helpSubcommand({ container: "config", group: "server" });

export const configCommands: readonly Command[] = [
  containerCommand({
    name: "config",
    summary: "Reads and changes options while the node runs.",
    since: "2.0.0",
    group: "server",
    isSecret: isSecretOptionValue,
    subcommands: [get, help, resetStat, rewrite, set],
  }),
];
