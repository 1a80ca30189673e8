// RAFT.WITNESS: how a witness gets the users, settings and slots from its leader (node/witness/witness.ts).

import { type LocalCommand, localCommand } from "../../engine/command.ts";
import { errors } from "../../resp/errors.ts";
import { raftFacts } from "./facts.ts";
import { nodeRefusal } from "./known-nodes.ts";

/** Answers the applied index, the digest of the state, and the state itself unless the witness has named that digest. */
const witness = localCommand({
  ...raftFacts,
  name: "raft.witness",
  since: "0.17.0",
  summary: "Internal: returns the users, settings and slots to a witness.",
  complexity: "O(N) with N users, settings and slots",
  internal: true,
  isAllowedForNodes: true,
  syntax: "cluster-id digest",
  run({ client, cluster, config, reply }, [, clusterId, known]) {
    const insecure = nodeRefusal(client, config);
    if (insecure !== null) return reply.error(insecure);
    if (clusterId !== cluster.clusterId) return reply.error(errors.otherClusterId);
    const state = cluster.stateForWitness;
    if (state === null) return reply.error(errors.notLeader);
    const digest = new Bun.CryptoHasher("sha256").update(state.text, "latin1").digest("hex");
    reply.array(3);
    reply.integer(state.index);
    reply.bulk(digest);
    reply.bulk(digest === known ? "" : state.text);
  },
});

export const witnessCommands: readonly LocalCommand[] = [witness];
