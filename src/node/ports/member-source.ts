// How a port reaches the node's member, which exists only while the node belongs to a cluster.

import type { ClusterMember } from "../member/cluster-member.ts";

/** `Part` names what the port uses of the member. */
export interface MemberSource<Part extends keyof ClusterMember> {
  readonly member: Pick<ClusterMember, Part> | null;
  /** As `NodeLife.wakeMember`. */
  wakeMember(): Pick<ClusterMember, Part>;
}
