// RAFT.RELAY: another shard asks this one to log an entry. Any node of the shard accepts the request, and the leader appends the entry.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { listenersCommand } from "../../shard-entries/subscriber-entries.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { isPledged } from "../../shard-state/sharded-cluster.ts";
import { type Forwarded, type LocalCommand, localCommand } from "../../engine/command.ts";
import { isWitnessSetting } from "../../shard-state/witnesses.ts";
import { raftFacts } from "./facts.ts";
import { nodeRefusal } from "./known-nodes.ts";
import { defineCommand, hasNewDefinitions } from "../../shard-entries/definition-entries.ts";
import { isTargetWord, migrationEntryCommand } from "../../shard-entries/migration-entries.ts";
import { requeueCommand } from "../waiting/requeue.ts";
import { gossipOf, shardCommand } from "../../shard-entries/shard-entries.ts";
import { messagesCommand, spreadCommand } from "../../shard-entries/spreading.ts";
import { shardedClusterCommand } from "../../shard-entries/sharded-cluster-entries.ts";
import { isKnownLoss, takeoverCommand } from "../../shard-entries/takeover-entries.ts";
import { isOverruled } from "../../shard-state/takeover.ts";
import { isAnnouncement } from "../../shard-state/client-address.ts";
import { isLevelSetting } from "../../shard-state/remote-levels.ts";
import { settingsCommand, sharedOption } from "../server/settings.ts";

/** `RAFT.RELAY shard [database] command argument …` */
const relay = localCommand({
  ...raftFacts,
  name: "raft.relay",
  summary: "Internal: records a message from another shard.",
  internal: true,
  syntax: "shard-id [database:int] command argument...",
  isAllowedForNodes: true,
  // A witness names its leader in this refusal, in every follower-mode, and gossip goes there next.
  needsData: true,
  forward({ client, cluster, config }, [, id, ...words]) {
    const { call, dbIndex } = callIn(words);
    const { keyspace } = cluster;
    const shard = keyspace?.shard ?? null;
    if (keyspace === null || shard === null || shard.id !== id) return null;
    if (nodeRefusal(client, config) !== null || !isForOthers(call)) return null;
    // Changes that this shard already has are not logged again.
    if (call[0] === shardedClusterCommand.name && call[1] === "part" && shard.departed.has(call[3] ?? ""))
      return null;
    if (call[0] === defineCommand.name && !hasNewDefinitions(keyspace, call)) return null;
    if (call[0] === settingsCommand.name && isSet(keyspace.settings, call.slice(2))) return null;
    if (call[0] === takeoverCommand.name && (call[1] === "check" || isKnownLoss(shard, call))) return null;
    if (call[0] !== shardCommand.name) return { args: call, dbIndex, answer: passOn };
    const gossip = gossipOf(call.slice(2));
    if (gossip === null || !isOfShardedCluster(shard, call)) return null;
    if (!shard.isNew(gossip) && !(keyspace.rules.takesOverShards && isOverruled(shard, gossip))) return null;
    return { args: call.slice(0, shardedClusterIdAt), answer: passOn };
  },
  run({ reply, cluster, client, config }, [, id, ...words]) {
    const { call } = callIn(words);
    const shard = cluster.keyspace?.shard ?? null;
    const insecure = nodeRefusal(client, config);
    if (insecure !== null) reply.error(insecure);
    else if (shard?.id !== id) reply.error(shardErrors.otherShard);
    else if (call[0] === shardCommand.name && !isOfShardedCluster(shard, call))
      reply.error(shardErrors.otherShardedCluster);
    else if (call[0] === takeoverCommand.name && call[1] === "check" && shard !== null)
      reply.integer(shard.shardedClusterId === call[2] && shard.lost.has(call[3] ?? "") ? 1 : 0);
    else if (isForOthers(call)) reply.ok();
    else reply.error(errors.syntax);
  },
});

function callIn(words: readonly string[]): {
  readonly call: readonly string[];
  readonly dbIndex: number;
} {
  const dbIndex = parseSafeInteger(words[0] ?? "") ?? -1;
  return dbIndex >= 0 && dbIndex < databaseCount
    ? { call: words.slice(1), dbIndex }
    : { call: words, dbIndex: 0 };
}

/** Whether another shard may relay this command. */
function isForOthers([name, word = "", ...rest]: readonly string[]): boolean {
  if (name === settingsCommand.name && word === "INHERIT")
    return rest.every((text, at) => at % 2 === 1 || sharedOption(text) !== undefined);
  if (name === settingsCommand.name)
    return (
      word === "SET" &&
      rest.every(
        (text, at) => at % 2 === 1 || isAnnouncement(text) || isLevelSetting(text) || isWitnessSetting(text),
      )
    );
  // A node that is asked to migrate another shard's slot relays `begin` or `cancel` to that shard.
  if (name === migrationEntryCommand.name) return word === "begin" || word === "cancel" || isTargetWord(word);
  if (name === takeoverCommand.name || name === messagesCommand.name || name === listenersCommand.name)
    return true;
  // Published messages, and from versions up to 0.19 the elements that were popped for a client which has gone.
  if (name === spreadCommand.name || name === requeueCommand.name) return true;
  if (name === shardedClusterCommand.name) return word === "part" || word === "leave";
  return (name === shardCommand.name || name === defineCommand.name) && word === "hear";
}

/** Whether `settings` have all these names and texts. */
function isSet(settings: ReadonlyMap<string, string>, pairs: readonly string[]): boolean {
  return pairs.every((name, at) => at % 2 === 1 || settings.get(name) === pairs[at + 1]);
}

/** The position of the sender's sharded cluster id in a gossip entry. It is the last argument, and builds of level 7 do not send it. */
const shardedClusterIdAt = 6;

/** Whether the gossip comes from the sharded cluster to which this shard belongs for certain. */
function isOfShardedCluster(shard: Shard | null, call: readonly string[]): boolean {
  return (
    shard !== null &&
    !isPledged(shard) &&
    (call[shardedClusterIdAt] ?? shard.shardedClusterId) === shard.shardedClusterId
  );
}

const passOn: Forwarded["answer"] = (context, encoded) => context.client.pass(encoded);

export const relayCommands: readonly LocalCommand[] = [relay];
