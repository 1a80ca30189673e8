// How a node puts its questions to the leaders of shards (requests/leader-questions.ts), among them that for the copies of a write.

import { rulesAt } from "../../base/level-rules.ts";
import type { CallOutcome } from "../../engine/slots/call-outcome.ts";
import type { LeaderRequest } from "../../forwarding/link-calls.ts";
import { witnessCountOf } from "../../raft/types.ts";
import { levelOfShard } from "../../shard-state/remote-levels.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { type Counted, countedBy } from "../requests/copy-counts.ts";
import type { WantedCopies } from "../requests/copy-waits.ts";
import { waitWord } from "../requests/leader-questions.ts";

/** A search for the leader ends after this, because this node may have become the leader itself. */
const searchMs = 200;

/** As `CopyCountsOptions.count`. `shardId` is null for the member's own shard. */
export function countCopies(
  member: ClusterMember,
  shardId: ShardId | null,
  { timeoutMs, wanted }: WantedCopies,
  counted: Counted,
): () => void {
  const { copyWaits, disposition } = member;
  const isAsked = shardId !== null || disposition === "proxy" || disposition === "wait";
  const question = { args: [waitWord, String(wanted), String(timeoutMs)], waitMs: searchMs };
  const cancel = isAsked ? askLeaderOf(member, shardId, question, countedBy(counted)) : null;
  if (cancel !== null) return cancel;
  const who = {};
  const add = (countsSelf: boolean): void =>
    copyWaits.add(who, { wanted, timeoutMs, countsSelf }, (count) => counted(count, disposition !== "serve"));
  // With a witness, a majority may have no copy but the leader's.
  const needsOwnCopy = wanted > 0 && disposition === "proxy" && witnessCountOf(member.members) > 0;
  if (shardId !== null) counted(0, true);
  else if (!needsOwnCopy || !member.catchUp.wait(add)) add(false);
  return () => void copyWaits.unblock(who);
}

/** As `ShardLeaders.ask`, for a node. `shardId` is null for its own shard, which another node leads. */
export function askLeaderOf(
  { proxyOrigin, raft, replica, sharding: { proxy } }: ClusterMember,
  shardId: ShardId | null,
  question: Omit<LeaderRequest, "link">,
  done: (outcome: CallOutcome) => void,
): (() => void) | null {
  if (!rulesAt(levelOfShard(replica.stateMachine.keyspace, shardId ?? undefined)).answersLeaderQuestions)
    return null;
  if (shardId === null) return proxyOrigin.calls.askLeader({ ...question, link: () => raft.leaderId }, done);
  // Each attempt goes to the next node, because a follower does not name its leader.
  let skipped = 0;
  const link = (): number => proxy.routeToShard(shardId, skipped++)?.link ?? 0;
  return proxy.calls.askLeader({ ...question, link }, done);
}
