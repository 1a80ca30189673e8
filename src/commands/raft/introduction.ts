// RAFT.INTRODUCE: two clusters exchange their state before they merge into one sharded cluster.

import type { ReplyValue } from "../../resp/reply-parser.ts";
import { formatNodes, parseNodes, type ShardGossip, type ShardNode } from "../../shard-state/remote-shard.ts";
import {
  bootstrapShardOf,
  isAlone,
  isBootstrapShard,
  noShardedCluster,
} from "../../shard-state/sharded-cluster.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { raftFacts } from "./facts.ts";
import { nodeRefusal } from "./known-nodes.ts";
import { mayJoin, gossipArgs, gossipOf, shardCommand } from "../../shard-entries/shard-entries.ts";
import { shardedClusterCommand } from "../../shard-entries/sharded-cluster-entries.ts";

/** The state that a cluster reports to another one. */
export interface Introduction {
  /** The id of its sharded cluster; "" if it belongs to none. */
  readonly shardedClusterId: string;
  /** It has no keys and would give up its slots, if it owns any. */
  readonly isFree: boolean;
  /** As `Shard.isNewcomer`. */
  readonly isNewcomer: boolean;
  readonly gossip: ShardGossip;
  /** No other shard depends on it: it would become part of another sharded cluster with its slots. Builds of level 7 do not send it. */
  readonly isAlone: boolean;
  /** The nodes of the bootstrap shard of its sharded cluster; none while it is about to enter one. */
  readonly bootstrapNodes: readonly ShardNode[];
}

/** The subcommands that one cluster may send to another, each with the command that the receiver logs for it. */
const entryOf: Readonly<Record<string, string>> = {
  found: shardCommand.name,
  join: shardCommand.name,
  pledge: shardedClusterCommand.name,
  grant: shardedClusterCommand.name,
  enter: shardedClusterCommand.name,
  withdraw: shardedClusterCommand.name,
};

/**
 * The entry that shard `shardId` logs for a call. Null if the call needs no entry, or is meant for another shard that was at the
 * same address: RAFT.UNION entries name their shard.
 */
export function introductionEntry(
  shardId: string,
  [word = "", ...rest]: readonly string[],
): readonly string[] | null {
  const name = Object.hasOwn(entryOf, word) ? entryOf[word] : undefined;
  if (name === shardedClusterCommand.name) return rest[0] === shardId ? [name, word, ...rest] : null;
  return name === undefined ? null : [name, word, shardId, ...rest];
}

/**
 * `RAFT.INTRODUCE` replies with an introduction, and `RAFT.INTRODUCE word argument …` runs a step of a merge. `RAFT.INTRODUCE begin` makes a
 * node without a cluster bootstrap one that has no slots.
 */
const introduce = localCommand({
  ...raftFacts,
  name: "raft.introduce",
  summary: "Internal: describes this cluster to another cluster, or joins the two as shards.",
  internal: true,
  syntax: "[word] [argument...]",
  isAllowedForNodes: true,
  forward({ client, cluster, config }, [, ...call]) {
    const shard = cluster.keyspace?.shard ?? null;
    // A request for slots names the bootstrap shard by the id of the sharded cluster, even after that shard was replaced.
    const isForSuccessor =
      call[0] === "grant" && shard !== null && shard.shardedClusterId === call[1] && isBootstrapShard(shard);
    const args = introductionEntry(
      shard?.id ?? cluster.clusterId,
      isForSuccessor ? call.with(1, shard.id) : call,
    );
    if (args === null || cluster.clusterId === "" || nodeRefusal(client, config) !== null) return null;
    return { args, answer: (context, encoded) => context.client.pass(encoded) };
  },
  run({ reply, client, cluster, config }, args) {
    const insecure = nodeRefusal(client, config);
    if (insecure !== null) return reply.error(insecure);
    const isToJoin = config.get("join").length > 0 || config.get("bootstrap-expect") > 0;
    if (args[1] === "begin" && cluster.clusterId === "" && !isToJoin) {
      const initialized = cluster.life.initShard([]);
      return "error" in initialized ? reply.error(initialized.error) : reply.ok();
    }
    const own = introductionOf(cluster);
    if (own === null) return reply.error(cluster.stateError() ?? errors.noCluster);
    if (own.shardedClusterId === noShardedCluster) return reply.error(shardErrors.hasLeft);
    if (args.length > 1) return reply.error(shardErrors.otherShard);
    const texts = [
      own.shardedClusterId,
      own.isFree ? "1" : "0",
      ...gossipArgs(own.gossip),
      own.isAlone ? "1" : "0",
      formatNodes(own.bootstrapNodes),
      own.isNewcomer ? "1" : "0",
    ];
    reply.array(texts.length);
    for (const text of texts) reply.bulk(text);
  },
});

/** What this node knows of its cluster; null when it belongs to none, or has yet to get its data. */
export function introductionOf({ keyspace, isLoading, shardGossip }: ClusterPort): Introduction | null {
  if (keyspace === null || isLoading || shardGossip === null) return null;
  const { shard } = keyspace;
  const shardedClusterId = shard?.shardedClusterId ?? "";
  const bootstrapShardId = shard === null ? "" : bootstrapShardOf(shard);
  // Once the bootstrap shard has left, no slot is unassigned, so any shard can answer.
  const isUpToThis =
    bootstrapShardId === "" ||
    bootstrapShardId === shard?.id ||
    shard?.departed.has(bootstrapShardId) === true;
  const bootstrapShard = isUpToThis ? shardGossip : shard?.remoteShards.get(bootstrapShardId);
  return {
    shardedClusterId,
    isFree: mayJoin(keyspace, ""),
    isNewcomer: shard?.isNewcomer === true,
    gossip: shardGossip,
    isAlone: shard === null || isAlone(shard),
    bootstrapNodes: bootstrapShard?.nodes ?? [],
  };
}

/** Decodes another cluster's reply; null if it is not an introduction. */
export function introductionIn(answer: ReplyValue | null): Introduction | null {
  if (answer?.kind !== "array") return null;
  const [shardedClusterId = "", isFree, ...rest] = answer.items.map((item) =>
    item.kind === "bulk" ? item.text : "",
  );
  const gossip = gossipOf(rest);
  if (gossip === null) return null;
  const [, , , , alone, bootstrapNodes = "", newcomer] = rest;
  return {
    shardedClusterId,
    isFree: isFree === "1",
    isNewcomer: newcomer === "1",
    gossip,
    isAlone: alone === undefined ? shardedClusterId === "" : alone === "1",
    bootstrapNodes: alone === undefined ? gossip.nodes : (parseNodes(bootstrapNodes) ?? []),
  };
}

export const introductionCommands: readonly LocalCommand[] = [introduce];
