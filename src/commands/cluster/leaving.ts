// How nodes leave their cluster or change shards: CLUSTER FORGET, REPLICATE and RESET. redis-cli sends FORGET to all other nodes before it
// resets a node, and reassigns the replicas of a removed master to other masters.

import { errorFor, errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressParts, type RemoteShard } from "../../shard-state/remote-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { isAlone, mayLeave, noShardedCluster } from "../../shard-state/sharded-cluster.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { outcomeLater } from "../outcome-later.ts";
import { shardedClusterCommand } from "../../shard-entries/sharded-cluster-entries.ts";
import { memberNamed, steeringFacts } from "./members.ts";
import { nameIn, nodeName, shardIdOf } from "../../shard-state/views/node-view.ts";

type Done = (error: string | null) => void;

const shardIdLength = 32;

/** A node of another shard, by the name that clients know. */
interface RemoteNode {
  readonly shardId: string;
  /** Null when the shard has left. */
  readonly shard: RemoteShard | null;
  /** The node's id in that shard; undefined when the shard has no such node any more. */
  readonly nodeId: number | undefined;
}

/** Null if the name is not that of a node of another shard. */
function remoteNodeNamed({ keyspace }: ClusterPort, name: string): RemoteNode | null {
  const shard = keyspace?.shard ?? null;
  const wanted = name.toLowerCase();
  const shardId = [...(shard?.remoteShards.keys() ?? []), ...(shard?.departed ?? [])].find(
    (id) => id.toLowerCase() === wanted.slice(0, shardIdLength),
  );
  if (shardId === undefined) return null;
  const found = shard?.remoteShards.get(shardId) ?? null;
  const node = found?.nodes.find(({ id }) => nameIn(shardId, id).toLowerCase() === wanted);
  return { shardId, shard: found, nodeId: node?.id };
}

const forget = localCommand({
  ...steeringFacts,
  name: "cluster|forget",
  summary:
    "Permanently removes another node from the cluster; removing the master of a shard without slots removes the shard.",
  syntax: "node-id",
  run(context, args) {
    const { reply, client, cluster } = context;
    const name = args[2] as string;
    // redis-cli sends FORGET to every node in turn, and the first one has already removed the node for all.
    if (isGone(context, name)) return reply.ok();
    const remote = remoteNodeNamed(cluster, name);
    if (remote !== null) return forgetRemoteNode(cluster, remote, outcomeLater(client));
    // This node learns of remote nodes from its shard's log, where another node that gets the same FORGET records the change.
    if (isCatchingUp(cluster) && !isMember(cluster, name)) return reply.ok();
    const named = memberNamed(context, name);
    if (named === null) return;
    const { member, master } = named;
    if (member.myself) return reply.error(errors.forgetMyself);
    if (member === master) return reply.error(errors.forgetMaster);
    const done = outcomeLater(client);
    if (cluster.leading) cluster.membership.administration.removeNode(member.id, done);
    else cluster.calls.askLeader(["RAFT.NODE", "REMOVE", String(member.id)], done);
  },
});

function isGone({ cluster }: LocalContext, name: string): boolean {
  const wanted = name.toLowerCase();
  const past = cluster.membership.usedNodeIds().find((id) => nodeName(cluster, id).toLowerCase() === wanted);
  return past !== undefined && !cluster.slots().some(({ id }) => id === past);
}

/** This node has just joined its shard, and knows little of the cluster yet: at first not even that it is a member. */
function isCatchingUp(cluster: ClusterPort): boolean {
  return (
    cluster.isLoading ||
    !cluster.slots().some(({ myself, voting, staysLearner }) => myself && (voting || staysLearner))
  );
}

function isMember(cluster: ClusterPort, name: string): boolean {
  return cluster.slots().some(({ id }) => nodeName(cluster, id).toLowerCase() === name.toLowerCase());
}

/** Forgetting a replica removes it from its shard. Forgetting a master removes its whole shard, if that owns no slots. */
function forgetRemoteNode(cluster: ClusterPort, { shardId, shard, nodeId }: RemoteNode, done: Done): void {
  const [master] = shard?.nodes ?? [];
  if (master === undefined || nodeId === undefined) return done(null);
  const address = addressParts(master.address);
  if (nodeId !== master.id)
    return cluster.calls.askOther(address, ["RAFT.NODE", "REMOVE", String(nodeId)], (answer) => {
      if (answer === null) done(errors.timeoutNoReply);
      // An unknown id is no error: the node may have left a moment ago.
      else done(answer.kind === "error" && answer.text !== errors.nodeIdUnknown ? answer.text : null);
    });
  cluster.calls.askOther(
    address,
    ["RAFT.RELAY", shardId, shardedClusterCommand.name, "leave", shardId],
    (answer) => {
      const isRefused = answer?.kind === "error" && answer.text === shardErrors.shardNeeded;
      // The node is unreachable, or another one has its address. As in Redis it is then forgotten, unless its shard is known to own slots.
      if (isRefused) done(answer.text);
      else recordShardLeft(cluster, shardId, done);
    },
  );
}

/** The other shards learn of it by this shard's gossip. */
function recordShardLeft(cluster: ClusterPort, shardId: string, done: Done): void {
  const args = [shardedClusterCommand.name, "part", shardIdOf(cluster), shardId];
  cluster.calls.ask({ args, dbIndex: 0 }, (answer) => done(answer.kind === "error" ? answer.text : null));
}

const replicate = localCommand({
  ...steeringFacts,
  name: "cluster|replicate",
  summary: "Makes this node, which must have no slots of its own, a replica in the shard of another node.",
  syntax: "node-id",
  run(context, args) {
    const { reply, client, cluster } = context;
    const name = args[2] as string;
    if (cluster.prospect !== null) return reply.error(errorFor.unknownNode(name));
    const remote = remoteNodeNamed(cluster, name);
    if (remote !== null) {
      const { shard, nodeId } = remote;
      if (shard === null || nodeId === undefined) return reply.error(errorFor.unknownNode(name));
      return replicateIn(context, shard, outcomeLater(client));
    }
    const named = memberNamed(context, name);
    if (named === null) return;
    const { member, master } = named;
    if (member.myself) reply.error(errors.replicateMyself);
    else if (member !== master) reply.error(errors.replicateReplica);
    else reply.ok();
  },
});

/** Leaves this shard, which has other nodes or is not needed, and joins another one. */
function replicateIn(context: LocalContext, target: RemoteShard, done: Done): void {
  const { cluster } = context;
  const addresses = target.nodes.map(({ address }) => addressParts(address));
  const go = (error: string | null): void => {
    if (error !== null) return done(error);
    cluster.membership.leave((failure) =>
      failure === null ? cluster.life.join(addresses, 0, done) : done(failure),
    );
  };
  if (cluster.slots().length > 1) return go(null);
  const shard = cluster.keyspace?.shard ?? null;
  if (shard === null || !mayLeave(shard)) return done(shardErrors.replicaNotEmpty);
  leaveOthers(cluster, shard, go);
}

/** Removes this shard, whose last node is leaving, from the sharded cluster. One remote shard is notified, and gossips it to the rest. */
function leaveOthers(cluster: ClusterPort, shard: Shard, done: Done): void {
  const { id, remoteShards } = shard;
  cluster.calls.ask({ args: [shardedClusterCommand.name, "leave", id], dbIndex: 0 }, (answer) => {
    if (answer.kind === "error") return done(answer.text);
    tell([...remoteShards]);
  });
  function tell([first, ...rest]: readonly (readonly [string, RemoteShard])[]): void {
    const [other = "", remoteShard] = first ?? [];
    const [node] = remoteShard?.nodes ?? [];
    if (node === undefined) return done(null);
    const call = ["RAFT.RELAY", other, shardedClusterCommand.name, "part", other, id];
    cluster.calls.askOther(addressParts(node.address), call, (answer) => {
      if (answer === null || answer.kind === "error") tell(rest);
      else done(null);
    });
  }
}

const reset = localCommand({
  ...steeringFacts,
  name: "cluster|reset",
  summary:
    "Removes this node from its cluster and resets it; a shard's last node must have no slots and no keys.",
  flags: ["admin", "noscript", "stale"],
  syntax: "hard_soft=[HARD | SOFT]",
  run({ reply, client, cluster }, args) {
    const word = args[2]?.toLowerCase() ?? "soft";
    if (args.length > 3 || (word !== "soft" && word !== "hard")) return reply.error(errors.syntax);
    // redis-cli sends RESET to the node that it has just removed with FORGET.
    if (cluster.life.reset()) return reply.ok();
    const { keyspace } = cluster;
    const error = cluster.stateError() ?? (cluster.isLoading || keyspace === null ? errors.loading : null);
    if (error !== null || keyspace === null) return reply.error(error ?? errors.noCluster);
    const answer = outcomeLater(client);
    const done: Done = (failure) => {
      if (failure === null) cluster.life.reset();
      answer(failure);
    };
    if (cluster.slots().length > 1) return cluster.membership.leave(done);
    if (keyspace.databases.some(({ size }) => size > 0)) return done(shardErrors.resetWithKeys);
    const { shard } = keyspace;
    const isByItself = shard === null || isAlone(shard) || shard.shardedClusterId === noShardedCluster;
    if (isByItself) return cluster.membership.leave(done);
    if (!mayLeave(shard)) return done(shardErrors.shardNeeded);
    leaveOthers(cluster, shard, (failure) =>
      failure === null ? cluster.membership.leave(done) : done(failure),
    );
  },
});

export const leavingCommands: readonly LocalCommand[] = [forget, replicate, reset];
