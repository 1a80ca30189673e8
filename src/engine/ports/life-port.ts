// How a node without a cluster bootstraps or joins one.

import type { SlotRange } from "../../sharding/state/slots.ts";

export interface LifePort {
  /** This node was removed from its cluster: it puts its files aside and ends. */
  readonly isLeaving: boolean;
  /**
   * Bootstraps a cluster that owns `slots`, or all slots if none are given. `clusterId` is undefined for a random one. Answers
   * with the cluster's id or an error text.
   */
  init(
    clusterId: string | undefined,
    slots?: readonly SlotRange[] | null,
  ): { readonly clusterId: string } | { readonly error: string };
  /** `replacedId` is the member whose place this node is to take; 0 for a place of its own. */
  join(
    addresses: readonly { host: string; port: number }[],
    replacedId: number,
    done: (error: string | null) => void,
  ): void;
  /** What this node is, for nodes that look for a cluster or want to found one (RAFT.BOOTSTRAP STATE). */
  bootstrapFields(): readonly string[];
  /**
   * Asks for this node's bootstrap vote: whether it will join the cluster that the node at `address` bootstraps, and no other.
   * `gaveWay` are the addresses of nodes that have voted for a node with a lower address than their own.
   */
  promiseFounder(address: string, gaveWay: readonly string[]): boolean;
}
