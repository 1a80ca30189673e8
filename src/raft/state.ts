// The "State" box of Figure 3.1, with what the dissertation's later chapters add. This is the one record that the files
// of this room work on; the rules are theirs, only bookkeeping that keeps the record consistent is here.

import { assert } from "../base/assert.ts";
import type { Random } from "../base/random.ts";
import { MembershipHistory } from "./membership.ts";
import { termMax } from "./message-fault.ts";
import type { RaftOptions, RaftTuning } from "./options.ts";
import { Peers } from "./peers.ts";
import { Lease } from "./lease.ts";
import { RaftLog } from "./log.ts";
import { LeaseGrant } from "./lease-grant.ts";
import { ReadRounds } from "./read-rounds.ts";
import type {
  HardState,
  LogIndex,
  Membership,
  Message,
  NodeId,
  Role,
  Room,
  SnapshotPoint,
  Term,
} from "./types.ts";
import { noNode } from "./types.ts";
import { UncommittedBytes } from "./uncommitted.ts";

/** The first campaign is given this part of an election timeout, and up to twice that. */
const firstCampaignFraction = 8;
/** A full node waits so many election timeouts longer than others before it asks for an election. */
const fullPatience = 2;
/** And so many longer does one that led in vain: long enough for a full one to ask twice. */
const inVainPatience = 4;
/** A loading node waits so many election timeouts longer, which is the spread of the others' timeouts. */
const loadingPatience = 0.5;
/** After failed elections, timeouts grow to at most so many election timeouts. */
const backoffTimeoutsMax = 4;

export class RaftState {
  readonly id: NodeId;
  readonly random: Random;
  tuning: RaftTuning;
  /** The latest time handed in. */
  nowMs: number;

  // Persistent state on all servers; handed out to be stored before any message that depends on it leaves.
  currentTerm: Term;
  votedFor: NodeId;
  hardStateChanged = false;
  /** What this node has promised to leaders that read by lease. */
  readonly promise: LeaseGrant;
  readonly log: RaftLog;
  /** Derived from the log's membership entries. */
  readonly memberships: MembershipHistory;
  /** What this node could send in the place of entries that are compacted away. */
  readonly newestSnapshot: () => SnapshotPoint | null;

  // Volatile state on all servers.
  role: Role = "follower";
  leaderId: NodeId = noNode;
  commitIndex: LogIndex;
  appliedIndex: LogIndex;
  /** What this node's log has room for, as far as the core was told. */
  room: Room;
  /** As in RaftOptions. */
  readonly growthBytes: () => number;
  readonly memoryBytes: () => number;
  readonly capacityBytes: () => number;
  readonly unusedTierBytes: () => number;
  /** As told by `Raft.setLoading`. */
  isLoading = false;
  /** When a message of the current leader last came; `-Infinity` when there is none to be loyal to. */
  leaderHeardMs = -Infinity;
  /** Campaigns since a leader was last known. */
  campaigns = 0;
  /** Terms entered since a leader was last known. All but the current one had an election that failed. */
  termsWithoutLeader = 0;
  /** Since when a change of term or vote is on its way to the disk; null when none is. The election timer is paused meanwhile. */
  savingVoteSinceMs: number | null = null;
  /** This node led last and could commit nothing (`stepAsideInVain`); until something commits others go first. */
  ledInVain = false;
  /** Until then others go first too, and this node is no successor: its entries have not reached a majority (`stepAsideWithout`). */
  unfitUntilMs = -Infinity;
  /** When to ask for an election unless a leader is heard or a vote granted before. */
  electionDeadlineMs = 0;

  // Volatile state on followers: what the leader of this term has been told, and is to be told.
  /** Everything up to here is known to equal the leader's log. At least the commit index (Leader Completeness). */
  matchedIndex: LogIndex;
  acknowledgedIndex: LogIndex = 0;
  acknowledgedRound = 0;
  /** The highest commit index that this leader has sent, which may be beyond this node's log; 0 before it has sent any. */
  leaderCommit: LogIndex = 0;
  /** Highest round heard from the leader. */
  heardRound = 0;
  acknowledgementDue = false;

  // Volatile state on candidates.
  /** Who answered in this campaign, and how. */
  readonly votes = new Map<NodeId, boolean>();

  // Volatile state on leaders, reinitialized after election.
  /** nextIndex[] and matchIndex[]. */
  readonly peers: Peers;
  /** Index of the empty entry that opened this leader's term. */
  termStartIndex: LogIndex = 0;
  /** When it became leader. */
  ledSinceMs = 0;
  heartbeatDueMs = 0;
  /** Nobody wants anything of this node. */
  isResting = false;
  /** On a leader: the others are to learn without delay that everything up to here is committed. */
  announcedIndex: LogIndex = 0;
  readonly reads = new ReadRounds();
  readonly lease = new Lease();
  readonly uncommitted = new UncommittedBytes();
  /** The follower that is to become leader; proposals are refused meanwhile. */
  transferTarget: NodeId = noNode;
  transferDeadlineMs = 0;
  /** Before this a full leader asks nobody (again) to take over. */
  handOverDueMs = 0;
  /** There may be something to send to followers. */
  replicationDue = false;

  /** Messages to leave with the next Ready. */
  messages: Message[] = [];

  constructor(options: RaftOptions) {
    this.id = options.id;
    this.random = options.random;
    this.tuning = {
      electionTimeoutMs: options.electionTimeoutMs,
      heartbeatIntervalMs: options.heartbeatIntervalMs,
      appendMaxInflight: options.appendMaxInflight,
      appendMaxSizeBytes: options.appendMaxSizeBytes,
      appendWindowMaxBytes: options.appendWindowMaxBytes,
      uncommittedMaxBytes: options.uncommittedMaxBytes,
    };
    this.nowMs = options.nowMs;
    this.currentTerm = options.hardState.currentTerm;
    this.votedFor = options.hardState.votedFor;
    this.promise = new LeaseGrant(options.hardState.promisedMs ?? 0, this.currentTerm, options.nowMs);
    this.log = new RaftLog(options.log);
    this.memberships = new MembershipHistory(options.id, options.memberships);
    this.newestSnapshot = options.newestSnapshot;
    this.peers = new Peers(options.id);
    this.commitIndex = options.committedIndex;
    this.appliedIndex = options.appliedIndex ?? options.committedIndex;
    this.matchedIndex = options.committedIndex;
    this.room = options.room;
    this.growthBytes = options.growthBytes ?? (() => Infinity);
    this.memoryBytes = options.memoryBytes ?? (() => Infinity);
    this.capacityBytes = options.capacityBytes ?? (() => 0);
    this.unusedTierBytes = options.unusedTierBytes ?? (() => Infinity);
    this.resetElectionDeadline();
  }

  /** Moves the clock; a time before the latest one counts as that. A leader is never without an input for an election timeout, but it stood still. */
  advanceTo(nowMs: number): void {
    if (nowMs <= this.nowMs) return;
    if (this.role === "leader" && nowMs - this.nowMs >= this.tuning.electionTimeoutMs) this.reads.doubt();
    this.nowMs = nowMs;
  }

  /**
   * Draws a new election timeout from `[t, 1.5t)` (§3.4: randomized, so that split votes are rare and resolve quickly;
   * PreVote keeps them rarer still, so the spread can be small). Under load only one of two survivors may have the last
   * entry, and then nobody but that one can win: drawn from `[t, 2t)` it took 1.44 t in the median, so 1.25 t.
   * A full node leaves elections to the others and campaigns only when nobody else could win one meanwhile: when all are
   * full, or when its log alone reaches far enough. One that led in vain leaves them to full nodes too.
   */
  resetElectionDeadline(): void {
    const { electionTimeoutMs } = this.tuning;
    const timeoutMs = Math.max(electionTimeoutMs, this.backoffMs);
    this.#setElectionDeadline(timeoutMs, Math.ceil(timeoutMs / 2));
    if (this.letsOthersLead) this.electionDeadlineMs += inVainPatience * electionTimeoutMs;
    else if (this.isFull) this.electionDeadlineMs += fullPatience * electionTimeoutMs;
  }

  /** This node has stepped aside, and asks for an election only if no other node wins one. */
  get letsOthersLead(): boolean {
    return this.ledInVain || this.isUnfit;
  }

  get isUnfit(): boolean {
    return this.nowMs < this.unfitUntilMs;
  }

  /**
   * When to give up a campaign that nobody decides, or to ask again after one that was refused. Soon at first, for a
   * split vote should not cost a whole election timeout, and later each time, for answers may take long on slow disks.
   */
  resetCampaignDeadline(): void {
    const { electionTimeoutMs } = this.tuning;
    const soonMs = Math.ceil(electionTimeoutMs / firstCampaignFraction) * 2 ** Math.min(this.campaigns, 10);
    // PreVote needs no disk: a node that was cut off keeps asking at the usual pace.
    const backoffMs = this.role === "candidate" ? this.backoffMs : 0;
    const timeoutMs = Math.max(Math.min(electionTimeoutMs, soonMs), backoffMs);
    this.#setElectionDeadline(timeoutMs, timeoutMs);
  }

  /**
   * The least time that candidates and voters give the election of the current term: 0 for the first one, half an election timeout
   * after one failure, and twice as long after each further one. Otherwise votes that take longer than the timeout would never count.
   */
  get backoffMs(): number {
    if (this.termsWithoutLeader <= 1) return 0;
    const timeouts = Math.min(2 ** (this.termsWithoutLeader - 3), backoffTimeoutsMax);
    return Math.ceil(timeouts * this.tuning.electionTimeoutMs);
  }

  /**
   * Term and vote are durable, and the messages that waited for them have left. The election timer continues, with as much extra time as
   * the save took: the other nodes' disks may be as slow.
   */
  voteSaved(): void {
    const tookMs = this.nowMs - (this.savingVoteSinceMs ?? this.nowMs);
    this.savingVoteSinceMs = null;
    this.electionDeadlineMs += tookMs + Math.min(tookMs, backoffTimeoutsMax * this.tuning.electionTimeoutMs);
  }

  #setElectionDeadline(timeoutMs: number, spreadMs: number): void {
    this.electionDeadlineMs = this.nowMs + timeoutMs + this.random.below(spreadMs);
  }

  /** When this node asks for an election. A loading node lets the others go first, and so wins only if none of them can. */
  get electionDueMs(): number {
    return this.electionDeadlineMs + (this.isLoading ? loadingPatience * this.tuning.electionTimeoutMs : 0);
  }

  /** Milliseconds between heartbeats: as tuned, twice that at rest, but at least three within an election timeout. */
  get heartbeatIntervalMs(): number {
    const { heartbeatIntervalMs, electionTimeoutMs } = this.tuning;
    const wantedMs = this.isResting ? 2 * heartbeatIntervalMs : heartbeatIntervalMs;
    return Math.min(wantedMs, Math.max(1, Math.floor(electionTimeoutMs / 3)));
  }

  /** Whether a leader was heard within the minimum election timeout: then nobody else is helped to power (§4.2.3). */
  get hearsLeader(): boolean {
    return this.role === "leader" || this.nowMs - this.leaderHeardMs < this.tuning.electionTimeoutMs;
  }

  /** Whether this leader knows the commit index of the cluster: it has committed an entry of its own term (§6.4). */
  get hasCommittedInTerm(): boolean {
    return this.role === "leader" && this.commitIndex >= this.termStartIndex;
  }

  /** This node's log takes no commands: it leads only where nobody else can, and then for the sake of reads. */
  get isFull(): boolean {
    return this.room !== "all";
  }

  /** Whether this node may lead: as a voter, with room for the empty entry that opens a term. */
  get mayCampaign(): boolean {
    if (this.room === "none" || this.currentTerm >= termMax) return false;
    return this.memberships.selfMayCampaign(this.commitIndex);
  }

  /** Why this leader's log, or those of a majority, cannot take a command; null when they can. */
  get fullness(): "no-room" | "majority-full" | null {
    if (this.isFull) return "no-room";
    return this.isMajorityFull ? "majority-full" : null;
  }

  /** As `Peers.isMajorityFull`. */
  get isMajorityFull(): boolean {
    return this.peers.isMajorityFull(this.nowMs - this.tuning.electionTimeoutMs);
  }

  /** Whether the effective configuration may still be overwritten: then no other may follow it (§4.1). */
  get isMembershipPending(): boolean {
    return this.memberships.effectiveIndex > this.commitIndex;
  }

  /**
   * Whether this leader takes no proposals, as another node shall lead: it was asked for that, it is a witness, or it is no member any more.
   * What it appended behind its own removal might commit without it, and nobody here would hear of that.
   */
  get isHandingOver(): boolean {
    if (this.role !== "leader") return false;
    return (
      this.transferTarget !== noNode || !this.memberships.isMember(this.id) || this.memberships.selfIsWitness
    );
  }

  enterTerm(term: Term): void {
    assert(term <= termMax, "a term of at most 2^52");
    this.currentTerm = term;
    this.termsWithoutLeader++;
    this.votedFor = noNode;
    this.hardStateChanged = true;
  }

  /** The current term has a leader, this node or another. */
  leaderEstablished(): void {
    this.campaigns = 0;
    this.termsWithoutLeader = 0;
    this.promise.leaderElected(this.currentTerm);
  }

  voteFor(id: NodeId): void {
    this.votedFor = id;
    this.hardStateChanged = true;
  }

  /** To be stored now. */
  get hardState(): HardState {
    const { currentTerm, votedFor } = this;
    const promisedMs = this.promise.toStore(this.nowMs);
    return promisedMs === 0 ? { currentTerm, votedFor } : { currentTerm, votedFor, promisedMs };
  }

  /** All up to `index` is committed; true if that covers a configuration for the first time. */
  commitTo(index: LogIndex): boolean {
    const previousIndex = this.commitIndex;
    this.commitIndex = index;
    this.ledInVain = false;
    if (this.matchedIndex < index) this.matchedIndex = index;
    return this.memberships.commit(previousIndex, index);
  }

  /** `snapshot`, which reaches beyond the commit index, takes the place of the log and of the state machine's state. */
  restore(snapshot: SnapshotPoint): void {
    this.log.restore(snapshot);
    this.memberships.restore(snapshot.membership);
    this.commitTo(snapshot.index);
    this.appliedIndex = snapshot.index;
  }

  /** Confirms the read rounds that a majority has echoed: one more echo has come, or it takes fewer of them. */
  confirmReads(): void {
    if (this.reads.isPending) this.reads.confirm(this.peers.majorityRound(this.reads.round));
  }

  get committedMembership(): Membership {
    return this.memberships.committed(this.commitIndex);
  }
}
