// The InstallSnapshot RPC on the receiving side (dissertation Figure 5.3). The bytes travel beside the core: a message is
// handed in when all of them have arrived and are sound, so steps 2 to 4, the chunks, are the node's.

import { hearLeader, isFollowing, isSecondLeader, reject } from "./append-entries.ts";
import { mayComeLater } from "./membership.ts";
import type { MessageFault } from "./message-fault.ts";
import type { RaftState } from "./state.ts";
import type { InstallSnapshot, SnapshotPoint } from "./types.ts";

/** A fault that shows only against this node's own state; nothing is changed before it has returned null. */
export function installSnapshotFault(state: RaftState, request: InstallSnapshot): MessageFault | null {
  if (request.term < state.currentTerm) return null;
  if (isSecondLeader(state, request)) return "two-leaders";
  const { log, commitIndex } = state;
  const { index, term, membership } = request.snapshot;
  // What is compacted away here cannot be compared; it was committed, and stays as it is.
  if (index < log.firstIndex - 1) return null;
  // As with AppendEntries: neither what is committed nor what the leader of this term has said changes any more.
  const settledIndex = isFollowing(state, request) ? state.matchedIndex : commitIndex;
  const isAgreed = index <= settledIndex ? log.termAt(index) === term : log.termAt(settledIndex) <= term;
  if (!isAgreed)
    return Math.min(index, settledIndex) <= commitIndex ? "conflicts-with-committed" : "two-leaders";
  const isBehind = index <= commitIndex;
  return isBehind || mayComeLater(state.committedMembership, membership.membership) ? null : "bad-membership";
}

/** InstallSnapshot RPC, receiver implementation. */
export function handleInstallSnapshot(state: RaftState, request: InstallSnapshot): void {
  const { from, term, snapshot } = request;
  // 1. A sender of an older term only gets a reply with the current term.
  if (term < state.currentTerm) {
    reject(state, { from, term, prevLogIndex: snapshot.index, round: 0 }, state.commitIndex);
    return;
  }
  hearLeader(state, request);
  // 5. to 8. If the log has an entry with the snapshot's index and term, it holds all that the snapshot covers, and more
  //    perhaps: it stays. Otherwise discard the entire log, and reset the state machine and the configuration.
  if (isNews(state, snapshot)) state.restore(snapshot);
  else if (snapshot.index > state.commitIndex) state.commitTo(snapshot.index);
  state.acknowledgementDue = true;
}

/** Whether this node lacks anything that a snapshot at this point covers, be it that an entry there is another. */
export function isNews(state: RaftState, { index, term }: Pick<SnapshotPoint, "index" | "term">): boolean {
  return index > state.commitIndex && !state.log.matches(index, term);
}
