// A cluster with `bootstrap-expect N` begins with one voter, and gains the others one at a time. It serves no client until a majority of its
// voters is also a majority of N. The membership records N, so this holds under every leader and across restarts.

import type { Membership } from "../../raft/types.ts";
import type { Identity } from "../../storage/notes/identity.ts";

/** N while the cluster has too few voters to serve; otherwise 0. O(1) once the bootstrap is over, except on the bootstrap node. */
export function awaitedVoterCount(membership: Membership, identity: Identity): number {
  const expected = membership.expectedVoters ?? expectedByBootstrapNode(membership, identity);
  if (expected === 0) return 0;
  const voterCount = membership.members.filter(({ voting }) => voting).length;
  return majorityOf(voterCount) < majorityOf(expected) ? expected : 0;
}

/** Below feature level 18 only the bootstrap node knows N. It takes a removal or a demotion for the end of the bootstrap. */
function expectedByBootstrapNode({ members, usedIds }: Membership, { expectedVoters = 0 }: Identity): number {
  if (expectedVoters === 0 || usedIds.length > members.length) return 0;
  return members.some(({ staysLearner }) => staysLearner) ? 0 : expectedVoters;
}

function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}
