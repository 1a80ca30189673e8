// Who is master and who is replica, in the words of Redis' replication: ROLE, REPLICAOF, FAILOVER. The cluster's leader is the
// master; it changes by elections, and on request by a transfer of leadership.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { CommonClusterPort } from "../../engine/ports/cluster-port.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, type Declaration, localCommand, type LocalCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { memberOffset } from "../../engine/ports/redis-replicas.ts";
import { type ClusterNodeView, dataNodes } from "../../shard-state/views/node-view.ts";

const facts = { group: "server" } as const;

const role = localCommand({
  ...facts,
  name: "role",
  onGateway: "local",
  summary: "Returns this node's replication role, with its followers or its leader.",
  since: "2.8.12",
  flags: ["noscript", "loading", "stale", "fast"],
  categories: ["admin", "dangerous"],
  run({ client, reply, cluster, server }: LocalContext<CommonClusterPort>) {
    const isStandalone = client.followerMode === "standalone";
    const nodes = cluster.slots(client.link);
    const ownIndex = nodes.find(({ myself }) => myself)?.matchIndex ?? 0;
    const streamOffset = cluster.keyspace?.replicationStream?.offset;
    const offset = streamOffset ?? ownIndex;
    if ((cluster.leading || isStandalone) && !cluster.isWitness) {
      const followers = isStandalone
        ? []
        : nodes.filter(({ myself, connected, isWitness }) => connected && !myself && !isWitness);
      const replicas = [
        ...followers.map(({ host, port, matchIndex }) => [
          host,
          port,
          memberOffset(matchIndex, ownIndex, streamOffset),
        ]),
        ...server.redisReplicas
          .filter(({ state }) => state === "online")
          .map(({ host, port, acknowledgedOffset }) => [host, port, acknowledgedOffset]),
      ];
      reply.array(3);
      reply.bulk("master");
      reply.integer(offset);
      reply.array(replicas.length);
      for (const fields of replicas) {
        reply.array(3);
        for (const field of fields) reply.bulk(String(field));
      }
      return;
    }
    const master = masterOf(nodes);
    reply.array(5);
    reply.bulk("slave");
    reply.bulk(master?.host ?? "");
    reply.integer(master?.port ?? 0);
    reply.bulk(master?.connected === true ? "connected" : "connect");
    reply.integer(offset);
  },
});

/** The node that this one follows, or has followed last; undefined when it knows none. */
function masterOf(nodes: readonly ClusterNodeView[]): ClusterNodeView | undefined {
  return nodes.find(({ leader, myself }) => leader && !myself);
}

const replicaOfFacts: Declaration<LocalCommand> = {
  ...facts,
  name: "replicaof",
  summary:
    "Replies OK if the node already has the requested role, otherwise an error; use the RAFT commands instead.",
  since: "5.0.0",
  flags: ["admin", "noscript", "stale", "no_async_loading"],
  syntax: "args=<host-port=<host port:int> | no-one=<NO ONE>>",
  run({ client, reply, cluster }, args) {
    const [, host = "", port = ""] = args;
    if (/^no$/i.test(host) && /^one$/i.test(port)) {
      if (cluster.leading || client.followerMode === "standalone") return reply.ok();
      return reply.error(cluster.stateError() ?? errors.promotionRefused);
    }
    const master = cluster.leading ? undefined : masterOf(cluster.slots(client.link));
    if (master !== undefined && master.host === host && String(master.port) === port) {
      return reply.simple("OK Already connected to specified master");
    }
    reply.error(errors.replicationRefused);
  },
};

const replicaOf = localCommand(replicaOfFacts);

const slaveOf = localCommand({
  ...replicaOfFacts,
  name: "slaveof",
  since: "1.0.0",
  deprecated: { since: "5.0.0", replacedBy: "`REPLICAOF`" },
});

const failover = localCommand({
  ...facts,
  name: "failover",
  summary: "Hands leadership to another node, and replies when that node is the leader.",
  since: "6.2.0",
  flags: ["admin", "noscript", "stale"],
  syntax: "[TO target=<host port:int [FORCE]>] [ABORT] [TIMEOUT milliseconds:int]",
  run(context, args) {
    const { cluster, client, reply } = context;
    const options = failoverOptions(args);
    if (typeof options === "string") return reply.error(options);
    const targetId = failoverTarget(context, options);
    if (typeof targetId === "string") return reply.error(targetId);
    const later = client.answerLater();
    cluster.membership.administration.transferLeadership(targetId, (error) =>
      later.answer((out) => (error === null ? out.ok() : out.error(error))),
    );
  },
});

interface FailoverOptions {
  /** Null for any other node. */
  readonly target: { readonly host: string; readonly port: number } | null;
}

/**
 * FORCE and TIMEOUT are understood and change nothing: a transfer ends within an election timeout, and only a node that has
 * all that was acknowledged can lead.
 */
function failoverOptions(args: readonly string[]): FailoverOptions | string {
  let target: FailoverOptions["target"] = null;
  let hasTimeout = false;
  let isForced = false;
  for (let at = 1; at < args.length; at++) {
    const word = (args[at] as string).toLowerCase();
    if (word === "abort" && args.length === 2) return errors.failoverNotAborted;
    if (word === "timeout" && at + 1 < args.length && !hasTimeout) {
      const milliseconds = parseSafeInteger(args[++at] as string);
      if (milliseconds === null) return errors.notAnInteger;
      if (milliseconds <= 0) return errors.failoverTimeoutNotPositive;
      hasTimeout = true;
    } else if (word === "to" && at + 2 < args.length && target === null) {
      const port = parseSafeInteger(args[at + 2] as string);
      if (port === null) return errors.notAnInteger;
      target = { host: args[at + 1] as string, port };
      at += 2;
    } else if (word === "force" && !isForced) isForced = true;
    else return errors.syntax;
  }
  return isForced && (target === null || !hasTimeout) ? errors.failoverForceAlone : { target };
}

/** The id of the node that shall lead, 0 for any; or an error. */
function failoverTarget({ client, cluster }: LocalContext, { target }: FailoverOptions): number | string {
  const stateError = cluster.stateError();
  if (stateError !== null) return stateError;
  if (!cluster.leading) return errors.failoverOfReplica;
  const others = dataNodes(cluster.slots(client.link)).filter(({ myself }) => !myself);
  if (!others.some(({ connected }) => connected)) return errors.failoverWithoutReplicas;
  if (target === null) return 0;
  const chosen = others.find(({ host, port }) => host === target.host && port === target.port);
  if (chosen === undefined) return errors.failoverTargetUnknown;
  return chosen.connected ? chosen.id : errors.failoverTargetOffline;
}

export const roleCommands: readonly Command[] = [role, replicaOf, slaveOf, failover];
