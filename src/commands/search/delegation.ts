// RAFT.QUERY: a leader has a follower answer a query on an index that the leader has not completed (node/search/follower-queries.ts).
//
//   request   RAFT.QUERY cluster-id protocol user [database] command argument …
//   reply     the encoded reply as a bulk string, or null if this node cannot answer

import { localCommand } from "../../engine/command.ts";
import type { DelegatedQuery } from "../../engine/ports/calls-port.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { errors } from "../../resp/errors.ts";
import { raftFacts } from "../raft/facts.ts";
import { nodeRefusal } from "../raft/known-nodes.ts";

export const delegatedQueryCommand = localCommand({
  ...raftFacts,
  name: "raft.query",
  databases: "all",
  needsData: true,
  since: "0.15.0",
  summary: "Internal: answers a query in the place of the leader.",
  complexity: "As the command in it.",
  internal: true,
  isAllowedForNodes: true,
  flags: [...raftFacts.flags, "no_multi"],
  arity: -7,
  syntax: "cluster-id protocol:int user argument...",
  run({ client, cluster, config, reply }, [, clusterId, protocol, user = "", ...rest]) {
    const insecure = nodeRefusal(client, config);
    if (insecure !== null) return reply.error(insecure);
    if (clusterId !== cluster.clusterId) return reply.nil();
    const dbIndex = /^\d+$/.test(rest[0]!) ? Number(rest.shift()) : 0;
    if (dbIndex >= databaseCount) return reply.error(errors.databaseOutOfRange);
    const later = client.answerLater();
    cluster.calls.answerQuery({ args: rest, dbIndex, user, protocol: protocol === "3" ? 3 : 2 }, (encoded) =>
      later.answer((out) => (encoded === null ? out.nil() : out.bulk(encoded))),
    );
  },
});

/** The request for a follower. */
export function queryArgs(
  clusterId: string,
  { args, dbIndex, protocol, user }: DelegatedQuery,
): readonly string[] {
  return [
    delegatedQueryCommand.name,
    clusterId,
    String(protocol),
    user,
    ...(dbIndex === 0 ? [] : [String(dbIndex)]),
    ...args,
  ];
}
