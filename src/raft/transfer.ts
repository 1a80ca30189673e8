// Leadership transfer (dissertation §3.10): the leader stops taking proposals, lets the target catch up, and tells it to
// start an election without waiting. It ends when another leader appears, or after an election timeout without one.
//
// A leader whose own log is full hands over by itself, to a voter that has every entry, and room. As it takes no proposals
// anyway it stops nothing for that: it serves reads until it hears of the new term, and for ever if there is nobody. One that
// cannot even serve, because a majority is full and lacks what stands before its first entry, steps aside for those.
// A leader that was elected while it is loading hands over in the same way, once a voter that is not loading has its entries.
//
// So does a witness, which is elected only for its entries. It does not wait for a commit, which may need a snapshot that it cannot send,
// and takes a successor that is full or loading if there is no better one.

import { releaseGrants } from "./lease.ts";
import type { Progress } from "./progress.ts";
import { becomeFollower } from "./roles.ts";
import type { RaftState } from "./state.ts";
import type { NodeId } from "./types.ts";
import { noNode } from "./types.ts";

/**
 * Why no transfer begins; `unknown-id`: the target is no other voter, or there is none to choose; `target-full`: its log
 * takes no commands; `target-loading`: it could not serve soon.
 */
export type TransferRefusal =
  "not-leader" | "transferring" | "unknown-id" | "target-full" | "target-loading" | "target-witness";

/** For so many election timeouts, a leader whose entries have reached no majority is not to lead again. */
const unfitTimeouts = 60;

/** The voter that is to lead after this leader. One that has missed two heartbeats may be gone. */
export function successorOf({ peers, nowMs, heartbeatIntervalMs }: RaftState): Progress | undefined {
  return peers.successor(nowMs - 2 * heartbeatIntervalMs);
}

/** Begins to hand over to `to`, or to the voter whose log reaches furthest if that is `noNode`. */
export function beginTransfer(state: RaftState, to: NodeId): TransferRefusal | null {
  if (state.role !== "leader") return "not-leader";
  if (state.transferTarget !== noNode) return "transferring";
  const target = to === noNode ? successorOf(state) : state.peers.get(to);
  if (target === undefined || !target.voting) return "unknown-id";
  if (target.isWitness) return "target-witness";
  if (target.full) return "target-full";
  if (target.loading) return "target-loading";
  state.transferTarget = target.id;
  state.transferDeadlineMs = state.nowMs + state.tuning.electionTimeoutMs;
  continueTransfer(state);
  return null;
}

/**
 * Tells the target to take over once it has every entry of this log; the log does not grow meanwhile. Repeated whenever the
 * target answers, as the first TimeoutNow may be lost; one that has begun its election is in a later term and passes it over.
 */
export function continueTransfer(state: RaftState): void {
  const target = state.peers.get(state.transferTarget);
  if (target === undefined || target.matchIndex < state.log.lastIndex) return;
  tellToTakeOver(state, target.id);
}

/** Lets another voter lead in the place of this leader, which is full or has yet to load its data; at most once an election timeout. */
export function handOverWhenUnfit(state: RaftState): void {
  if (state.memberships.selfIsWitness) return handOverAsWitness(state);
  // One that has served in its term stays: under the same load, the next leader would fall behind too.
  const isLoading = state.isLoading && state.appliedIndex < state.termStartIndex;
  if (!(state.isFull || isLoading) || state.transferTarget !== noNode || state.nowMs < state.handOverDueMs)
    return;
  if (!state.hasCommittedInTerm) return;
  const successor = successorOf(state);
  if (successor === undefined || successor.full || successor.loading) return;
  if (successor.matchIndex < state.log.lastIndex) return;
  // One that does not answer could not be elected, or only to be missed.
  if (state.nowMs - successor.heardMs > 2 * state.heartbeatIntervalMs) return;
  state.handOverDueMs = state.nowMs + state.tuning.electionTimeoutMs;
  tellToTakeOver(state, successor.id);
}

/** Hands over as soon as the best data node has the whole log; at most once a heartbeat. */
export function handOverAsWitness(state: RaftState): void {
  const successor = successorOf(state);
  if (state.nowMs < state.handOverDueMs || successor?.matchIndex !== state.log.lastIndex) return;
  state.handOverDueMs = state.nowMs + state.heartbeatIntervalMs;
  tellToTakeOver(state, successor.id);
}

/**
 * Steps down when this leader cannot commit the first entry of its term, and so not even serve reads: a majority is full and
 * lacks commands that stand before that entry. Those can elect one of themselves, which asks them to store less.
 */
export function stepAsideInVain(state: RaftState): void {
  if (state.role !== "leader" || state.hasCommittedInTerm) return;
  if (state.nowMs - state.ledSinceMs < state.tuning.electionTimeoutMs) return;
  if (!state.peers.isMajorityFullBefore(state.termStartIndex)) return;
  state.ledInVain = true;
  becomeFollower(state, state.currentTerm, noNode);
}

/** As `Raft.stepAsideWithout`. If the others are no majority, this leader stays: it can still serve reads. */
export function stepAsideWithout(state: RaftState, stalledIds: readonly NodeId[]): boolean {
  const { memberships, nowMs, peers, tuning } = state;
  if (state.role !== "leader") return false;
  const heard = peers.all.filter(
    ({ heardMs, voting }) => voting && nowMs - heardMs < tuning.electionTimeoutMs,
  );
  const reachedCount =
    heard.filter(({ id }) => !stalledIds.includes(id)).length + Number(memberships.selfIsVoter);
  if (2 * reachedCount > memberships.voterCount || 2 * heard.length <= memberships.voterCount) return false;
  const successor = successorOf(state);
  if (successor !== undefined) tellToTakeOver(state, successor.id);
  state.unfitUntilMs = nowMs + unfitTimeouts * tuning.electionTimeoutMs;
  becomeFollower(state, state.currentTerm, noNode);
  return true;
}

/** Sends TimeoutNow; this leader reads by lease no more for now. */
export function tellToTakeOver(state: RaftState, id: NodeId): void {
  const { currentTerm: term } = state;
  state.messages.push({ kind: "TimeoutNow", from: state.id, to: id, term, ...releaseGrants(state) });
}

/** The target did not get elected in time: this leader serves on. */
export function abandonTransferWhenOverdue(state: RaftState): void {
  if (state.transferTarget !== noNode && state.nowMs >= state.transferDeadlineMs)
    state.transferTarget = noNode;
}
