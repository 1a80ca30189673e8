// What a leader does about a witness whose link or disk is slower than the writes. The witness would fall further and further behind, and
// after the loss of a data node, writes would wait until it had received all those entries. But it needs none that every data voter has:
//
//   it is far behind        it gets a snapshot, which is only a place in the log, in place of those entries
//   it has been slow lately it gets large amounts of entries only when a data voter is late, so that its link is free then

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { AppendEntries, LogIndex, NodeId, Term } from "../../raft/types.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { isDataVoter, isInTouch } from "../membership/copies.ts";
import type { PeerStatus } from "../../raft/peers.ts";

export interface SlowWitnessesOptions {
  readonly clock: Clock;
  readonly config: Config;
  /** Not used during construction. */
  readonly member: Pick<ClusterMember, "exchange" | "raft" | "replica" | "reports" | "transport" | "wake">;
}

/** What is known of one witness in this term. */
interface Pace {
  /** The end of the oldest message that it has not acknowledged, and when that was sent; 0 for none. */
  openIndex: LogIndex;
  openSinceMs: number;
  /** The same of the newest message. */
  lastSentIndex: LogIndex;
  lastSentMs: number;
  slowUntilMs: number;
  skippedMs: number;
  /** A message has been held back, and the core takes it for sent. */
  isHeld: boolean;
}

/** Half a second at 4 Mbit/s. */
const backlogBytesMax = 256 * 1024;
const lateMs = 500;
/** A data voter that lacks an entry for so long is late. */
const neededAfterMs = 200;
const slowForMs = 60_000;
/** While the data voters keep up, a slow witness skips only so that the log can be compacted. */
const skipEveryMs = 5000;

/** One for each member. It does nothing in a cluster without witnesses. */
export class SlowWitnesses {
  readonly #options: SlowWitnessesOptions;
  readonly #paces = new Map<NodeId, Pace>();
  #term: Term = 0;

  constructor(options: SlowWitnessesOptions) {
    this.#options = options;
  }

  /** The witnesses that have not kept up with the writes lately. */
  get slowIds(): readonly NodeId[] {
    const { clock, member } = this.#options;
    if (member.raft.role !== "leader" || member.raft.currentTerm !== this.#term) return [];
    return [...this.#paces].flatMap(([id, { slowUntilMs }]) => (slowUntilMs > clock.monotonicMs() ? id : []));
  }

  /** The newest committed entry that every data voter has. */
  get skippedIndex(): LogIndex {
    const { raft, reports } = this.#options.member;
    const others = raft.peers().filter(isDataVoter);
    // Beside two data voters, an entry that the witness lacks was committed by both. A witness that has the entry ignores the snapshot.
    if (others.length === 1 && raft.membership.members.filter(({ voting }) => voting).length === 3)
      return Math.min(raft.commitIndex, raft.stableIndex);
    const indexes = others.map(({ id, matchIndex }) =>
      Math.max(matchIndex, reports.history.securedIndexOf(id)),
    );
    return Math.min(raft.commitIndex, raft.stableIndex, ...indexes);
  }

  /** Whether a message with entries for a witness is not to be sent now. */
  holds({ lastEntryIndex, prevLogIndex, to }: AppendEntries): boolean {
    const pace = this.#paceOf(to);
    const nowMs = this.#options.clock.monotonicMs();
    if (
      this.#isFarBehind(prevLogIndex) &&
      nowMs - pace.lastSentMs < 2 * lateMs &&
      this.#wasLinked(to, prevLogIndex)
    )
      pace.slowUntilMs = nowMs + slowForMs;
    if (!this.#mayGo(pace, prevLogIndex)) return (pace.isHeld = true);
    [pace.lastSentIndex, pace.lastSentMs] = [lastEntryIndex, nowMs];
    if (pace.openIndex === 0) [pace.openIndex, pace.openSinceMs] = [lastEntryIndex, nowMs];
    return false;
  }

  /** To be called periodically on a data node. */
  tick(): void {
    const { raft } = this.#options.member;
    if (this.#paces.size === 0) return;
    if (raft.role !== "leader" || raft.currentTerm !== this.#term) return this.#paces.clear();
    const peers = raft.peers();
    for (const [id, pace] of this.#paces) {
      const peer = peers.find((each) => each.id === id);
      if (peer === undefined) this.#paces.delete(id);
      else this.#follow(peer, pace);
    }
  }

  #follow(peer: PeerStatus, pace: Pace): void {
    const { clock, member } = this.#options;
    const nowMs = clock.monotonicMs();
    const index = peer.state === "probe" ? peer.nextIndex - 1 : peer.matchIndex;
    // Many messages can be on their way, and no further one is sent for a while.
    if (pace.openIndex !== 0 && peer.matchIndex >= pace.openIndex)
      [pace.openIndex, pace.openSinceMs] = [pace.lastSentIndex, pace.lastSentMs];
    if (peer.matchIndex >= pace.openIndex || !isInTouch(peer, this.#options)) pace.openIndex = 0;
    if (pace.openIndex === 0 && !pace.isHeld) return;
    member.wake();
    const isSkippable = this.#bytesBetween(index, this.skippedIndex) > backlogBytesMax;
    if (
      pace.openIndex !== 0 &&
      nowMs - pace.openSinceMs >= lateMs &&
      this.#bytesBetween(index, pace.openIndex) > backlogBytesMax
    ) {
      pace.slowUntilMs = nowMs + slowForMs;
      if (!isSkippable) return;
      // The socket's buffer has megabytes of entries that are no longer needed.
      member.transport.dropBulkLink(peer.id, "the witness skips entries that every data node has");
      pace.openIndex = 0;
      pace.isHeld = true;
    }
    if (!pace.isHeld) return;
    if (this.#mayGo(pace, index)) {
      pace.isHeld = false;
      member.raft.peerReachable(peer.id);
      member.replica.settle();
    } else if (
      isSkippable &&
      (this.#isNeeded || pace.slowUntilMs <= nowMs || nowMs - pace.skippedMs >= skipEveryMs)
    ) {
      pace.skippedMs = nowMs;
      member.exchange.deliver({ to: peer.id, term: this.#term });
    }
  }

  /** Whether the entries after `index` are to be sent. */
  #mayGo({ slowUntilMs }: Pace, index: LogIndex): boolean {
    const { clock, member } = this.#options;
    if (this.#bytesBetween(index, member.raft.lastIndex) <= backlogBytesMax) return true;
    if (slowUntilMs <= clock.monotonicMs()) return !this.#isFarBehind(index);
    return this.#isNeeded && this.#bytesBetween(index, this.skippedIndex) <= backlogBytesMax;
  }

  #isFarBehind(index: LogIndex): boolean {
    return (
      this.#ageMsAfter(index) >= lateMs && this.#bytesBetween(index, this.skippedIndex) > backlogBytesMax
    );
  }

  /** Whether the link to `id` has been open since the entry after `index` was written. A witness that was away is behind, but not slow. */
  #wasLinked(id: NodeId, index: LogIndex): boolean {
    const { clock, member } = this.#options;
    const link = member.transport.statistics(id);
    return (
      link?.state === "connected" && clock.monotonicMs() - link.lastConnectedMs! >= this.#ageMsAfter(index)
    );
  }

  /** Some data voter is late. */
  get #isNeeded(): boolean {
    const indexes = this.#options.member.raft
      .peers()
      .filter(isDataVoter)
      .map(({ matchIndex }) => matchIndex);
    return indexes.length === 0 || this.#ageMsAfter(Math.min(...indexes)) >= neededAfterMs;
  }

  /** The age of the entry after `index`; 0 if there is none, and Infinity if it has been compacted. */
  #ageMsAfter(index: LogIndex): number {
    const { log, time } = this.#options.member.replica;
    if (index >= log.lastIndex) return 0;
    return index + 1 < log.firstIndex ? Infinity : time.nowMs() - log.row.pointAt(index + 1).stampMs;
  }

  /** The size of the entries `(from, to]` that the log still has. */
  #bytesBetween(from: LogIndex, to: LogIndex): number {
    const { log } = this.#options.member.replica;
    const after = (index: LogIndex): number =>
      log.sizeBytesAfter(Math.min(log.lastIndex, Math.max(index, log.firstIndex - 1)));
    return to <= from ? 0 : after(from) - after(to);
  }

  #paceOf(id: NodeId): Pace {
    const { currentTerm } = this.#options.member.raft;
    if (currentTerm !== this.#term) this.#paces.clear();
    this.#term = currentTerm;
    let pace = this.#paces.get(id);
    if (pace !== undefined) return pace;
    pace = {
      openIndex: 0,
      openSinceMs: 0,
      lastSentIndex: 0,
      lastSentMs: -Infinity,
      slowUntilMs: 0,
      skippedMs: -Infinity,
      isHeld: false,
    };
    this.#paces.set(id, pace);
    return pace;
  }
}
