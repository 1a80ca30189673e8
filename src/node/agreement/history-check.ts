// Keeps a member out of trouble when disks have been put back from older copies, which Raft assumes never happens.
//
//   this node has less than it has acknowledged        it is replaced like a node with corrupt files, if a leader has a majority without it;
//                                                      otherwise it catches up in place, from a leader that has the entries
//   its committed entries are not in a leader's log    it stops, and keeps its files: they have writes that the cluster has lost
//   they contradict another member's                   the two exchange no Raft messages, so that the majority's history prevails
//   a candidate lacks entries that are committed       it gets no vote
//
// A node follows a leader only after that leader has shown the checksum of this node's last committed entry, which covers all before it. For
// a compacted entry, the terms up to it and their checksums are compared (term-history.ts). A node stops only on the word of a leader
// that a majority has confirmed after the question was sent: by Leader Completeness, that leader has every committed entry unless one
// was lost.

import { firstWhere } from "../../base/binary-search.ts";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import { type Report, type ReportQuestion, type TermStart, unknownCrc } from "../../peer/report-codec.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import {
  type LogIndex,
  type Member,
  type Message,
  type NodeId,
  noNode,
  type Term,
} from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { HistoryFault } from "../membership/history-fault.ts";
import { firstDifference, TermHistory, termIn } from "./term-history.ts";

export interface HistoryCheckOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
  readonly logger: Logger;
  readonly files: Pick<NodeFiles, "log" | "terms">;
  readonly member: {
    readonly id: NodeId;
    readonly members: readonly Member[];
    readonly raft: Raft;
    readonly transport: Transport;
    settle(): void;
  };
  /** May be called again. */
  readonly faultFound: (fault: HistoryFault) => void;
}

/** What is known about another member's log. */
interface Compared {
  /** While it was in this term, it had this node's entries up to the index. */
  agreedTerm: Term;
  agreedIndex: LogIndex;
  contradicts: boolean;
  /** This node has entries of a later term in the place of its committed ones, and so could never vote for it. */
  isOvertaken: boolean;
  commitIndex: LogIndex;
  /** It has stored the committed entries up to here. */
  securedIndex: LogIndex;
}

/** For how many election timeouts a node that is behind waits until its leader has a majority without it. */
const replacementWait = 0.5;

/** One for each member. */
export class HistoryCheck {
  readonly #options: HistoryCheckOptions;
  readonly #terms: TermHistory;
  readonly #others = new Map<NodeId, Compared>();
  /** The leader that has been admitted, and the one that waits for it. */
  #leaderId: NodeId = noNode;
  #leaderTerm: Term = 0;
  #waitingId: NodeId = noNode;
  /** The highest index that another member has said to be committed. */
  #neededIndex: LogIndex = 0;
  /** Since when a leader says that this node has less than it has acknowledged; Infinity if none does. */
  #behindSinceMs = Infinity;
  #isCatchingUp = false;

  constructor(options: HistoryCheckOptions) {
    this.#options = options;
    this.#terms = new TermHistory(options.files.log, options.files.terms);
  }

  /** The last entry that this node knows to be committed. */
  get committed(): Pick<ReportQuestion, "index" | "term"> {
    const { files, member } = this.#options;
    const index = Math.min(member.raft.commitIndex, files.log.lastIndex);
    return { index, term: files.log.termAt(index) };
  }

  /** While there is no leader: the last entry that is known to be committed, if this node lacks it; otherwise 0. */
  get missingIndex(): LogIndex {
    const { raft } = this.#options.member;
    return raft.leaderId === noNode && this.#neededIndex > raft.lastIndex ? this.#neededIndex : 0;
  }

  /** Member `id` has stored the committed entries up to here, as far as this node has heard. */
  securedIndexOf(id: NodeId): LogIndex {
    return this.#others.get(id)?.securedIndex ?? 0;
  }

  /** Whether member `id` has committed other entries than this node. */
  contradicts(id: NodeId): boolean {
    return this.#others.get(id)?.contradicts === true;
  }

  /** Whether messages of the leader `id` are being held. */
  isWaitingFor(id: NodeId): boolean {
    return this.#waitingId === id;
  }

  /** Whether a message may be sent to `peerId`, or be taken from it. O(1). */
  allows(message: Message, peerId: NodeId): boolean {
    if (this.contradicts(peerId)) return false;
    if (message.kind === "AppendEntries" && message.term >= this.#leaderTerm)
      this.#neededIndex = message.leaderCommit;
    return message.kind !== "RequestVote" || message.lastLogIndex >= this.#neededIndex;
  }

  /** As `ReportListener.admitsLeader`. O(1). */
  admitsLeader(id: NodeId, term: Term): boolean {
    if (id === this.#leaderId && term === this.#leaderTerm) return true;
    // A message from an earlier term is harmless: the Raft core only answers it with the current term.
    if (term < this.#options.member.raft.currentTerm) return true;
    const other = this.#others.get(id);
    // A leader's log only grows within its term.
    const isAdmitted = other?.agreedTerm === term && other.agreedIndex >= this.committed.index;
    this.#waitingId = isAdmitted ? noNode : id;
    if (!isAdmitted) return false;
    this.#leaderId = id;
    this.#leaderTerm = term;
    return true;
  }

  /** Member `id` may be another process now, or this node may have been restored with its memory. */
  forget(id: NodeId): void {
    if (id === this.#leaderId) this.#leaderId = noNode;
    this.#of(id).agreedTerm = 0;
  }

  /** To be called periodically. */
  tick(): void {
    const { config, member } = this.#options;
    const { raft, transport } = member;
    this.#terms.advance(this.committed.index);
    for (const [id, other] of this.#others) {
      other.securedIndex = Math.max(other.securedIndex, Math.min(raft.matchIndexOf(id), raft.commitIndex));
      if (!transport.reports.reaches(id) && !member.members.some((each) => each.id === id))
        this.#others.delete(id);
    }
    // Without syncs, a power cut may have taken committed entries from all that had them.
    if (config.get("log-fsync")) return;
    const commits = [...this.#others].map(([id, { commitIndex }]) =>
      transport.reports.reaches(id) ? commitIndex : 0,
    );
    this.#neededIndex = Math.min(this.#neededIndex, Math.max(0, ...commits));
  }

  /** The part of the answer to `from` that is about logs. O(log of the log's length). */
  reportFor(from: NodeId, question: ReportQuestion): Omit<Report, "askedMs" | "standing" | "wallMs"> {
    const { files, member } = this.#options;
    const { raft } = member;
    const commitIndex = this.committed.index;
    this.#terms.advance(commitIndex);
    this.#checkOvertaken(from, question);
    const acknowledgedIndex = Math.max(this.#of(from).securedIndex, raft.matchIndexOf(from));
    const needsTerms = question.wantsConfirmation || question.index < files.log.firstIndex - 1;
    return {
      askedIndex: question.index,
      currentTerm: raft.currentTerm,
      commitIndex,
      securedIndex: Math.min(commitIndex, files.log.durableIndex),
      acknowledgedIndex: Math.min(acknowledgedIndex, files.log.lastIndex),
      ...this.#nearest(question),
      membershipRank: member.members.some(({ id }) => id === from) ? this.#membershipRank : 0,
      terms: needsTerms ? this.#terms.starts : [],
    };
  }

  /** Takes the report of `from`, and says what to do next: handle its held messages, or ask it to prove that it leads. */
  compare(from: NodeId, report: Report): "follow" | "confirm" | null {
    const { files } = this.#options;
    const { askedIndex, commitIndex, standing } = report;
    const other = this.#of(from);
    other.securedIndex = Math.max(other.securedIndex, report.securedIndex);
    if (standing === "other" && this.#waitingId === from) this.#waitingId = noNode;
    if (askedIndex < files.log.firstIndex - 1 || askedIndex > files.log.lastIndex) return null;

    const isShared =
      report.nearestIndex === askedIndex &&
      this.#hasNearest(report) &&
      (report.nearestCrc !== unknownCrc || this.agreesWith(report.terms, Math.min(askedIndex, commitIndex)));
    this.#setContradicts(from, !isShared && askedIndex <= commitIndex);
    if (!isShared) return this.#diverges(from, report);
    other.commitIndex = commitIndex;
    if (!other.isOvertaken) this.#neededIndex = Math.max(this.#neededIndex, commitIndex);
    if (report.terms.length > 0) this.#terms.offer(report.terms);
    if (this.#awaitsReplacement(from, report)) return standing === "leader" ? "confirm" : null;
    other.agreedTerm = report.currentTerm;
    other.agreedIndex = askedIndex;
    return "follow";
  }

  #of(id: NodeId): Compared {
    let other = this.#others.get(id);
    if (other === undefined) {
      other = {
        agreedTerm: 0,
        agreedIndex: 0,
        contradicts: false,
        isOvertaken: false,
        commitIndex: 0,
        securedIndex: 0,
      };
      this.#others.set(id, other);
    }
    return other;
  }

  /**
   * Records whether this node has entries of a later term where member `id` has committed ones. This node then stops waiting for that
   * member's committed entries, because that would prevent every election.
   */
  #checkOvertaken(id: NodeId, { index, term }: ReportQuestion): void {
    const { log } = this.#options.files;
    const other = this.#of(id);
    const wasOvertaken = other.isOvertaken;
    other.isOvertaken = index >= log.firstIndex - 1 && log.termAt(Math.min(index, log.lastIndex)) > term;
    if (wasOvertaken || !other.isOvertaken) return;
    const commits = [...this.#others.values()].map((each) => (each.isOvertaken ? 0 : each.commitIndex));
    this.#neededIndex = Math.min(this.#neededIndex, Math.max(...commits));
  }

  /** The checksum of an entry, which covers all entries before it; -1 if it is not known. */
  crcAt(index: LogIndex): number {
    const { log } = this.#options.files;
    return (index < log.firstIndex - 1 ? undefined : log.soundCrcAt(index)) ?? unknownCrc;
  }

  /** False if this node has not committed that entry, or is known to have another one in its place. */
  hasCommitted(index: LogIndex, term: Term, crc: number): boolean {
    if (index > this.committed.index) return false;
    this.#terms.advance(this.committed.index);
    const { nearestCrc, nearestIndex, nearestTerm } = this.#nearest({ index, term });
    if (nearestTerm === 0) return true;
    const isSameCrc = crc === nearestCrc || [crc, nearestCrc].includes(unknownCrc);
    return nearestIndex === index && nearestTerm === term && isSameCrc;
  }

  /** False if this node is known to have committed another entry than the history with `terms`, at `lastIndex` or before it. */
  agreesWith(terms: readonly TermStart[], lastIndex: LogIndex): boolean {
    const { index } = this.committed;
    this.#terms.advance(index);
    const comparedIndex = Math.min(index, lastIndex);
    return firstDifference(this.#terms.starts, terms, comparedIndex) > comparedIndex;
  }

  /** Whether `hasCommitted` can tell for that committed entry. */
  knowsTermAt(index: LogIndex): boolean {
    return this.#nearest({ index, term: Infinity }).nearestTerm !== 0;
  }

  #nearest({
    index,
    term,
  }: Pick<ReportQuestion, "index" | "term">): Pick<Report, "nearestCrc" | "nearestIndex" | "nearestTerm"> {
    const { log } = this.#options.files;
    const oldest = log.firstIndex - 1;
    if (index < oldest)
      return { nearestIndex: index, nearestTerm: termIn(this.#terms.starts, index), nearestCrc: unknownCrc };
    const end = firstWhere(oldest + 1, Math.min(index, log.lastIndex) + 1, (at) => log.termAt(at) > term);
    const nearestCrc = log.soundCrcAt(end - 1) ?? unknownCrc;
    return { nearestIndex: end - 1, nearestTerm: log.termAt(end - 1), nearestCrc };
  }

  /** False if this node is known to have another entry at the report's nearest index. */
  #hasNearest({ nearestIndex, nearestTerm, nearestCrc }: Report): boolean {
    const { log } = this.#options.files;
    if (nearestIndex < log.firstIndex - 1 || nearestTerm === 0) return true;
    if (nearestTerm !== log.termAt(nearestIndex)) return false;
    return nearestCrc === unknownCrc || nearestCrc === (log.soundCrcAt(nearestIndex) ?? nearestCrc);
  }

  #setContradicts(id: NodeId, contradicts: boolean): void {
    const other = this.#of(id);
    if (contradicts && !other.contradicts)
      this.#options.logger.warning(
        `Node ${id} has committed other entries than this node: a disk has been restored or cloned. The two ignore each other; see vlot doctor`,
      );
    other.contradicts = contradicts;
  }

  /** `from` lacks the last entry that this node knows to be committed. That is normal unless it leads. */
  #diverges(from: NodeId, report: Report): "confirm" | null {
    const { member, faultFound } = this.#options;
    const { askedIndex, membershipRank, nearestIndex, nearestTerm, standing, terms } = report;
    // A disk from the time when a cluster had one member has a majority by itself. The later membership prevails.
    const hasLeader = member.raft.leaderId !== noNode && member.raft.leaderId !== from;
    if (standing === "other" || membershipRank <= (hasLeader ? this.#membershipRank : 0)) return null;
    if (standing === "leader") return "confirm";
    this.#terms.advance(this.committed.index);
    const { starts } = this.#terms;
    // Restored nodes can elect a second leader for a term, whose entries differ from the start of that term.
    const sameTerm = this.#hasNearest(report) ? undefined : starts.find(([term]) => term === nearestTerm);
    const lastShared = Math.min(askedIndex - 1, nearestIndex, (sameTerm?.[1] ?? Infinity) - 1);
    const firstLostIndex = firstDifference(starts, terms, lastShared);
    faultFound({ kind: "diverged", leader: member.transport.addressOf(from), firstLostIndex });
    return null;
  }

  /** Whether this node has less than it has acknowledged, and may yet be replaced for it. */
  #awaitsReplacement(from: NodeId, { acknowledgedIndex, currentTerm, standing }: Report): boolean {
    const { clock, config, faultFound, logger, member } = this.#options;
    const { raft } = member;
    // A later leader may have overwritten what was acknowledged to an earlier one.
    if (currentTerm < raft.currentTerm || from === this.#leaderId) return false;
    if (acknowledgedIndex <= raft.lastIndex || !config.get("log-fsync") || this.#isCatchingUp) return false;
    if (standing === "confirmed-leader")
      faultFound({ kind: "behind", leader: member.transport.addressOf(from), acknowledgedIndex });
    if (standing !== "leader") return true;
    this.#behindSinceMs = Math.min(this.#behindSinceMs, clock.monotonicMs());
    this.#isCatchingUp =
      clock.monotonicMs() - this.#behindSinceMs >= replacementWait * config.get("election-timeout");
    if (this.#isCatchingUp)
      logger.warning(
        `This node has acknowledged entries up to ${acknowledgedIndex}, but its log ends at ${raft.lastIndex}: its disk has been restored from an ` +
          `older copy. The other voters are no majority that could replace it, so it gets the entries from node ${from}`,
      );
    return !this.#isCatchingUp;
  }

  get #membershipRank(): number {
    const { members, usedIds } = this.#options.member.raft.membership;
    return usedIds.length * 2 ** 16 + members.filter(({ voting }) => voting).length;
  }
}
