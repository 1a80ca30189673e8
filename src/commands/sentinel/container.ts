// SENTINEL: every node answers the queries that clients send to a Sentinel before they connect. An application that is configured for
// Sentinels finds the leader if it is given nodes instead. server/messaging/sentinel-events.ts announces a change of leader.
//
// In a Sentinel these are admin commands. Here any user may run them, like CLUSTER SLOTS: the caller is the application's
// user, and learns nothing that a MOVED redirect would not show.

import { errorFor, errors } from "../../resp/errors.ts";
import {
  type Command,
  type CommandFacts,
  containerCommand,
  type Declaration,
  type LocalCommand,
  localCommand,
} from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { helpSubcommand } from "../help.ts";
import { outcomeLater } from "../outcome-later.ts";
import { majorityOf, writeMaster, writeReplica, writeSentinel } from "./instances.ts";
import { isDown, isNameOfMaster, masterName, type WatchedMaster, watchedMaster } from "./watched-master.ts";
import { type ClusterNodeView, nodeName } from "../../shard-state/views/node-view.ts";

const facts = {
  group: "sentinel",
  since: "2.8.4",
  flags: ["loading", "stale"],
} as const;

/** A subcommand about the master that its argument names; an error when there is none of that name. */
function aboutMaster(
  own: Pick<CommandFacts, "name" | "summary"> & Partial<Declaration<LocalCommand>>,
  run: (context: LocalContext, watched: WatchedMaster, name: string) => void,
): LocalCommand {
  return localCommand({
    ...facts,
    syntax: "master-name",
    ...own,
    name: `sentinel|${own.name}`,
    run(context, args) {
      const name = args[2] as string;
      const watched = masterNamed(context, name);
      if (watched === null) context.reply.error(errors.noSuchMaster);
      else run(context, watched, name);
    },
  });
}

function masterNamed({ client, cluster, config, server }: LocalContext, name: string): WatchedMaster | null {
  if (!isNameOfMaster(config, name)) return null;
  server.masterAskedFor(name);
  return watchedMaster(cluster, client.link);
}

const address = localCommand({
  ...facts,
  name: "sentinel|get-master-addr-by-name",
  summary: "Returns host and port of the leader, or of the last one known while there is none.",
  syntax: "master-name",
  run(context, args) {
    const { reply } = context;
    const watched = masterNamed(context, args[2] as string);
    if (watched === null) return reply.nilArray();
    reply.array(2);
    reply.bulk(watched.master.host);
    reply.bulk(String(watched.master.port));
  },
});

const masters = localCommand({
  ...facts,
  name: "sentinel|masters",
  summary: "Returns the leader, as the only master.",
  run(context) {
    const watched = watchedMaster(context.cluster, context.client.link);
    context.reply.array(watched === null ? 0 : 1);
    if (watched !== null) writeMaster(context, masterName(context.config), watched);
  },
});

const master = aboutMaster(
  { name: "master", summary: "Returns the state of the leader." },
  (context, watched, name) => writeMaster(context, name, watched),
);

const listsReplicas = {
  summary: "Returns the nodes that follow the leader.",
  complexity: "O(N) with N nodes",
};
const replicas = aboutMaster({ ...listsReplicas, name: "replicas", since: "5.0.0" }, writeReplicas);
const slaves = aboutMaster(
  {
    ...listsReplicas,
    name: "slaves",
    since: "2.8.0",
    deprecated: { since: "5.0.0", replacedBy: "`SENTINEL REPLICAS`" },
  },
  writeReplicas,
);

function writeReplicas(context: LocalContext, watched: WatchedMaster): void {
  context.reply.array(watched.replicas.length);
  for (const replica of watched.replicas) writeReplica(context, replica, watched);
}

const sentinels = aboutMaster(
  {
    name: "sentinels",
    summary: "Returns the other nodes, which also act as Sentinels.",
    complexity: "O(N) with N nodes",
  },
  (context, watched) => {
    context.reply.array(watched.sentinels.length);
    for (const node of watched.sentinels) writeSentinel(context, node);
  },
);

const checkQuorum = aboutMaster(
  { name: "ckquorum", summary: "Tells whether this node reaches a majority, which can elect a leader." },
  ({ reply }, { master: first, replicas: others }) => {
    const nodes: readonly ClusterNodeView[] = [first, ...others];
    const usable = nodes.filter((node) => node.voting && !isDown(node)).length;
    if (usable < majorityOf(nodes)) reply.error(errorFor.noSentinelQuorum(usable));
    else reply.simple(`OK ${usable} usable Sentinels. Quorum and failover authorization can be reached`);
  },
);

const failover = aboutMaster(
  {
    name: "failover",
    summary: "Hands leadership to another node, and replies when that node is the leader.",
    flags: ["admin", "loading", "stale"],
  },
  ({ cluster, client, reply }, watched) => {
    if (watched.replicas.length === 0) return reply.error(errors.failoverWithoutTarget);
    const done = outcomeLater(client);
    if (cluster.leading) cluster.membership.administration.transferLeadership(0, done);
    else cluster.calls.askLeader(["RAFT.TRANSFER_LEADER"], done);
  },
);

const myId = localCommand({
  ...facts,
  name: "sentinel|myid",
  summary: "Returns the id of this node, as CLUSTER MYID does.",
  since: "6.2.0",
  run({ cluster, reply }) {
    if (cluster.clusterId === "") reply.error(cluster.stateError() ?? errors.noCluster);
    else reply.bulk(nodeName(cluster, cluster.nodeId));
  },
});

const help = helpSubcommand({ container: "sentinel", group: "sentinel", since: "6.2.0" });

export const sentinelCommands: readonly Command[] = [
  containerCommand({
    name: "sentinel",
    summary: "Answers Sentinel clients, with the leader as the master.",
    since: "2.8.4",
    group: "sentinel",
    subcommands: [address, checkQuorum, failover, help, master, masters, myId, replicas, sentinels, slaves],
  }),
];
