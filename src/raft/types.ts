// The records that cross the border of the Raft core: what a node stores, sends and hears. Names are those of the
// dissertation's Figure 3.1. Nothing here, nor anything in this room, knows bytes, sockets, files, clocks or Redis.

/** A term number, from 1; 0 before the first election. */
export type Term = number & { readonly _kind?: "term" };
/** A position in the log, from 1; 0 stands before the first entry. */
export type LogIndex = number & { readonly _kind?: "index" };
/** Identifies one life of one node in one cluster, in `[1, 2^31)`; never reused. 0 means none. */
export type NodeId = number & { readonly _kind?: "node" };

/**
 * No log has an entry beyond this index: 142 years at a million entries a second, and far from where arithmetic on doubles ceases to be
 * exact.
 */
export const logIndexMax: LogIndex = 2 ** 52;

export const noNode: NodeId = 0;
export const nodeIdMax: NodeId = 2 ** 31 - 1;

/** Whether `value` names a node: an integer in `[1, 2^31)`. */
export function isNodeId(value: unknown): value is NodeId {
  return typeof value === "number" && Number.isInteger(value) && value >= 1 && value <= nodeIdMax;
}

/** Longest host of a member, in UTF-16 units; no DNS name is longer. */
export const hostLengthMax = 255;

/** One node of the cluster. A member that does not vote is a learner. */
export interface Member {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
  readonly voting: boolean;
  /** A non-voting replica: a learner that is not promoted when it has caught up. From feature level 13 on. */
  readonly staysLearner?: true;
  /** With `staysLearner`: it is kept to take the place of a voter (node/membership/voter-count.ts). From feature level 17 on. */
  readonly isSpare?: true;
  /** It stores the log and has no data, so it leads only to pass its entries on. It keeps this role for life. From feature level 17 on. */
  readonly isWitness?: true;
}

/** How many of the voters are witnesses. */
export function witnessCountOf(members: readonly Member[]): number {
  return members.filter(({ isWitness, voting }) => voting && isWitness).length;
}

/** False for a learner that has yet to catch up and be promoted, and for a node that is no member. */
export function hasFinalRole(
  member: { readonly voting: boolean; readonly staysLearner?: boolean } | undefined,
): boolean {
  return member !== undefined && (member.voting || member.staysLearner === true);
}

/** A node that is to become a member. */
export type Newcomer = Omit<Member, "voting">;

/** The whole configuration of the cluster, as one log entry carries it (dissertation §4.1). */
export interface Membership {
  readonly members: readonly Member[];
  /** Every id that ever was a member, so that none is given out twice. Holds the members' ids too. */
  readonly usedIds: readonly NodeId[];
  /** Those of `usedIds` that a leader has removed for their silence, and not at an operator's request. From feature level 18 on. */
  readonly timedOutIds?: readonly NodeId[];
  /** The feature level at which the cluster runs (base/version.ts); it never goes down. Left out for level 1. */
  readonly level?: number;
  /** `bootstrap-expect`, until the cluster has had that many voters or an operator has reduced them. From feature level 18 on. */
  readonly expectedVoters?: number;
  /** In the one entry by which an operator sets the time back to its stamp. */
  readonly timeReset?: TimeReset;
  /** In the one entry by which an operator skips a command (state-machine/skipped-commands.ts). It means nothing to the core. */
  readonly skip?: SkipDecision;
}

/** With `loss`, no command is skipped and the position is 0. */
export interface SkipDecision extends CommandPosition {
  readonly loss?: Loss;
}

/** Keys that are lost from the start of an entry on. From feature level 17 on. */
export interface Loss {
  readonly keys: readonly { readonly dbIndex: number; readonly key: string }[];
  /** No command after this one had been answered. */
  readonly answered: CommandPosition;
}

/** Its entry is the only kind whose stamp may be earlier than the one before. From feature level 17 on. */
export interface TimeReset {
  /** The log's time until then. */
  readonly fromMs: number;
  /** Expiry times move with the clock. */
  readonly keepsTtls: boolean;
}

/** Whether `entry` may follow an entry with that stamp. */
export function followsInTime(entry: Entry, previousStampMs: number): boolean {
  return entry.stampMs >= previousStampMs || entry.membership?.timeReset !== undefined;
}

/** Where a command stands in the log. */
export interface CommandPosition {
  readonly index: LogIndex;
  /** Among the commands of that entry, from 1. 0 is the place before the first. */
  readonly position: number;
}

/** Whether `a` comes later in the log than `b`. */
export function isAfter(a: CommandPosition, b: CommandPosition): boolean {
  return a.index > b.index || (a.index === b.index && a.position > b.position);
}

export const emptyMembership: Membership = { members: [], usedIds: [] };

/** What every member can do, so that entries and messages may rely on it. */
export function levelOf(membership: Membership): number {
  return membership.level ?? 1;
}

/** A configuration and the log entry that brought it; index 0 for a founder's, which is in no entry. */
export interface MembershipRecord {
  readonly index: LogIndex;
  readonly membership: Membership;
}

/**
 * What a snapshot covers (dissertation §5.1): everything up to the entry at `index`, whose term and stamp the log goes on
 * from, and the newest configuration as of then. The state itself is the node's business. No log is compacted before it
 * holds a configuration.
 */
export interface SnapshotPoint {
  readonly index: LogIndex;
  readonly term: Term;
  readonly stampMs: number;
  readonly membership: MembershipRecord;
}

/**
 * What an entry is for. `empty` opens a leader's term, `command` carries clients' commands, `clock` only moves the
 * replicated time, `membership` replaces the configuration.
 */
export type EntryKind = "empty" | "command" | "clock" | "membership";

/** One log entry. The core reads everything but `record`, which is storage's business. */
export class Entry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  /** The leader's wall clock when it proposed, in milliseconds; never goes back along the log. */
  readonly stampMs: number;
  /** Present exactly when `kind` is `membership`. */
  readonly membership: Membership | null;
  /**
   * The entry's bytes, opaque to the core: header room and body for an entry proposed here, a complete record for one
   * that came from a peer, null for one that has no body or only a membership. Owned by whoever made it; valid until
   * the `Ready` that carries the entry has been handled.
   */
  readonly record: Uint8Array | null;

  constructor(
    index: LogIndex,
    term: Term,
    kind: EntryKind,
    stampMs: number,
    membership: Membership | null,
    record: Uint8Array | null,
  ) {
    this.index = index;
    this.term = term;
    this.kind = kind;
    this.stampMs = stampMs;
    this.membership = membership;
    this.record = record;
  }
}

/** What must be on disk before any message that depends on it leaves the node (Figure 3.1, persistent state). */
export interface HardState {
  readonly currentTerm: Term;
  readonly votedFor: NodeId;
  /** So long, in milliseconds, a promise may bind the node once it has started again (lease-grant.ts). Left out when none does. */
  readonly promisedMs?: number;
}

/** The stored log as the core may see it. Entries handed out in a `Ready` appear here once the node has appended them. */
export interface LogView {
  /** Index of the oldest entry kept; `lastIndex + 1` when none is. */
  readonly firstIndex: LogIndex;
  /** 0 when there never was an entry. */
  readonly lastIndex: LogIndex;
  /** Stamp of the newest entry, also of one that only a snapshot still covers; 0 when there never was an entry. */
  readonly lastStampMs: number;
  /** Term of the entry at `index`, for `index` in `[firstIndex - 1, lastIndex]`; 0 for index 0. */
  termAt(index: LogIndex): Term;
  /**
   * The greatest index such that the entries `[from, result]` hold at most `sizeBytesMax` bytes together; at least
   * `from`, so that one huge entry still travels. `from` is in `[firstIndex, lastIndex]`.
   */
  lastIndexWithin(from: LogIndex, sizeBytesMax: number): LogIndex;
}

/**
 * What a node's log has room for: everything; only `control` entries, which are the empty entry of a term and
 * configurations; or nothing at all. A node without room for everything is *full*.
 */
export type Room = "all" | "control" | "none";

interface MessageBase {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

export interface AppendEntries extends MessageBase {
  /**
   * Set by the receiver, and never sent: from this index on, or from before it if it is `prevLogIndex`, its log has other entries with the
   * same terms. A term can have two leaders if a restored disk has forgotten a vote.
   */
  readonly forkIndex?: LogIndex;
  readonly kind: "AppendEntries";
  readonly prevLogIndex: LogIndex;
  readonly prevLogTerm: Term;
  /**
   * The entries are `(prevLogIndex, lastEntryIndex]`; equal to `prevLogIndex` in a heartbeat. An outgoing message names
   * the range only and the transport reads the bytes from the log; an incoming one holds `entries`.
   */
  readonly lastEntryIndex: LogIndex;
  readonly entries: readonly Entry[];
  readonly leaderCommit: LogIndex;
  /** Leadership round, echoed in the response: proof that the sender led when the round began (dissertation §6.4). */
  readonly round: number;
  /** Asks the follower to elect nobody else for so many milliseconds from now on (lease.ts). Left out when nothing is asked. */
  readonly promiseMs?: number;
  /** Goes with `promiseMs`, and is echoed: until when the leader may count on that, by its own clock, in milliseconds. */
  readonly leaseEndMs?: number;
}

export interface AppendEntriesResponse extends MessageBase {
  readonly kind: "AppendEntriesResponse";
  readonly success: boolean;
  /** On success: all entries up to here match the leader's and are on the follower's disk. */
  readonly matchIndex: LogIndex;
  /** On failure: the `prevLogIndex` that did not match. */
  readonly rejectedIndex: LogIndex;
  /** On failure: where to go on looking, and the term there (fast backtracking, dissertation §3.5 end). */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
  readonly round: number;
  /** The follower's log has no room for commands: they are not to be sent before it says otherwise, unless no majority is left. */
  readonly full: boolean;
  /** The follower has promised to elect nobody else: the latest `leaseEndMs` of this term. Left out when it was not asked to. */
  readonly leaseEndMs?: number;
  /** For people: how many milliseconds the follower's disk took, when that was long. */
  readonly diskMs?: number;
  /** The follower could not serve soon as a leader (`Raft.setLoading`, `Raft.stepAsideWithout`). From feature level 16 on. */
  readonly loading?: true;
  /** By how much the data may still grow on the follower's disk. Left out while that is no concern. From feature level 17 on. */
  readonly growthBytes?: number;
  /** The same for its memory. From feature level 18 on. */
  readonly memoryBytes?: number;
  /** With that: the size of the data at which its memory would be used up; never 0. From feature level 19 on. */
  readonly capacityBytes?: number;
  /** With that, if it has a tier: what more values may take of its memory before some move to disk; never 0. From feature level 20 on. */
  readonly unusedTierBytes?: number;
}

export interface RequestVote extends MessageBase {
  readonly kind: "RequestVote";
  /** PreVote asks whether an election could be won; `term` is then the one that would be campaigned in. */
  readonly preVote: boolean;
  readonly lastLogIndex: LogIndex;
  readonly lastLogTerm: Term;
  /** Set when the old leader asked for this election: voters do not wait for its timeout (dissertation §3.10). */
  readonly leadershipTransfer: boolean;
  /** What TimeoutNow said. */
  readonly releasedMs?: number;
}

export interface RequestVoteResponse extends MessageBase {
  readonly kind: "RequestVoteResponse";
  readonly preVote: boolean;
  readonly voteGranted: boolean;
}

/** Tells the most caught-up follower to start an election at once (dissertation §3.10). */
export interface TimeoutNow extends MessageBase {
  readonly kind: "TimeoutNow";
  /** The leader gives back the promises for leases that end by then (`AppendEntries.leaseEndMs`). Left out when it has none. */
  readonly releasedMs?: number;
}

/**
 * A snapshot for a follower that lacks what the leader's log has no more (dissertation §5, Figure 5.3, without the chunks).
 * An outgoing message orders its delivery, again with each heartbeat: a node that is at it already has nothing to do. An
 * incoming one says that all of its bytes have arrived and are sound. It is answered as AppendEntries is.
 */
export interface InstallSnapshot extends MessageBase {
  readonly kind: "InstallSnapshot";
  readonly snapshot: SnapshotPoint;
}

export type Message =
  AppendEntries | AppendEntriesResponse | RequestVote | RequestVoteResponse | TimeoutNow | InstallSnapshot;

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/**
 * What the node must do next, in this order: store `hardState` durably if there is one; put `snapshot`, if there is one,
 * durably in the place of the whole log and of the state machine's state; append `entries` to the log (dropping what they
 * overwrite) and start their sync; send `messages`; apply up to `commitIndex`; answer the reads of rounds up to
 * `confirmedRound`. The hard state may be synced in the background, if the messages wait for it and no entry or snapshot gets to the disk
 * before its term. One object is reused: it is valid until the next call into the core.
 */
export interface Ready {
  readonly hardState: HardState | null;
  /** One that was handed in with an InstallSnapshot. The log is empty then and goes on behind it; all up to it is applied. */
  readonly snapshot: SnapshotPoint | null;
  readonly entries: readonly Entry[];
  /** Every message may leave as soon as `hardState` and `snapshot` are durable and `entries` are readable in the log. */
  readonly messages: readonly Message[];
  readonly commitIndex: LogIndex;
  /** Highest read round that a majority has confirmed in this term; 0 when none. A node that stops leading forgets its reads. */
  readonly confirmedRound: number;
}
