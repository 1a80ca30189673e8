// Listening to channels: SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE and their opposites. They work on every node in every state of
// the cluster, also while it has no leader. They answer with one
// message a name, which the client gets whatever CLIENT REPLY says.

import { keySlot } from "../../base/key-slot.ts";
import type { ClientPort, SubscriptionKind } from "../../engine/ports/client-port.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { standaloneErrors } from "../../resp/standalone-errors.ts";
import { type Command, localCommand } from "../../engine/command.ts";
import { type KeyDeclaration, keyRange } from "../../engine/key-specs.ts";
import type { LocalContext } from "../../engine/context.ts";
import { refusalOfSlot } from "../../engine/slots/ownership.ts";

/** Shard channels count as keys, so that clients of a Redis cluster find the node that has them. */
const shardChannels: KeyDeclaration = { ...keyRange(1, -1), flags: "not_key" };

const facts = {
  group: "pubsub",
  flags: ["pubsub", "noscript", "loading", "stale"],
  changesSubscriptions: true,
} as const;

const subscribe = localCommand({
  ...facts,
  name: "subscribe",
  summary: "Has the messages of channels sent to this connection.",
  since: "2.0.0",
  complexity: "O(1) per channel named",
  needsConnection: "for-messages",
  // The channels of Sentinel's events, which every node publishes itself, begin with a sign.
  needsData: ([, ...channels]) => !channels.every((name) => /^[+-]/.test(name)),
  syntax: "channel...",
  channels: "all",
  run(context, args) {
    listen(context, args, "channel");
  },
});

const psubscribe = localCommand({
  ...facts,
  name: "psubscribe",
  summary: "Has the messages of all channels whose names match patterns sent to this connection.",
  since: "2.0.0",
  complexity: "O(1) per pattern named; every later PUBLISH is matched against it",
  needsConnection: "for-messages",
  needsData: true,
  syntax: "pattern...",
  channels: "patterns",
  run(context, args) {
    listen(context, args, "pattern");
  },
});

const ssubscribe = localCommand({
  ...facts,
  name: "ssubscribe",
  summary: "Has the messages of shard channels sent to this connection.",
  since: "7.0.0",
  complexity: "O(1) per shard channel named",
  needsConnection: "for-messages",
  needsData: true,
  keys: [shardChannels],
  syntax: "shardchannel...",
  channels: "all",
  run(context, args) {
    // Its answers could not be told from those of a transaction. That SUBSCRIBE may do it is older than this rule.
    if (context.client.isInExec) return context.reply.error(errors.shardSubscribeInTransaction);
    const refusal = refusalOf(context, args.slice(1));
    if (refusal !== null) return context.reply.error(refusal);
    listen(context, args, "shard");
  },
});

const unsubscribe = localCommand({
  ...facts,
  name: "unsubscribe",
  summary: "Ends the subscription to channels, or to all of them.",
  since: "2.0.0",
  complexity: "O(1) per channel named, or per subscription if none is named",
  needsConnection: "for-state",
  syntax: "[channel...]",
  run(context, args) {
    stopListening(context, args, "channel");
  },
});

const punsubscribe = localCommand({
  ...facts,
  name: "punsubscribe",
  summary: "Ends the subscription to patterns, or to all of them.",
  since: "2.0.0",
  complexity: "O(1) per pattern named, or per subscription if none is named",
  needsConnection: "for-state",
  syntax: "[pattern...]",
  run(context, args) {
    stopListening(context, args, "pattern");
  },
});

const sunsubscribe = localCommand({
  ...facts,
  name: "sunsubscribe",
  summary: "Ends the subscription to shard channels, or to all of them.",
  since: "7.0.0",
  complexity: "O(1) per shard channel named, or per subscription if none is named",
  needsConnection: "for-state",
  keys: [shardChannels],
  syntax: "[shardchannel...]",
  run(context, args) {
    stopListening(context, args, "shard");
  },
});

export const subscribingCommands: readonly Command[] = [
  psubscribe,
  punsubscribe,
  ssubscribe,
  subscribe,
  sunsubscribe,
  unsubscribe,
];

/** Why this shard does not have these channels; null when it does. */
function refusalOf({ client, cluster, config }: LocalContext, names: readonly string[]): string | null {
  const { keyspace } = cluster;
  // A gateway receives the messages of all shards.
  if (keyspace === null || keyspace.shard === null || config.get("role") === "gateway") return null;
  const [slot, ...others] = new Set(names.map(keySlot));
  if (others.length > 0) return shardErrors.crossSlot;
  const refusal = slot === undefined ? null : refusalOfSlot(keyspace, slot, client.link);
  const isHidden = refusal?.startsWith("MOVED ") === true && client.followerMode === "standalone";
  return isHidden ? standaloneErrors.otherShardChannel : refusal;
}

function listen({ client }: LocalContext, args: readonly string[], kind: SubscriptionKind): void {
  for (let at = 1; at < args.length; at++) {
    const name = args[at] as string;
    client.inbox.subscriber.add(kind, name);
    confirm(client, `${prefixes[kind]}subscribe`, name, kind);
  }
  client.inbox.confirmWhenReported(kind, args.slice(1));
}

function stopListening({ client }: LocalContext, args: readonly string[], kind: SubscriptionKind): void {
  const names = args.length > 1 ? args.slice(1) : client.inbox.subscriber.names(kind);
  for (const name of names) {
    client.inbox.subscriber.remove(kind, name);
    confirm(client, `${prefixes[kind]}unsubscribe`, name, kind);
  }
  client.inbox.confirmWhenReported(kind, []);
  // Who has nothing to end gets an answer all the same.
  if (names.length === 0) confirm(client, `${prefixes[kind]}unsubscribe`, null, kind);
}

const prefixes: Readonly<Record<SubscriptionKind, string>> = { channel: "", pattern: "p", shard: "s" };

function confirm(client: ClientPort, event: string, name: string | null, kind: SubscriptionKind): void {
  const { messages, subscriber } = client.inbox;
  messages.push(3);
  messages.bulk(event);
  if (name === null) messages.nil();
  else messages.bulk(name);
  // Shard channels are counted by themselves.
  const isShard = kind === "shard";
  messages.integer(
    isShard ? subscriber.count("shard") : subscriber.count("channel") + subscriber.count("pattern"),
  );
}
