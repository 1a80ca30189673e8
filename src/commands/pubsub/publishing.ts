// Sending messages: PUBLISH and SPUBLISH. They change no key and yet go through the log: so every node hands on every
// message, in one order for all channels, and none is lost that was acknowledged. The reply counts the receivers on all nodes
// of all shards; below feature level 15, those of the shard, and below 10, those on the leader.

import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { publishesMessage } from "../costs/values.ts";

const message: ArgumentSpec = { name: "message", type: "string" };

export const publishCommand: DataCommand = {
  name: "publish",
  scope: "data",
  isLogged: true,
  effects: "from-handler",
  isForAnyNode: true,
  summary: "Sends a message to all who listen to a channel, on every node.",
  since: "2.0.0",
  group: "pubsub",
  complexity: "O(P+R) on each node, with P subscribed patterns and R receivers on that node",
  arity: 3,
  flags: ["pubsub", "loading", "stale", "fast"],
  work: publishesMessage,
  keySpecs: [],
  arguments: [{ name: "channel", type: "string" }, message],
  mayReplicate: true,
  channels: "first",
  reachesAllShards: true,
  run(context, args) {
    send(context, args, false);
  },
};

const spublish = {
  name: "spublish",
  scope: "data",
  isLogged: true,
  effects: "from-handler",
  isForAnyNode: true,
  summary: "Sends a message to all who listen to a shard channel, on every node.",
  since: "7.0.0",
  group: "pubsub",
  complexity: "O(R) on each node of the shard, with R receivers on that node",
  arity: 3,
  flags: ["pubsub", "loading", "stale", "fast"],
  work: publishesMessage,
  keySpecs: [
    {
      flags: ["not_key"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, step: 1, limit: 0 },
    },
  ],
  arguments: [{ name: "shardchannel", type: "string" }, message],
  mayReplicate: true,
  channels: "first",
  run(context, args) {
    send(context, args, true);
  },
} as const satisfies DataCommand;

function send(
  context: DataContext,
  [, channel = "", text = ""]: readonly string[],
  isSharded: boolean,
): void {
  const { keyspace, reply } = context;
  // First, as patterns that take too long refuse the message.
  const count =
    keyspace.subscribers.receiverCount(channel, isSharded, context.budget) +
    (isSharded ? 0 : keyspace.remoteSubscribers.receiverCount(keyspace.shard, channel, context.budget));
  if (context.effects.isOn && context.isLogged)
    context.effects.add(context.dbIndex, [isSharded ? "SPUBLISH" : "PUBLISH", channel, text]);
  const countHere = context.publish(channel, text, isSharded);
  reply.integer(keyspace.rules.countsSubscribers ? count : countHere);
}

export const publishingCommands: readonly Command[] = [publishCommand, spublish];
