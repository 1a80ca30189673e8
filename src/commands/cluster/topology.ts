// The cluster in the two forms from which clients learn where to send what: CLUSTER SLOTS and CLUSTER SHARDS. Neither is
// ever empty: a client that is shown no node drops all its connections or gives up.

import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { clusterFacts, shardsOf } from "./members.ts";
import { type ClusterNodeView, nameIn } from "../../shard-state/views/node-view.ts";
import { writePairs } from "../pairs.ts";

const slots = localCommand({
  ...clusterFacts,
  name: "cluster|slots",
  summary: "Lists the ranges of slots, each with the nodes that have it.",
  deprecated: { since: "7.0.0", replacedBy: "`CLUSTER SHARDS`" },
  history: [
    ["4.0.0", "Shows the IDs of nodes."],
    ["7.0.0", "Shows a map of other addresses for each node."],
  ],
  complexity: "O(R*M) with R slot ranges and M nodes per shard",
  tips: ["nondeterministic_output"],
  marksClusterClient: true,
  run(context) {
    const { reply } = context;
    const shards = shardsOf(context);
    if (shards.length === 0) return;
    const owners = shards.filter(({ slots }) => slots.length > 0);
    reply.array(owners.reduce((sum, shard) => sum + shard.slots.length, 0));
    for (const { id, nodes, slots } of owners) {
      // Some clients serve nobody before they have reached every node that they are shown.
      const members = nodes.filter(({ myself, connected }, at) => at === 0 || myself || connected);
      for (const { first, last } of slots) {
        reply.array(2 + members.length);
        reply.integer(first);
        reply.integer(last);
        for (const member of members) writeSlotNode(context, nameIn(id, member.id), member);
      }
    }
  },
});

function writeSlotNode(context: LocalContext, name: string, member: ClusterNodeView): void {
  const { reply } = context;
  const hidesHosts = hostsAreHidden(context);
  reply.array(4);
  writeEndpoint(context, member);
  reply.integer(member.port);
  reply.bulk(name);
  // What else is known of its address.
  reply.map(hidesHosts ? 1 : 0);
  if (!hidesHosts) return;
  reply.bulk("ip");
  reply.bulk(member.host);
}

const shards = localCommand({
  ...clusterFacts,
  name: "cluster|shards",
  summary: "Lists the shards, each with its slots and nodes.",
  since: "7.0.0",
  complexity: "O(N+R) with N nodes and R slot ranges in all shards",
  flags: ["loading", "stale"],
  tips: ["nondeterministic_output"],
  marksClusterClient: true,
  run(context) {
    const { reply } = context;
    const all = shardsOf(context);
    if (all.length === 0) return;
    reply.array(all.length);
    for (const { id, nodes, slots: ranges } of all) {
      reply.map(2);
      reply.bulk("slots");
      reply.array(2 * ranges.length);
      for (const { first, last } of ranges) {
        reply.integer(first);
        reply.integer(last);
      }
      reply.bulk("nodes");
      reply.array(nodes.length);
      for (const [at, node] of nodes.entries()) writeShardNode(context, nameIn(id, node.id), node, at === 0);
    }
  },
});

function writeShardNode(
  context: LocalContext,
  name: string,
  member: ClusterNodeView,
  isMaster: boolean,
): void {
  const { reply, cluster } = context;
  const ports = { port: member.port, "tls-port": member.tlsPort };
  // A node that has one port only shows it as what it is.
  const shown = Object.entries(ports).filter(([name, port]) =>
    name === "port" ? port !== member.tlsPort : port !== 0,
  );
  reply.map(6 + shown.length);
  reply.bulk("id");
  reply.bulk(name);
  for (const [kind, port] of shown) {
    reply.bulk(kind);
    reply.integer(port);
  }
  reply.bulk("ip");
  reply.bulk(member.host);
  reply.bulk("endpoint");
  writeEndpoint(context, member);
  writePairs(reply, {
    role: isMaster ? "master" : "replica",
    "replication-offset": member.matchIndex,
    health: healthOf(cluster, member),
  });
}

/** The host that clients are to use; nil for the one that they know already. */
function writeEndpoint(context: LocalContext, member: ClusterNodeView): void {
  if (hostsAreHidden(context)) context.reply.nil();
  else context.reply.bulk(member.host);
}

function hostsAreHidden({ config }: LocalContext): boolean {
  return config.get("cluster-preferred-endpoint-type") === "unknown-endpoint";
}

function healthOf(cluster: ClusterPort, member: ClusterNodeView): "online" | "loading" | "fail" {
  if (!member.myself) return member.connected ? "online" : "fail";
  return cluster.stateError() === null ? "online" : "loading";
}

export const topologyCommands: readonly LocalCommand[] = [shards, slots];
