// What the server of a gateway sees of the cluster. The server stays when the gateway starts over.

import type { CommonClusterPort } from "../engine/ports/cluster-port.ts";
import type { Gateway } from "./gateway.ts";

/** `current` returns the gateway that serves now. */
export function clusterPortOf(current: () => Gateway): CommonClusterPort {
  return {
    leading: false,
    hasNewestState: false,
    isWitness: false,
    isBehind: false,
    isLoading: false,
    get clusterId() {
      return current().clusterId;
    },
    get keyspace() {
      return current().keyspace;
    },
    get hasShards() {
      return current().crossShard !== null;
    },
    // Clients of a gateway are shown no nodes, and their commands wait for a leader.
    slots: () => [],
    stateError: () => null,
    // The leader waits for evictions before it answers `catchUp`.
    afterEviction: () => false,
    afterOwnParts: (done) => current().afterOwnParts(done),
    afterPrepared: (done) => current().afterPrepared(done),
    afterRelay: (shardId, index, done) => current().afterRelay(shardId, index, done),
    catchUp: (done) => current().catchUp(done),
    nowMs: () => current().nowMs(),
    pushUsers: (names, done) => current().pushUsers(names, done),
    waitForCopies: (...args) => current().waitForCopies(...args),
  };
}
