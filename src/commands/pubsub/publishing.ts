// Sending messages: PUBLISH and SPUBLISH. They change no key and yet go through the log: so every node hands on every
// message, in one order for all channels, and none is lost that was acknowledged. The reply counts the receivers on all nodes
// of all shards; below feature level 15, those of the shard, and below 10, those on the leader.

import { type Command, dataCommand } from "../../engine/command.ts";
import { keyRange } from "../../engine/key-specs.ts";
import type { DataContext } from "../../engine/context.ts";
import { publishesMessage } from "../costs/values.ts";

const facts = {
  group: "pubsub",
  flags: ["pubsub", "loading", "stale", "fast"],
  effects: "from-handler",
  work: publishesMessage,
  isForAnyNode: true,
  mayReplicate: true,
  channels: "first",
} as const;

export const publishCommand = dataCommand({
  ...facts,
  name: "publish",
  summary: "Sends a message to all who listen to a channel, on every node.",
  since: "2.0.0",
  complexity: "O(P+R) on each node, with P subscribed patterns and R receivers on that node",
  syntax: "channel message",
  run(context, args) {
    send(context, args, false);
  },
});

const spublish = dataCommand({
  ...facts,
  name: "spublish",
  summary: "Sends a message to all who listen to a shard channel, on every node.",
  since: "7.0.0",
  complexity: "O(R) on each node of the shard, with R receivers on that node",
  keys: [{ ...keyRange(1, 0), flags: "not_key" }],
  syntax: "shardchannel message",
  run(context, args) {
    send(context, args, true);
  },
});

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
