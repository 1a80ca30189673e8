// Tells a gateway what became of the writes that it had sent on a lost link.
//
// A write of an earlier term that is not in the log will never be there (forwarding/kept-replies.ts). But a link can also be lost while
// its leader stays. The leader then closes the gateway's other links, so that no more can arrive, and commits an entry. A write that it has
// not applied by then was not executed either.

import { assert } from "../../base/assert.ts";
import { unblockCommand } from "../../commands/waiting/unblock.ts";
import { defaultUserName } from "../../engine/permissions/user.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import { leaderlessMark, outcomeMarks, type SentWrite } from "../../forwarding/kept-replies.ts";
import type { Term } from "../../raft/types.ts";
import type { ProvenUsers } from "./proven-users.ts";

/** A write that does nothing. */
const barrier = [unblockCommand.name, "0", "drop"];

export interface OutcomesAsker {
  readonly node: Pick<ClusterNode, "calls">;
  readonly member: ClusterMember;
  readonly gatewayId: number;
  readonly users: Pick<ProvenUsers, "hasRecentUser" | "user">;
  readonly closeOtherLinks: () => void;
}

/** `words` are four numbers for each write. `done` gets the texts that `LostWrites` expects. */
export function askOutcomes(
  asker: OutcomesAsker,
  words: readonly string[],
  done: (texts: readonly string[]) => void,
): void {
  const { closeOtherLinks, member, node } = asker;
  const writes: Required<SentWrite>[] = [];
  for (let at = 0; at + 3 < words.length; at += 4) {
    const [requestId = 0, term = 0, index = 0, waiterId = 0] = words.slice(at, at + 4).map(Number);
    writes.push({ requestId, term, index, waiterId });
  }
  const term = member.raft.currentTerm;
  const mayFence = member.disposition === "serve" && asker.users.hasRecentUser;
  if (!mayFence || !writes.some((write) => write.term === term))
    return done(outcomeTextsOf(asker, writes, 0));
  closeOtherLinks();
  node.calls.write(barrier, (error) => {
    const isFenced = error === null && member.raft.currentTerm === term;
    if (!member.isStopped) done(outcomeTextsOf(asker, writes, isFenced ? term + 1 : 0));
  });
}

/** No write of a term before `openTerm` can still be applied. */
function outcomeTextsOf(
  { gatewayId, member, users }: OutcomesAsker,
  writes: readonly Required<SentWrite>[],
  openTerm: Term,
): readonly string[] {
  const { appliedIndex, appliedTerm } = member.replica.stateMachine;
  assert(
    openTerm <= appliedTerm + 1,
    "an entry of a term to be applied before its writes count as not executed",
  );
  const { kept } = member.blocked;
  const outcomes = kept.outcomesOf(gatewayId, writes, Math.max(appliedTerm, openTerm)).map((outcome, at) => {
    const waiter = kept.restoredWaiter(writes[at]!.waiterId);
    const isOwn = waiter !== undefined && users.user(waiter.user || defaultUserName) !== null;
    return isOwn && outcome === outcomeMarks.unknown ? waiter.outcome : outcome;
  });
  const head = [String(member.raft.currentTerm), String(appliedIndex)];
  return [...head, ...outcomes, ...(member.hasCurrentLeader ? [] : [leaderlessMark])];
}
