// Elections (dissertation chapter 3.4, with PreVote of §9.6 and the protection from disruptive servers of §4.2.3):
// when to ask for one, the RequestVote RPC on both sides, and TimeoutNow.
//
// PreVote: a node first asks whether it could win. Only then does it raise its term, so that a node cut off from the
// rest does not come back with a term that makes a working leader step down.
// Two that ask at the same moment would both be told that they could win, and share the votes. So whoever grants a
// PreVote puts off its own campaign, and of two pre-candidates one gives up for the other (`giveWay`).
// Stickiness: who has heard from a leader within the minimum election timeout helps nobody else to power, unless that
// leader itself asked for the election. A witness serves nobody, so its followers do help a data node, which the witness may not reach.

import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from "./roles.ts";
import type { RaftState } from "./state.ts";
import type { RequestVote, RequestVoteResponse, Term, TimeoutNow } from "./types.ts";
import { noNode } from "./types.ts";

/** Figure 3.1, Followers and Candidates: if the election timeout elapses, start an election. */
export function tickElection(state: RaftState): void {
  if (state.savingVoteSinceMs !== null) return;
  // The only voter needs nobody's consent, so it does not wait; unless a leader that is about to leave is still at it.
  const isDue = state.nowMs >= state.electionDueMs;
  if (!isDue && !(state.memberships.selfIsOnlyVoter && !state.hearsLeader)) return;
  if (state.promise.binds(state.currentTerm + 1, state.nowMs)) return;
  if (state.mayCampaign) startPreVote(state);
  else becomeFollower(state, state.currentTerm, noNode);
}

function startPreVote(state: RaftState): void {
  becomePreCandidate(state);
  if (!countVotes(state)) requestVotes(state, state.currentTerm + 1);
}

/** Why an election need not wait until the leader is missed. */
type Transfer = Pick<RequestVote, "leadershipTransfer" | "releasedMs">;

const noTransfer: Transfer = { leadershipTransfer: false };

/** Starts an election in a new term at once: a majority would vote, or somebody wants it (`transfer`). */
export function startElection(state: RaftState, transfer = noTransfer): void {
  becomeCandidate(state);
  if (!countVotes(state)) requestVotes(state, state.currentTerm, transfer);
}

function requestVotes(state: RaftState, term: Term, transfer = noTransfer): void {
  const { lastIndex, lastTerm } = state.log;
  for (const member of state.memberships.effective.members) {
    if (!member.voting || member.id === state.id) continue;
    state.messages.push({
      kind: "RequestVote",
      from: state.id,
      to: member.id,
      term,
      preVote: state.role === "pre-candidate",
      lastLogIndex: lastIndex,
      lastLogTerm: lastTerm,
      ...transfer,
    });
  }
}

/** Moves on if the voters' answers decide the campaign; false if it is still open. */
function countVotes(state: RaftState): boolean {
  let granted = 0;
  let refused = 0;
  for (const [id, vote] of state.votes) {
    if (!state.memberships.isVoter(id)) continue;
    if (vote) granted++;
    else refused++;
  }
  const majority = Math.floor(state.memberships.voterCount / 2) + 1;
  if (granted >= majority) {
    if (state.role === "pre-candidate") startElection(state);
    else becomeLeader(state);
    return true;
  }
  if (refused < majority) return false;
  becomeFollower(state, state.currentTerm, noNode);
  state.resetCampaignDeadline();
  return true;
}

/**
 * Whether a RequestVote is to be passed over in silence, its term not even adopted (§4.2.3): this node hears a leader, or has promised
 * one to vote for nobody else. A transfer is exempt, if the candidate may vote here: the leader would not have handed over to any other.
 */
export function isDisruptive(state: RaftState, request: RequestVote): boolean {
  const { preVote, term, releasedMs } = request;
  if (preVote || term < state.currentTerm) return false;
  if (state.promise.binds(term, state.nowMs, releasedMs)) return true;
  if (term === state.currentTerm || !sticksToLeader(state, request)) return false;
  return !(request.leadershipTransfer && state.memberships.isVoter(request.from));
}

/** RequestVote RPC, receiver implementation; a higher term has been adopted before, except by PreVote. */
export function handleRequestVote(state: RaftState, request: RequestVote): void {
  // An election is under way, and the answer would leave together with this node's vote. A grant would then depose the winner; a refusal
  // could overtake this node's own RequestVote, and cost a sync for the term alone. But the candidate itself may start over.
  if (request.preVote && state.savingVoteSinceMs !== null && request.from !== state.votedFor) return;
  const voteGranted = request.preVote ? wouldVote(state, request) : mayVote(state, request);
  if (voteGranted && !request.preVote) {
    if (state.votedFor !== request.from) state.voteFor(request.from);
    state.resetElectionDeadline();
  } else if (voteGranted) giveWay(state, request);
  state.messages.push({
    kind: "RequestVoteResponse",
    from: state.id,
    to: request.from,
    // A granted PreVote answers for the term asked about, which this node is not in.
    term: voteGranted ? request.term : state.currentTerm,
    preVote: request.preVote,
    voteGranted,
  });
}

function sticksToLeader(
  { hearsLeader, leaderId, memberships, role }: RaftState,
  { from }: RequestVote,
): boolean {
  const isRelief =
    role !== "leader" &&
    memberships.isWitness(leaderId) &&
    memberships.isVoter(from) &&
    !memberships.isWitness(from);
  return hearsLeader && !isRelief;
}

function wouldVote(state: RaftState, request: RequestVote): boolean {
  const isFree = !sticksToLeader(state, request) && !state.promise.binds(request.term, state.nowMs);
  // A witness is to lead only if it has entries that this node lacks.
  const { memberships } = state;
  if (memberships.isWitness(request.from) && !memberships.selfIsWitness && isLogEqual(state, request))
    return false;
  return isFree && request.term > state.currentTerm && isUpToDate(state, request);
}

/**
 * Having granted a PreVote, lets that campaign go first; asks later itself if nothing comes of it. Of two pre-candidates
 * the one whose log reaches less far gives way, of equals the one with the higher id. This binds nobody, so it is as safe
 * as waiting; and with one of three nodes lost no vote is split any more but by answers that come a whole campaign late:
 * each needs the other's consent, and who consents first asks no more or, a candidate by then, is the only one.
 */
function giveWay(state: RaftState, request: RequestVote): void {
  if (!state.memberships.isVoter(request.from)) return;
  const dueMs = state.electionDeadlineMs;
  if (state.role === "pre-candidate") {
    if (isLogEqual(state, request) && state.id < request.from) return;
    becomeFollower(state, state.currentTerm, noNode);
  }
  state.resetCampaignDeadline();
  state.electionDeadlineMs = Math.max(dueMs, state.electionDeadlineMs);
}

function isLogEqual({ log }: RaftState, { lastLogTerm, lastLogIndex }: RequestVote): boolean {
  return lastLogTerm === log.lastTerm && lastLogIndex === log.lastIndex;
}

/** Figure 3.1: a node votes for one candidate per term, never in an older term, and only if the candidate's log is up to date. */
function mayVote(state: RaftState, request: RequestVote): boolean {
  if (request.term < state.currentTerm) return false;
  const isFree = state.votedFor === noNode && state.leaderId === noNode;
  return (isFree || state.votedFor === request.from) && isUpToDate(state, request);
}

/** §3.6.1: the later last term is more up to date; of equal last terms, the longer log. */
function isUpToDate(state: RaftState, { lastLogTerm, lastLogIndex }: RequestVote): boolean {
  const { lastTerm, lastIndex } = state.log;
  return lastLogTerm > lastTerm || (lastLogTerm === lastTerm && lastLogIndex >= lastIndex);
}

/** Counts a vote of this campaign; a higher term has been adopted before. */
export function handleRequestVoteResponse(state: RaftState, response: RequestVoteResponse): void {
  const { preVote, voteGranted } = response;
  if (state.role !== (preVote ? "pre-candidate" : "candidate")) return;
  const expectedTerm = preVote && voteGranted ? state.currentTerm + 1 : state.currentTerm;
  if (response.term !== expectedTerm || state.votes.has(response.from)) return;
  state.votes.set(response.from, voteGranted);
  countVotes(state);
}

/** The leader of this term wants this node to succeed it, and knows that its log is complete (§3.10). */
export function handleTimeoutNow(state: RaftState, request: TimeoutNow): void {
  if (request.term < state.currentTerm || state.role === "leader" || !state.mayCampaign) return;
  // The leader does not know yet that this node is full or loading: it serves on, or finds another. A witness cannot serve at all.
  if ((state.isFull || state.isLoading) && !state.memberships.isWitness(request.from)) return;
  // Promised since to a leader that serves on, as nobody took over in time.
  const { releasedMs } = request;
  if (state.promise.binds(state.currentTerm + 1, state.nowMs, releasedMs)) return;
  startElection(state, { leadershipTransfer: true, ...(releasedMs === undefined ? null : { releasedMs }) });
}
