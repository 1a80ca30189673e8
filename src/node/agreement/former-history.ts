// Whether a member has all that a former node had committed, so that the former node's files cannot be the last copy of anything.
//
// Raft says that it has, but disks are restored from older copies, and a removed node never compares its log with a leader's. So the test is
// that of history-check.ts for a node that returns: the member has committed the same entry at the former node's commit index. Unlike
// there, an entry whose term is not known any more proves nothing.

import type { KeptReason } from "../../base/kept-reasons.ts";
import type { FormerHistory } from "../../storage/set-aside-files.ts";
import type { ClusterMember } from "../member/cluster-member.ts";

/** `covered`, or the reason to keep the files. */
export type HistoryVerdict = "covered" | KeptReason;

type Judge = Pick<ClusterMember, "isLoading" | "raft" | "replica" | "reports" | "tiering" | "witness">;

/** `clusterId` is the member's. O(ids that the cluster has used). */
export function judgeHistory(member: Judge, clusterId: string, former: FormerHistory): HistoryVerdict {
  const { index, term, crc, nodeId, terms } = former;
  const { history } = member.reports;
  const { members, usedIds } = member.raft.committedMembership;
  if (former.clusterId !== clusterId) return "other-cluster";
  if (member.witness !== null || member.isLoading) return "unchecked";
  // RAFT.CLUSTER INIT can give a new cluster the id of an old one.
  if (!usedIds.includes(nodeId)) return "other-cluster";
  if (members.some(({ id }) => id === nodeId)) return "unchecked";
  if (index > 0 && !history.hasCommitted(index, term, crc)) return "lost-writes";
  if (!history.agreesWith(terms, Math.min(index, terms.at(-1)?.[1] ?? 0))) return "lost-writes";
  if (index > 0 && !history.knowsTermAt(index)) return "unknown";
  if (member.replica.log.durableIndex < index) return "unchecked";
  const { keyspace } = member.replica.stateMachine;
  return keyspace.hasLostKeys || member.tiering.corruption.keys.length > 0 ? "corrupt-values" : "covered";
}
