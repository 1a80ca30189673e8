// Completes a gateway to what the server and the router expect of a node. It is no member and never leads, and its command table
// (commands.ts) keeps away the commands that need more.

import { assert } from "../base/assert.ts";
import type { ClusterPort } from "../engine/ports/cluster-port.ts";
import type { ShardsPort } from "../engine/ports/shards-port.ts";
import { keyspaceStatusOf, raftStatusOf } from "../node/status-of.ts";
import type { AgreementStatus, RaftStatus, StatusSource } from "../node/status.ts";
import { noNode } from "../raft/types.ts";
import { errors } from "../resp/errors.ts";
import type { RoutedNode } from "../server/routed-node.ts";
import type { Gateway } from "./gateway.ts";

type Completed = ClusterPort & RoutedNode & StatusSource;

function onlyOnNodes(): never {
  assert(false, "a gateway not to be asked what only a node knows");
}

/** Commands on a gateway only ask whether there is one. */
const shardsPort: ShardsPort = {
  ask: onlyOnNodes,
  askAll: onlyOnNodes,
  poll: onlyOnNodes,
  closeConnections: onlyOnNodes,
  levelOf: onlyOnNodes,
};

const agreement: AgreementStatus = {
  problems: [],
  stalledMs: 0,
  missingIndex: 0,
  clockSkewMs: 0,
  timeAheadMs: 0,
  takenAddress: null,
  lostWrites: null,
  foreignCall: null,
};

const withoutMembership = {
  nodeId: noNode,
  currentTerm: 0,
  leading: false,
  isWitness: false,
  stateForWitness: null,
  lastLeaderId: noNode,
  isLoading: false,
  isAwaitingCall: false,
  hasCaughtUp: true,
  sharesSettings: true,
  problems: [],
  prospect: null,
  halts: null,
  shardGossip: null,
  stateError: () => null,
  slots: () => [],
  afterEviction: () => false,
  answerStale: () => false,
  awaitsOwners: () => false,
  holdRefusal: () => errors.clusterDown,
  pauseExpiry: () => undefined,
  keyspaceStatus: () => keyspaceStatusOf(null, 0),
  resetKeyspaceCounters: () => undefined,
  takeLongestSyncMs: () => 0,
  answerAtOnce: onlyOnNodes,
  bootstrapWithoutSlots: onlyOnNodes,
  holds: onlyOnNodes,
  leaderError: onlyOnNodes,
  limitRefusal: onlyOnNodes,
  peerError: onlyOnNodes,
  refusal: onlyOnNodes,
  shardRefusal: onlyOnNodes,
  submitRead: onlyOnNodes,
  submitWrite: onlyOnNodes,
  witnessRefusal: onlyOnNodes,
  writeRefusal: onlyOnNodes,
} satisfies Partial<Completed>;

/** Adds the rest to `gateway` itself, so that the router's calls take no detour. */
export function asNode(gateway: Gateway): Completed {
  const leaders = { changes: [], count: 0 };
  const raftStatus = (): RaftStatus =>
    raftStatusOf({ agreement, state: "up", clusterId: gateway.clusterId, leaders }, null, 0);
  const absent = { get: onlyOnNodes };
  return Object.defineProperties(Object.assign(gateway, withoutMembership, { raftStatus }), {
    ...{ calls: absent, diagnostics: absent, life: absent, membership: absent, snapshots: absent },
    shards: { get: () => (gateway.crossShard === null ? null : shardsPort) },
  }) as typeof gateway &
    typeof withoutMembership &
    Pick<Completed, "calls" | "diagnostics" | "life" | "membership" | "raftStatus" | "shards" | "snapshots">;
}
