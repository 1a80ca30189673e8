// What the router needs of the process that it runs in.

import type { AdmittingLeader } from "../engine/requests/leader-admission.ts";
import type { Forwarder } from "../forwarding/forwarder.ts";
import type { ClusterNode } from "../node/cluster-node.ts";

/** A node or a gateway. */
export type RoutedNode = Forwarder & Pick<ClusterNode, "crossShard" | "leaders">;

/** How a node serves, redirects or refuses a command itself. A gateway does none of that. */
export type LocalNode = AdmittingLeader &
  Pick<
    ClusterNode,
    | "answerAtOnce"
    | "answerStale"
    | "awaitsOwners"
    | "bootstrapWithoutSlots"
    | "holdRefusal"
    | "isAwaitingCall"
    | "isWitness"
    | "leading"
    | "limitRefusal"
    | "pauseExpiry"
    | "prospect"
    | "refusal"
    | "shardRefusal"
    | "witnessRefusal"
  >;
