// PUBSUB: subscriptions and their counts. A plain client gets the counts of all nodes. A cluster client asks each node and adds
// up, so it gets that node's counts, as in Redis Cluster.

import { matchesGlob } from "../../base/glob.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { SubscriptionsPort } from "../../engine/ports/server-port.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Reply } from "../../resp/reply.ts";
import {
  type Command,
  containerCommand,
  localCommand,
  type ScriptCallContext,
  unlessSpanning,
} from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { askSubscribers, shardsFor } from "../server/other-shards.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { helpSubcommand } from "../help.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { answerWithinBudget } from "../../engine/limits/command-budget.ts";

const facts = {
  group: "pubsub",
  flags: ["pubsub", "loading", "stale"],
  coversOneShard: unlessSpanning,
  readsReplicated: seesAllNodes,
} as const;

const channels = localCommand({
  ...facts,
  name: "pubsub|channels",
  needsData: true,
  summary: "Lists the channels that someone is subscribed to.",
  since: "2.8.0",
  complexity: "O(N) with N channels in use, each matched against the pattern",
  syntax: "[pattern]",
  run(context, args) {
    listNames(context, args, "channel");
  },
});

const numsub = localCommand({
  ...facts,
  name: "pubsub|numsub",
  needsData: true,
  summary: "Counts the subscribers of channels; those of patterns do not count.",
  since: "2.8.0",
  complexity: "O(1) per channel named",
  syntax: "[channel...]",
  runInScript: fromCounts((reply, counts, args) => countListeners(reply, counts, args, "channel")),
  run(context, args) {
    answerSeen(context, "channel", args.slice(2), (reply, seen) =>
      countListeners(reply, seen, args, "channel"),
    );
  },
});

const numpat = localCommand({
  ...facts,
  name: "pubsub|numpat",
  needsData: true,
  summary: "Counts the patterns that someone is subscribed to, each once.",
  since: "2.8.0",
  runInScript: fromCounts((reply, counts) => reply.integer(counts.count("pattern"))),
  run(context) {
    answerSeen(context, "pattern", [], (reply, seen) => reply.integer(seen.count("pattern")));
  },
});

const shardchannels = localCommand({
  ...facts,
  name: "pubsub|shardchannels",
  needsData: true,
  summary: "Lists the shard channels that someone is subscribed to.",
  since: "7.0.0",
  complexity: "O(N) with N shard channels in use, each matched against the pattern",
  syntax: "[pattern]",
  run(context, args) {
    listNames(context, args, "shard");
  },
});

const shardnumsub = localCommand({
  ...facts,
  name: "pubsub|shardnumsub",
  needsData: true,
  summary: "Counts the subscribers of shard channels.",
  since: "7.0.0",
  complexity: "O(1) per shard channel named",
  syntax: "[shardchannel...]",
  runInScript: fromCounts((reply, counts, args) => countListeners(reply, counts, args, "shard")),
  run(context, args) {
    answerSeen(context, "shard", args.slice(2), (reply, seen) => countListeners(reply, seen, args, "shard"));
  },
});

const help = helpSubcommand({ container: "pubsub", group: "pubsub" });

export const subscriptionInspectionCommands: readonly Command[] = [
  containerCommand({
    name: "pubsub",
    summary: "Tells who is subscribed to what.",
    since: "2.8.0",
    group: "pubsub",
    subcommands: [channels, help, numpat, numsub, shardchannels, shardnumsub],
  }),
];

/** A `runInScript` that answers from the replicated counts of subscribers, and refuses the call at a feature level that has none. */
function fromCounts(
  write: (reply: Reply, counts: Keyspace["subscribers"], args: readonly string[]) => void,
): (context: ScriptCallContext, args: readonly string[]) => void {
  return ({ keyspace, reply }, args) => {
    if (keyspace.rules.countsSubscribers) write(reply, keyspace.subscribers, args);
    else reply.error(errors.scriptCommandRefused);
  };
}

/** Whether the client is told of the subscribers of all nodes. */
function seesAllNodes({ client, cluster, config }: LocalContext): boolean {
  const isPlain =
    !config.get("cluster-enabled") || (client.followerMode !== "redirect" && !client.followsRedirects);
  return isPlain && rulesAt(cluster.keyspace?.level ?? 0).countsSubscribers;
}

/**
 * Has `write` answer from the subscriptions that the client is told of. It needs those to `names`, or all if there are none. This
 * node's own are counted directly, because their report may still be on its way.
 */
function answerSeen(
  context: LocalContext,
  kind: SubscriptionKind,
  names: readonly string[],
  write: (reply: Reply, seen: SubscriptionsPort) => void,
): void {
  const { client, cluster, config, reply, server } = context;
  const shards = shardsFor(context);
  if (shards === null && !seesAllNodes(context)) return write(reply, server.subscriptions);
  const ofThisShard = [server.subscriptions, cluster.keyspace!.subscribers.without(cluster.nodeId)];
  if (shards === null) return write(reply, sumOf(ofThisShard));
  const later = client.answerLater();
  askSubscribers(shards, { kind, names, timeoutMs: config.get("leader-wait-timeout") }, (others) =>
    later.answer((out) =>
      others === null ? out.error(crossShardErrors.shardSilent) : write(out, sumOf([...ofThisShard, others])),
    ),
  );
}

function sumOf(parts: readonly SubscriptionsPort[]): SubscriptionsPort {
  const names = (kind: SubscriptionKind): Set<string> =>
    new Set(parts.flatMap((part) => [...part.names(kind)]));
  return {
    names,
    count: (kind) => names(kind).size,
    listenerCount: (kind, name) => parts.reduce((sum, part) => sum + part.listenerCount(kind, name), 0),
  };
}

function listNames(context: LocalContext, args: readonly string[], kind: SubscriptionKind): void {
  const { reply } = context;
  if (args.length > 3) return reply.error(errorFor.subcommandSyntax(args[0] as string, args[1] as string));
  const wanted = args[2];
  answerSeen(context, kind, [], (out, seen) =>
    answerWithinBudget(out, (budget) => {
      const names = [...seen.names(kind)];
      const listed =
        wanted === undefined ? names : names.filter((name) => matchesGlob(wanted, name, false, budget));
      out.array(listed.length);
      for (const name of listed) out.bulk(name);
    }),
  );
}

function countListeners(
  reply: Reply,
  subscriptions: SubscriptionsPort,
  args: readonly string[],
  kind: SubscriptionKind,
): void {
  reply.array((args.length - 2) * 2);
  for (let at = 2; at < args.length; at++) {
    const name = args[at] as string;
    reply.bulk(name);
    reply.integer(subscriptions.listenerCount(kind, name));
  }
}
