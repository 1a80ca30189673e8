// The nodes of the cluster one by one: CLUSTER NODES and what looks at some of them or at the links between them.

import { errorFor, errors } from "../../resp/errors.ts";
import { type CommandFacts, type LocalCommand, localCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { clusterFacts, memberNamed, membersOf, shardsOf } from "./members.ts";
import type { ShardView } from "../../shard-state/views/shard-views.ts";
import { type ClusterNodeView, nameIn, nodeName } from "../../shard-state/views/node-view.ts";
import { writeMap } from "../pairs.ts";

const nodes = localCommand({
  ...clusterFacts,
  name: "cluster|nodes",
  summary: "Describes each node on one line, with its address, role and slots.",
  complexity: "O(N+R) with N nodes and R slot ranges in all shards",
  tips: ["nondeterministic_output"],
  marksClusterClient: true,
  run(context) {
    const shards = freshShard(context) ?? shardsOf(context);
    if (shards.length === 0) return;
    let text = "";
    for (const shard of shards)
      for (const node of shard.nodes) text += `${describeNode(context.cluster, shard, node)}\n`;
    // Some clients fail on a list without the node that has answered. A master without slots gets no commands with keys.
    const own = context.cluster
      .slots(context.client.link)
      .find(({ isWitness, myself }) => isWitness && myself);
    if (own !== undefined)
      text += `${describeNode(context.cluster, { id: shards[0]!.id, nodes: [own], slots: [] }, own)}\n`;
    context.reply.verbatim("txt", text);
  },
});

/** What a node without cluster would be in one of its own: whoever is to form one names its nodes before. Null for any other. */
function freshShard({ client, cluster }: LocalContext): readonly ShardView[] | null {
  const { prospect } = cluster;
  if (prospect === null) return null;
  const nodes = cluster.slots(client.link).map((node) => ({ ...node, id: prospect.nodeId }));
  return [{ id: prospect.clusterId, nodes, slots: [] }];
}

/** A node's line, without line end. Slots stand on the master's only: clients take whoever has some for a master. */
function describeNode({ currentTerm }: ClusterPort, shard: ShardView, member: ClusterNodeView): string {
  const { id, host, port, peerPort } = member;
  const [master = member] = shard.nodes;
  const isMaster = member === master;
  const isReached = member.myself || member.connected;
  const flags = [isMaster ? "master" : "slave"];
  if (member.myself) flags.unshift("myself");
  // Not reached from here, which is no verdict of the cluster.
  if (!isReached) flags.push("fail?");
  if (!member.voting) flags.push("nofailover");
  // The port for peers stands for the cluster bus. Nobody keeps times of pings here.
  const line = `${nameIn(shard.id, id)} ${host}:${port}@${peerPort} ${flags.join(",")}`;
  const link = isReached ? "connected" : "disconnected";
  const ranges = isMaster ? shard.slots : [];
  const slots = ranges
    .map(({ first, last }) => (first === last ? ` ${first}` : ` ${first}-${last}`))
    .join("");
  return `${line} ${isMaster ? "-" : nameIn(shard.id, master.id)} 0 0 ${currentTerm} ${link}${slots}`;
}

/** CLUSTER REPLICAS under one of its two names. */
function replicasCommand(facts: Pick<CommandFacts, "name" | "since" | "deprecated">): LocalCommand {
  return localCommand({
    ...clusterFacts,
    ...facts,
    summary: "Lists the nodes that replicate a master, each as in CLUSTER NODES.",
    complexity: "O(N) with N nodes in all shards",
    flags: ["admin", "stale"],
    syntax: "node-id",
    tips: ["nondeterministic_output"],
    run(context, args) {
      const { reply, cluster } = context;
      const name = args[2] as string;
      const shards = shardsOf(context);
      if (shards.length === 0) return;
      const isNamed = (shard: ShardView, id: number): boolean =>
        nameIn(shard.id, id).toLowerCase() === name.toLowerCase();
      const shard = shards.find((one) => one.nodes.some(({ id }) => isNamed(one, id)));
      if (shard === undefined) return reply.error(errorFor.unknownNode(name));
      const [master, ...others] = shard.nodes;
      if (master === undefined || !isNamed(shard, master.id)) return reply.error(errors.nodeNotMaster);
      reply.array(others.length);
      for (const replica of others) reply.bulk(describeNode(cluster, shard, replica));
    },
  });
}

const replicas = replicasCommand({ name: "cluster|replicas", since: "5.0.0" });
const slaves = replicasCommand({
  name: "cluster|slaves",
  since: "3.0.0",
  deprecated: { since: "5.0.0", replacedBy: "`CLUSTER REPLICAS`" },
});

const countFailureReports = localCommand({
  ...clusterFacts,
  name: "cluster|count-failure-reports",
  summary:
    "Returns 1 if this node cannot reach the given node, otherwise 0; nodes do not exchange failure reports.",
  flags: ["admin", "stale"],
  syntax: "node-id",
  tips: ["nondeterministic_output"],
  run(context, args) {
    const named = memberNamed(context, args[2] as string);
    if (named === null) return;
    const { myself, connected } = named.member;
    context.reply.integer(myself || connected ? 0 : 1);
  },
});

const links = localCommand({
  ...clusterFacts,
  name: "cluster|links",
  summary: "Lists this node's links to other nodes, with the size of each send buffer.",
  since: "7.0.0",
  complexity: "O(N) with N members of this node's shard",
  tips: ["nondeterministic_output"],
  run(context) {
    const { reply, cluster, server } = context;
    const linked = membersOf(context).filter(({ myself, connected }) => connected && !myself);
    if (linked.length === 0 && cluster.clusterId === "") return;
    reply.array(linked.length);
    for (const { id, connectedForMs, queuedBytes } of linked) {
      writeMap(reply, {
        direction: "to",
        node: nodeName(cluster, id),
        "create-time": Math.round(server.wallMs() - connectedForMs),
        events: queuedBytes > 0 ? "rw" : "r",
        "send-buffer-allocated": queuedBytes,
        "send-buffer-used": queuedBytes,
      });
    }
  },
});

export const nodeCommands: readonly LocalCommand[] = [countFailureReports, links, nodes, replicas, slaves];
