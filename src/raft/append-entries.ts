// The AppendEntries RPC on the receiving side (Figure 3.1), and what a follower tells its leader.
//
// A follower vouches only for what is on its disk: it answers an append when the sync is done, with the smaller of what
// matches and what is stable. What proves leadership it answers at once: heartbeats, and whatever brings a new round.

import { rulesAt } from "../base/level-rules.ts";
import { mayFollow } from "./membership.ts";
import type { MessageFault } from "./message-fault.ts";
import { becomeFollower } from "./roles.ts";
import type { RaftState } from "./state.ts";
import type { AppendEntries, AppendEntriesResponse, Entry, LogIndex } from "./types.ts";
import { levelOf, noNode } from "./types.ts";

/** Who speaks as the leader of which term. */
type LeadersRequest = Pick<AppendEntries, "from" | "term">;

/** A fault that shows only against this node's own state; nothing is changed before it has returned null. */
export function appendEntriesFault(state: RaftState, request: AppendEntries): MessageFault | null {
  if (request.term < state.currentTerm) return null;
  if (isSecondLeader(state, request)) return "two-leaders";
  // Leader Completeness: the leader's log holds whatever is committed here.
  if (
    request.prevLogIndex === state.commitIndex &&
    !state.log.matches(request.prevLogIndex, request.prevLogTerm)
  ) {
    return "conflicts-with-committed";
  }
  // And a leader never changes what it once said in its term.
  const settledIndex = isFollowing(state, request) ? state.matchedIndex : state.commitIndex;
  if ((request.forkIndex ?? Infinity) <= settledIndex) return "two-leaders";
  const lastKnown = Math.min(settledIndex, request.lastEntryIndex);
  // Of what is compacted away the last term is still known.
  const firstKnown = Math.max(request.prevLogIndex + 1, state.log.firstIndex - 1);
  for (let index = firstKnown; index <= lastKnown; index++) {
    if (state.log.termAt(index) === entryAt(request, index).term) continue;
    return index <= state.commitIndex ? "conflicts-with-committed" : "two-leaders";
  }
  return membershipFault(state, request);
}

/** Whether another than the sender leads its term. */
export function isSecondLeader(state: RaftState, { from, term }: LeadersRequest): boolean {
  if (term !== state.currentTerm) return false;
  if (state.role === "leader") return true;
  return state.role === "follower" && state.leaderId !== noNode && state.leaderId !== from;
}

/** Every configuration that would be new here is one step from the one before it; a node without any believes the first. */
function membershipFault(state: RaftState, request: AppendEntries): MessageFault | null {
  const { prevLogIndex, prevLogTerm } = request;
  // What does not join this log is refused anyway, and nothing of it is compared.
  if (prevLogIndex > state.commitIndex && !state.log.matches(prevLogIndex, prevLogTerm)) return null;
  const firstNew = Math.max(prevLogIndex, state.commitIndex) + 1;
  let before = state.memberships.before(firstNew);
  for (let index = firstNew; index <= request.lastEntryIndex; index++) {
    const { membership } = entryAt(request, index);
    if (membership === null) continue;
    if (before.usedIds.length > 0 && !mayFollow(before, membership)) return "bad-membership";
    before = membership;
  }
  return null;
}

/** Whether the sender is the leader that this node follows already. */
export function isFollowing(state: RaftState, { from, term }: LeadersRequest): boolean {
  return state.role === "follower" && state.leaderId === from && state.currentTerm === term;
}

/** AppendEntries RPC, receiver implementation. */
export function handleAppendEntries(state: RaftState, request: AppendEntries): void {
  // 1. Refuse a sender of an older term, which learns from the reply that it is no longer the leader.
  if (request.term < state.currentTerm) {
    reject(state, request, state.commitIndex);
    return;
  }
  hearLeader(state, request);
  if (request.round > state.heardRound) state.heardRound = request.round;
  if (request.leaderCommit > state.leaderCommit) state.leaderCommit = request.leaderCommit;
  givePromise(state, request);

  // 2. The new entries must continue this log: it needs the leader's previous entry, with the same term. Committed
  //    entries always match, also after compaction has removed them.
  if (
    request.prevLogIndex > state.commitIndex &&
    !state.log.matches(request.prevLogIndex, request.prevLogTerm)
  ) {
    // Where the logs may still agree: below every entry of a later term than the leader's, and not below the commit index.
    const hintIndex = state.log.lastIndexOfTermAtMost(request.prevLogIndex, request.prevLogTerm);
    reject(state, request, Math.max(hintIndex, state.commitIndex));
    return;
  }
  if (request.forkIndex === request.prevLogIndex) return reject(state, request, state.commitIndex);
  appendMissing(state, request);
  if (request.lastEntryIndex > state.matchedIndex) state.matchedIndex = request.lastEntryIndex;

  // 5. Follow the leader's commit index, but only as far as this log is known to match the leader's.
  const commitIndex = Math.min(request.leaderCommit, state.matchedIndex);
  if (commitIndex > state.commitIndex) state.commitTo(commitIndex);

  const isHeartbeat = request.entries.length === 0;
  const isNewRound = state.heardRound > state.acknowledgedRound;
  const isStored = request.lastEntryIndex <= state.log.stableIndex;
  if (isHeartbeat || isNewRound || isStored) state.acknowledgementDue = true;
}

/** The leader of its term, which is at least the current one, speaks: this node follows it and asks for no election. */
export function hearLeader(state: RaftState, request: LeadersRequest): void {
  if (!isFollowing(state, request)) becomeFollower(state, request.term, request.from);
  state.leaderHeardMs = state.nowMs;
  state.resetElectionDeadline();
}

/** The leader may ask this node to elect nobody else for a while: then the answer, which says so, leaves once the disk knows. */
function givePromise(state: RaftState, { term, promiseMs = 0, leaseEndMs = 0 }: AppendEntries): void {
  if (promiseMs > 0 && state.promise.give({ term, promiseMs, leaseEndMs }, state.nowMs))
    state.hardStateChanged = true;
}

/** 3. and 4. of the receiver implementation: overwrite what conflicts, append what is new, keep what is already there. */
function appendMissing(state: RaftState, request: AppendEntries): void {
  const { log } = state;
  let index = Math.max(request.prevLogIndex, state.commitIndex) + 1;
  const lastKept = Math.min(request.lastEntryIndex, (request.forkIndex ?? Infinity) - 1);
  while (index <= lastKept && log.matches(index, entryAt(request, index).term)) index++;
  // An old message may end before this node's log does: entries behind it are no conflict and stay.
  if (index > request.lastEntryIndex) return;
  if (index <= log.lastIndex) {
    log.truncateFrom(index);
    state.memberships.truncateFrom(index);
  }
  for (; index <= request.lastEntryIndex; index++) {
    const entry = entryAt(request, index);
    log.append(entry);
    if (entry.membership !== null) state.memberships.append(index, entry.membership);
  }
}

function entryAt(request: AppendEntries, index: LogIndex): Entry {
  return request.entries[index - request.prevLogIndex - 1] as Entry;
}

/** What this node may vouch for towards the leader: it matches, and it is on disk. */
function storedMatchIndex(state: RaftState): LogIndex {
  return Math.min(state.matchedIndex, state.log.stableIndex);
}

/** More of the log is on disk: what was appended and not answered yet is answered now. */
export function acknowledgeStable(state: RaftState): void {
  if (state.role !== "follower" || state.leaderId === noNode) return;
  if (storedMatchIndex(state) > state.acknowledgedIndex) state.acknowledgementDue = true;
}

/** This node has become full or loading, or is so no more: its leader is told at once. */
export function reportCondition(state: RaftState): void {
  if (state.role === "follower" && state.leaderId !== noNode) state.acknowledgementDue = true;
}

/** One answer for all that was heard since the last one. */
export function sendAcknowledgement(state: RaftState): void {
  state.acknowledgementDue = false;
  state.acknowledgedIndex = storedMatchIndex(state);
  state.acknowledgedRound = state.heardRound;
  const response: AppendEntriesResponse = {
    kind: "AppendEntriesResponse",
    from: state.id,
    to: state.leaderId,
    term: state.currentTerm,
    success: true,
    matchIndex: state.acknowledgedIndex,
    rejectedIndex: 0,
    hintIndex: 0,
    hintTerm: 0,
    round: state.acknowledgedRound,
    full: state.isFull,
  };
  const leaseEndMs = state.promise.leaseEndIn(state.currentTerm);
  const withLease = leaseEndMs > 0 ? { ...response, leaseEndMs } : response;
  state.messages.push(withMemory(state, withGrowth(state, withLoading(state, withLease))));
}

function withGrowth(state: RaftState, response: AppendEntriesResponse): AppendEntriesResponse {
  const growthBytes = state.growthBytes();
  const isTold = growthBytes < Infinity && rulesAt(levelOf(state.memberships.effective)).reportsDiskSpace;
  return isTold ? { ...response, growthBytes } : response;
}

function withMemory(state: RaftState, response: AppendEntriesResponse): AppendEntriesResponse {
  const memoryBytes = state.memoryBytes();
  if (memoryBytes === Infinity) return response;
  const { logsAllowance, reportsMemory, reportsTier } = rulesAt(levelOf(state.memberships.effective));
  const unusedTierBytes = reportsTier ? state.unusedTierBytes() : Infinity;
  if (unusedTierBytes < Infinity)
    return { ...response, memoryBytes, capacityBytes: state.capacityBytes(), unusedTierBytes };
  if (logsAllowance) return { ...response, memoryBytes, capacityBytes: state.capacityBytes() };
  return reportsMemory ? { ...response, memoryBytes } : response;
}

function withLoading(state: RaftState, response: AppendEntriesResponse): AppendEntriesResponse {
  const isTold =
    (state.isLoading || state.isUnfit) && rulesAt(levelOf(state.memberships.effective)).reportsLoading;
  return isTold ? { ...response, loading: true } : response;
}

/** Answers with this node's term, and where to go on looking for entries that match. */
export function reject(
  state: RaftState,
  request: Pick<AppendEntries, "from" | "term" | "prevLogIndex" | "round">,
  hintIndex: LogIndex,
): void {
  state.messages.push({
    kind: "AppendEntriesResponse",
    from: state.id,
    to: request.from,
    term: state.currentTerm,
    success: false,
    matchIndex: 0,
    rejectedIndex: request.prevLogIndex,
    hintIndex,
    hintTerm: state.log.termAt(hintIndex),
    // A round of an earlier term proves nothing about this one, and this very leader may count from 0 again since.
    round: request.term === state.currentTerm ? request.round : 0,
    full: state.isFull,
  });
}
