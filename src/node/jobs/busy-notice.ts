// The heartbeat thread says that a leader is busy only while its main thread does not return. Forwarded commands also wait for work that is
// done in slices, and for followers that are busy with an entry. This job says so, so that those commands do not time out.

import type { Clock } from "../../base/clock.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { Part } from "./parts.ts";

export function busyNotice(member: ClusterMember, clock: Clock): Part {
  const { raft, replica } = member;
  let throttledCount = 0;
  let nextMs = 0;
  const tick = (): void => {
    const nowMs = clock.monotonicMs();
    if (raft.role !== "leader" || nowMs < nextMs) return;
    const { reads, syncs } = replica;
    const hasBacklog =
      syncs.applyThrottled > throttledCount || reads.isBehind || reads.queries.slices.count > 0;
    throttledCount = syncs.applyThrottled;
    if (!hasBacklog && !needsBusyVoter(member)) return;
    nextMs = nowMs + raft.heartbeatIntervalMs;
    member.proxyTarget.sayBusy();
  };
  return { tick };
}

/** The voters that have a link and are not busy are no majority. */
function needsBusyVoter({ id, raft, transport }: ClusterMember): boolean {
  const voters = raft.membership.members.filter(({ voting }) => voting);
  const busyCount = voters.filter((voter) => transport.busy.reportOf(voter.id) !== null).length;
  if (busyCount === 0) return false;
  const linked = voters.filter((voter) => voter.id === id || transport.levelOf(voter.id) !== undefined);
  return 2 * (linked.length - busyCount) <= voters.length;
}
