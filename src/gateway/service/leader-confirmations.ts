// A node's part in the confirmations that a gateway gets itself (gateway/read-confirmer.ts).

import { assert } from "../../base/assert.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import { noNode } from "../../raft/types.ts";
import type { Voters } from "../protocol.ts";

/** The voters that a gateway is to ask about this leader. Undefined if its reads need no round, or some voter may not know the question. */
export function votersFor({ id, raft, replica, rules }: ClusterMember): Voters | undefined {
  const ids = raft.membership.members.flatMap((member) => (member.voting ? member.id : []));
  const needsRounds = replica.reads.proof() === "majority" && ids.length > 1;
  return rules.confirmsOnGateways && needsRounds && ids.includes(id)
    ? { index: raft.membershipIndex, ids }
    : undefined;
}

/** Answers `leads term leader-id`. A follower says yes if it would acknowledge that leader's heartbeat, and the leader after a round of them. */
export function answerLeads(
  { id, raft, readIndexService, reports }: ClusterMember,
  words: readonly string[],
  done: (isLeading: boolean) => void,
): void {
  const [term = 0, leaderId = noNode] = words.map((word) => parseSafeInteger(word) ?? 0);
  if (raft.currentTerm !== term || raft.leaderId !== leaderId || leaderId === noNode) done(false);
  else if (leaderId === id)
    readIndexService.confirm((isLeading) => {
      assert(!isLeading || raft.currentTerm === term, "a leader to confirm only the term that was asked for");
      done(isLeading);
    });
  else done(!reports.history.contradicts(leaderId));
}
