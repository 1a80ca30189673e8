// What an operator of Redis Cluster does to a whole cluster, as far as it has a meaning here: a replica takes over (CLUSTER FAILOVER).
// How nodes leave and change their shard is in leaving.ts.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import { outcomeLater } from "../outcome-later.ts";
import { steeringFacts } from "./members.ts";
import { refuse } from "./refused.ts";

const failover = localCommand({
  ...steeringFacts,
  name: "cluster|failover",
  summary: "Makes this node the leader; with FORCE, even if the current leader is unreachable.",
  syntax: "options=[FORCE | TAKEOVER]",
  isAllowedForNodes: true,
  run(context, args) {
    const { reply, client, cluster } = context;
    if (args.length > 3) return reply.error(errorFor.subcommandSyntax("cluster", args[1] as string));
    const option = args[2]?.toLowerCase();
    if (option !== undefined && option !== "force" && option !== "takeover")
      return reply.error(errors.syntax);
    const error = cluster.stateError();
    if (error !== null) return reply.error(error);
    if (cluster.leading) return reply.error(errors.failoverOfMaster);
    const members = cluster.slots();
    if (members.some(({ myself, staysLearner }) => myself && staysLearner))
      return reply.error(errorFor.electionFailed("this node is a non-voting replica"));
    if (!members.some(({ myself, voting }) => myself && voting))
      return reply.error(errorFor.electionFailed("this node is a learner (non-voting)"));
    if (option === "takeover")
      return refuse(context, "failover takeover", "a leader must be elected by a majority");
    if (option === "force") {
      const failure = cluster.membership.administration.timeoutNow();
      return failure === null ? reply.ok() : reply.error(failure);
    }
    if (!members.some(({ leader }) => leader)) return reply.error(errors.failoverWithoutMaster);
    cluster.calls.askLeader(["RAFT.TRANSFER_LEADER", String(cluster.nodeId)], outcomeLater(client));
  },
});

const saveConfig = localCommand({
  ...steeringFacts,
  name: "cluster|saveconfig",
  summary: "Confirms that the cluster's configuration is on disk: it always is, as part of the log.",
  run(context) {
    const error = context.cluster.stateError();
    if (error === null) context.reply.ok();
    else context.reply.error(error);
  },
});

const setConfigEpoch = localCommand({
  ...steeringFacts,
  name: "cluster|set-config-epoch",
  summary: "Has no effect, since each slot has its own epoch; accepted on a node that knows no other nodes.",
  syntax: "config-epoch:int",
  run({ reply, cluster }, args) {
    const epoch = parseSafeInteger(args[2] ?? "");
    const others = cluster.keyspace?.shard?.remoteShards.size ?? 0;
    if (epoch === null) reply.error(errors.notAnInteger);
    else if (epoch < 0) reply.error(shardErrors.epochInvalid(epoch));
    else if (cluster.slots().length + others > 1) reply.error(shardErrors.epochTooLate);
    else reply.ok();
  },
});

export const clusterAdministrationCommands: readonly LocalCommand[] = [failover, saveConfig, setConfigEpoch];
