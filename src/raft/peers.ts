// A leader's followers, and what a majority of the voters amounts to. The leader itself has no `Progress`: what it has
// stored is its log's stable index, and it counts as a voter only while it is one (dissertation §4.2.2: a leader that
// removes itself replicates on without counting itself).

import type { ProgressState } from "./progress.ts";
import { Progress } from "./progress.ts";
import type { LogIndex, Membership, NodeId } from "./types.ts";

/** What a leader knows of a peer, for INFO. */
export interface PeerStatus {
  readonly id: NodeId;
  readonly voting: boolean;
  readonly isWitness: boolean;
  /** Removed, and told so until one election timeout after the removal has committed: keep its link open so long. */
  readonly leaving: boolean;
  /** Its log takes no commands. */
  readonly full: boolean;
  /** It could not serve soon as a leader. */
  readonly loading: boolean;
  readonly state: ProgressState;
  readonly matchIndex: LogIndex;
  readonly nextIndex: LogIndex;
  readonly inflightCount: number;
  /** When it answered last, as `Progress.heardMs`. */
  readonly heardMs: number;
}

export class Peers {
  readonly #selfId: NodeId;
  /** Everyone to send to: voters, learners, and removed members that are still told of their removal. */
  #all: Progress[] = [];
  #voters: Progress[] = [];
  #learners: Progress[] = [];
  readonly #byId = new Map<NodeId, Progress>();
  #selfVotes = false;
  #nonVotingIds: readonly NodeId[] = [];
  /** One value per voter, to pick the majority's from. */
  #scratch = new Float64Array(8);

  constructor(selfId: NodeId) {
    this.#selfId = selfId;
  }

  get all(): readonly Progress[] {
    return this.#all;
  }

  /** Those that are promoted when they have caught up. */
  get learners(): readonly Progress[] {
    return this.#learners;
  }

  get(id: NodeId): Progress | undefined {
    return this.#byId.get(id);
  }

  clear(): void {
    this.#byId.clear();
    this.#regroup();
  }

  /** Follows a configuration that entry `index` brought; newcomers are probed from `nextIndex` on. */
  adopt(membership: Membership, index: LogIndex, nextIndex: LogIndex, nowMs: number): void {
    const members = new Map(membership.members.map((member) => [member.id, member.voting]));
    for (const progress of this.#byId.values()) {
      if (members.has(progress.id)) continue;
      progress.voting = false;
      if (progress.leavingIndex === 0) progress.leavingIndex = index;
    }
    for (const [id, voting] of members) {
      const known = this.#byId.get(id);
      if (known !== undefined) known.voting = voting;
      else if (id !== this.#selfId) this.#byId.set(id, new Progress(id, voting, nextIndex, nowMs));
    }
    for (const { id, isWitness = false } of membership.members)
      if (id !== this.#selfId) this.#byId.get(id)!.isWitness = isWitness;
    this.#nonVotingIds = membership.members.filter(({ staysLearner }) => staysLearner).map(({ id }) => id);
    this.#selfVotes = members.get(this.#selfId) === true;
    this.#regroup();
  }

  /** Everyone, for display. */
  status(): PeerStatus[] {
    return this.#all.map((progress) => ({
      id: progress.id,
      voting: progress.voting,
      isWitness: progress.isWitness,
      leaving: progress.leavingIndex > 0,
      full: progress.full,
      loading: progress.loading,
      state: progress.state,
      matchIndex: progress.matchIndex,
      nextIndex: progress.nextIndex,
      inflightCount: progress.inflightCount,
      heardMs: progress.heardMs,
    }));
  }

  /** Stops telling a removed member. */
  forget(id: NodeId): void {
    this.#byId.delete(id);
    this.#regroup();
  }

  /**
   * The voter that is to lead next: one that has answered since `sinceMs` if there is any, then one that needs no snapshot, then one with room,
   * then one that is not loading, then one with much more disk space, then that whose log reaches furthest, then that which has answered last. Never a witness. Undefined if there is no other voter with data.
   */
  successor(sinceMs: number): Progress | undefined {
    let best: Progress | undefined;
    for (const voter of this.#voters)
      if (!voter.isWitness && (best === undefined || isRather(voter, best, sinceMs))) best = voter;
    return best;
  }

  /** How many voters a read round asks: as few as make a majority with the leader, or all. */
  askedForRead(asksAll: boolean): number {
    const own = this.#selfVotes ? 1 : 0;
    return asksAll ? this.#voters.length : ((this.#voters.length + own) >>> 1) + 1 - own;
  }

  /** Whether `peer` is one of the `count` voters that last answered in the shortest time. */
  isAmongQuickest(peer: Progress, count: number): boolean {
    if (!peer.voting) return false;
    let quicker = 0;
    let isBefore = true;
    for (let i = 0; i < this.#voters.length; i++) {
      const voter = this.#voterAt(i);
      if (voter === peer) isBefore = false;
      else if (voter.echoMs < peer.echoMs || (isBefore && voter.echoMs === peer.echoMs)) quicker++;
    }
    return quicker < count;
  }

  /** Counts those out whose answer to a round is overdue; true when there are any. */
  noteOverdueEchoes(nowMs: number): boolean {
    let any = false;
    for (let i = 0; i < this.#voters.length; i++) {
      const voter = this.#voterAt(i);
      if (!voter.isEchoOverdue(nowMs)) continue;
      voter.echoMs = Infinity;
      any = true;
    }
    return any;
  }

  /** Whether the leader and node `id` are a majority of the voters by themselves. */
  isMajorityWith(id: NodeId): boolean {
    const own = this.#selfVotes ? 1 : 0;
    const other = this.#byId.get(id)?.voting === true ? 1 : 0;
    return (own + other) * 2 > this.#voters.length + own;
  }

  /** Whether the logs of voters are full and no majority is left without them, this leader's log not being full. */
  isMajorityFull(silentSinceMs: number): boolean {
    let able = this.#selfVotes ? 1 : 0;
    let full = 0;
    for (let i = 0; i < this.#voters.length; i++) {
      const voter = this.#voterAt(i);
      if (voter.full) full++;
      else if (voter.heardMs > silentSinceMs) able++;
    }
    return full > 0 && able * 2 <= this.#voters.length + (this.#selfVotes ? 1 : 0);
  }

  /** Whether a majority of the voters are full, and have not stored everything before `index`. */
  isMajorityFullBefore(index: LogIndex): boolean {
    let count = 0;
    for (const voter of this.#voters) if (voter.full && voter.matchIndex < index - 1) count++;
    return count * 2 > this.#voters.length + (this.#selfVotes ? 1 : 0);
  }

  /** For `ReportedSpace`. A voter that is silent counts as the one with the least space. */
  majorityGrowthBytes(
    selfBytes: number,
    silentSinceMs: number,
    reported: ReportedBytes,
    lagBytes: LagBytes | null,
  ): number {
    const count = this.#begin(selfBytes);
    const unknown = -1;
    let leastBytes = selfBytes;
    for (let i = 0; i < this.#voters.length; i++) {
      const { heardMs, matchIndex } = this.#voterAt(i);
      const growthBytes = reported(this.#voterAt(i));
      this.#scratch[i] = unknown;
      if (growthBytes === null || heardMs <= silentSinceMs) continue;
      const bytes =
        growthBytes === Infinity ? Infinity : Math.max(0, growthBytes - (lagBytes?.(matchIndex) ?? 0));
      this.#scratch[i] = bytes;
      leastBytes = Math.min(leastBytes, bytes);
    }
    for (let i = 0; i < this.#voters.length; i++)
      if (this.#scratch[i] === unknown) this.#scratch[i] = leastBytes;
    return this.#majorityOf(count, selfBytes);
  }

  /** The least of `selfBytes` and what the followers have reported, without silent ones. */
  leastReportedBytes(selfBytes: number, silentSinceMs: number, reported: ReportedBytes): number {
    let leastBytes = selfBytes;
    for (const progress of this.#all)
      if (progress.heardMs > silentSinceMs) leastBytes = Math.min(leastBytes, reported(progress) ?? Infinity);
    return leastBytes;
  }

  /** The greatest index that a majority of voters has stored, the leader up to `selfIndex`. */
  majorityMatchIndex(selfIndex: LogIndex): LogIndex {
    const count = this.#begin(selfIndex);
    for (let i = 0; i < this.#voters.length; i++) this.#scratch[i] = this.#voterAt(i).matchIndex;
    return this.#majorityOf(count, selfIndex);
  }

  /** The greatest round that a majority of voters has echoed, the leader `selfRound`. */
  majorityRound(selfRound: number): number {
    const count = this.#begin(selfRound);
    for (let i = 0; i < this.#voters.length; i++) this.#scratch[i] = this.#voterAt(i).roundEchoed;
    return this.#majorityOf(count, selfRound);
  }

  /** The latest time since which a majority of voters has been heard from, the leader `nowMs`. */
  majorityHeardMs(nowMs: number): number {
    const count = this.#begin(nowMs);
    for (let i = 0; i < this.#voters.length; i++) this.#scratch[i] = this.#voterAt(i).heardMs;
    return this.#majorityOf(count, nowMs);
  }

  /** The latest end of a lease that a majority of voters respects. The leader does for as long as it leads. */
  majorityLeaseEndMs(): number {
    const count = this.#begin(Infinity);
    for (let i = 0; i < this.#voters.length; i++) this.#scratch[i] = this.#voterAt(i).leaseEndMs;
    return this.#majorityOf(count, 0);
  }

  /** Enters the leader's own value, behind the others'; returns the number of voters. */
  #begin(selfValue: number): number {
    if (!this.#selfVotes) return this.#voters.length;
    this.#scratch[this.#voters.length] = selfValue;
    return this.#voters.length + 1;
  }

  /** The greatest value that more than half of the `count` values reach. Without any voter the leader is on its own. */
  #majorityOf(count: number, selfValue: number): number {
    if (count === 0) return selfValue;
    // Insertion sort, descending: clusters have a handful of voters.
    const values = this.#scratch;
    for (let i = 1; i < count; i++) {
      const value = values[i] ?? 0;
      let at = i;
      for (; at > 0 && (values[at - 1] ?? 0) < value; at--) values[at] = values[at - 1] ?? 0;
      values[at] = value;
    }
    return values[count >>> 1] ?? 0;
  }

  #voterAt(i: number): Progress {
    return this.#voters[i] as Progress;
  }

  #regroup(): void {
    this.#all = [...this.#byId.values()];
    this.#voters = this.#all.filter((progress) => progress.voting);
    this.#learners = this.#all.filter(
      (progress) =>
        !progress.voting && progress.leavingIndex === 0 && !this.#nonVotingIds.includes(progress.id),
    );
    if (this.#scratch.length <= this.#voters.length)
      this.#scratch = new Float64Array(this.#voters.length * 2);
  }
}

/** By how much the data may grow on a follower, as it has reported; null if that is not known. */
export type ReportedBytes = (progress: Progress) => number | null;
/** What a follower has yet to store of the committed entries. */
export type LagBytes = (matchIndex: LogIndex) => number;

export const diskBytesOf: ReportedBytes = ({ growthBytes }) => growthBytes;
export const memoryBytesOf: ReportedBytes = ({ isWitness, memoryBytes }) => (isWitness ? null : memoryBytes);
export const capacityBytesOf: ReportedBytes = ({ capacityBytes, isWitness }) =>
  isWitness ? null : capacityBytes;

function leastBytesOf({ growthBytes, memoryBytes }: Progress): number {
  return Math.min(growthBytes ?? Infinity, memoryBytes ?? Infinity);
}

/** See `Peers.successor`. */
function isRather(one: Progress, other: Progress, sinceMs: number): boolean {
  const isInTouch = one.heardMs >= sinceMs;
  if (isInTouch !== other.heardMs >= sinceMs) return isInTouch;
  // A witness has no snapshot to send, and would wait forever for a successor that needs one.
  const needsSnapshot = one.state === "snapshot";
  if (needsSnapshot !== (other.state === "snapshot")) return !needsSnapshot;
  if (one.full !== other.full) return other.full;
  if (one.loading !== other.loading) return other.loading;
  const [oneBytes, otherBytes] = [leastBytesOf(one), leastBytesOf(other)];
  if (oneBytes > 2 * otherBytes || otherBytes > 2 * oneBytes) return oneBytes > otherBytes;
  return (
    one.matchIndex > other.matchIndex || (one.matchIndex === other.matchIndex && one.heardMs > other.heardMs)
  );
}
