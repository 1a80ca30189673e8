// Tells a gateway what became of the writes that it had sent on a lost link.

import { defaultUserName } from "../../engine/permissions/user.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import { type FenceAsker, fenceWrites } from "../../node/member/write-fence.ts";
import { leaderlessMark, outcomeMarks, type SentWrite } from "../../forwarding/kept-replies.ts";
import type { Term } from "../../raft/types.ts";
import type { ProvenUsers } from "./proven-users.ts";

export interface OutcomesAsker extends FenceAsker {
  readonly member: ClusterMember;
  readonly gatewayId: number;
  readonly users: Pick<ProvenUsers, "hasRecentUser" | "user">;
}

/** `words` are four numbers for each write. `done` gets the texts that `LostWrites` expects. */
export function askOutcomes(
  asker: OutcomesAsker,
  words: readonly string[],
  done: (texts: readonly string[]) => void,
): void {
  const { member, users } = asker;
  const writes: Required<SentWrite>[] = [];
  for (let at = 0; at + 3 < words.length; at += 4) {
    const [requestId = 0, term = 0, index = 0, waiterId = 0] = words.slice(at, at + 4).map(Number);
    writes.push({ requestId, term, index, waiterId });
  }
  const fenced = users.hasRecentUser ? writes : [];
  fenceWrites(member, fenced, asker, (openTerm) => done(outcomeTextsOf(asker, writes, openTerm)));
}

/** No write of a term before `openTerm` can still be applied. */
function outcomeTextsOf(
  { gatewayId, member, users }: OutcomesAsker,
  writes: readonly Required<SentWrite>[],
  openTerm: Term,
): readonly string[] {
  const { appliedIndex } = member.replica.stateMachine;
  const { kept } = member.blocked;
  const outcomes = kept.outcomesOf(gatewayId, writes, openTerm).map((outcome, at) => {
    const waiter = kept.restoredWaiter(writes[at]!.waiterId);
    const isOwn = waiter !== undefined && users.user(waiter.user || defaultUserName) !== null;
    return isOwn && outcome === outcomeMarks.unknown ? waiter.outcome : outcome;
  });
  const head = [String(member.raft.currentTerm), String(appliedIndex)];
  return [...head, ...outcomes, ...(member.hasCurrentLeader ? [] : [leaderlessMark])];
}
