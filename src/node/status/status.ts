// The numbers of a node that INFO shows: a picture of the moment, made on demand. The node fills it; who prints it knows
// only these records.

import type { Address } from "../../config/option.ts";
import type { LongWait } from "../../engine/requests/request.ts";
import type { PrefixCounts } from "../../keyspace/prefix-use.ts";
import type { BusyReport } from "../../peer/heartbeats/busy-report.ts";
import type { FormerMember } from "../../storage/notes/former-member.ts";
import type { ArchiveStatus } from "../archiving/archive-progress.ts";
import type { CrossShardStatus } from "../../coordination/cross-shard/status.ts";
import type { KeptFolder } from "../life/kept-folders.ts";
import type { LeaderHistory } from "./leader-history.ts";
import type { NamedCommand } from "../../state-machine/command-failure.ts";
import type { LoadingStatus } from "../replica/data-loading.ts";
import type { ScriptStatus } from "../../commands/scripting/status.ts";
import type { SlowSyncs } from "../replica/sync-statistics.ts";
import type { LinkState } from "../../peer/outgoing-link.ts";
import type { LogIndex, NodeId, Role, Term } from "../../raft/types.ts";
import type { StayingKey } from "../../keyspace/tier/replacement.ts";
import type { TierCounters } from "../../storage/tier/tier-directory.ts";
import type { Problem } from "../../base/problems.ts";
import type { LostWrites } from "../../storage/notes/replacement-note.ts";
import type { ForeignCall } from "../membership/foreign-calls.ts";
import type { DatabaseKey } from "../../keyspace/keyspace.ts";

/** The life of a node, in RedisRaft's words, and two of ours: `replacing` a node whose files are damaged, and `diverged` from its cluster. */
export type NodeState = "uninitialized" | "joining" | "replacing" | "diverged" | "loading" | "up";

/** Whether a node has its cluster's identity, history and time. */
export interface AgreementStatus {
  readonly problems: readonly Problem[];
  /** For how long it has made no progress with the log; 0 unless that is a problem. */
  readonly stalledMs: number;
  /** As `HistoryCheck.missingIndex`. */
  readonly missingIndex: LogIndex;
  /** As `ClusterClock.skewMs`. */
  readonly clockSkewMs: number;
  /** By how much the log's time is ahead of a majority of the clocks; 0 if it is not. */
  readonly timeAheadMs: number;
  /** As `Relocation.takenAddress`. */
  readonly takenAddress: string | null;
  /** As `Reachability.vanishedAddress`. */
  readonly vanishedAddress: Address | null;
  /** `bootstrap-expect` while the cluster has too few voters to serve; otherwise 0. */
  readonly awaitedVoterCount: number;
  /** As `JoinCheck.refusal`. */
  readonly joinRefusal: string | null;
  /** The address of a new member that knows no members yet; null on any other node. */
  readonly unreachedAddress: Address | null;
  /** Null unless the node has diverged. */
  readonly lostWrites: (LostWrites & { readonly path: string }) | null;
  /** Null unless a member of another cluster calls this node. */
  readonly foreignCall: ForeignCall | null;
}

/** Why what answers at a member's address is not accepted. */
export type Mismatch = "other-cluster" | "other-node" | "other-name" | "other-history";

export interface PeerStatus {
  /** Its place in the list of members, this node included; INFO numbers nodes so. */
  readonly position: number;
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
  /** Where clients reach it by TLS; 0 when they do not, or it is not known. */
  readonly tlsPort: number;
  /** Of the link to it. */
  readonly state: LinkState;
  readonly voting: boolean;
  /** It is a non-voting replica. */
  readonly staysLearner: boolean;
  readonly isSpare: boolean;
  readonly isWitness: boolean;
  readonly priority: number;
  /** Seconds since the link was last made, -1 when it never was. */
  readonly lastConnectedSeconds: number;
  /** Seconds since the link was lost; -1 while it is open, or if it never was. */
  readonly lostSeconds: number;
  /** Seconds since the last Raft message between it and the leader, if this node is the other of the two; else -1. */
  readonly silentSeconds: number;
  readonly connectErrors: number;
  readonly connects: number;
  /** Last log index known to be on its disk; only the leader knows, others say 0. */
  readonly matchIndex: LogIndex;
  /** Its log takes no commands, for want of space on its disk; only the leader knows. */
  readonly isFull: boolean;
  readonly mismatch: Mismatch | null;
  /** As in `StalledFollowers`. */
  readonly dropsLargePackets: boolean;
  /** The host from which it has opened a link to this node, while this node has none to it; otherwise "". */
  readonly callingHost: string;
}

/** As in snapshots/disk-space.ts. */
interface DiskStatus {
  readonly isNearlyFull: boolean;
  /** This node leads, and refuses commands that add data because of its own disk or those of a majority. */
  readonly refusesGrowth: boolean;
  readonly missingBytes: number;
  readonly reserveBytes: number;
}

/** As in space/memory-space.ts. */
interface MemoryStatus {
  readonly isProtected: boolean;
  readonly isNearlyFull: boolean;
  /** This node leads, and refuses commands that add data because of its own memory or that of a majority. */
  readonly refusesGrowth: boolean;
  readonly slackBytes: number | null;
}

export interface RaftStatus {
  readonly agreement: AgreementStatus;
  readonly disk: DiskStatus;
  readonly memory: MemoryStatus;
  /** 32 characters, or "" before INIT and JOIN. */
  readonly clusterId: string;
  /** 0 before INIT and JOIN. */
  readonly nodeId: NodeId;
  readonly state: NodeState;
  /** Null while the node is not part of a cluster. */
  readonly role: Role | null;
  /** Null while the node is not part of a cluster. */
  readonly voting: boolean | null;
  /** It is a non-voting replica. */
  readonly staysLearner: boolean;
  readonly isSpare: boolean;
  readonly isWitness: boolean;
  /** Its `leader-priority`, as the other members know it. */
  readonly priority: number;
  /** 0 for nobody. */
  readonly votedFor: NodeId;
  /** 0 when unknown. */
  readonly leaderId: NodeId;
  /** What the leader's heartbeat thread says; null while its main thread answers. */
  readonly busyLeader?: BusyReport | null;
  readonly currentTerm: Term;
  readonly leaders: Pick<LeaderHistory, "changes" | "count">;
  /** Other shards that have yet to get the newest users and functions; null where only the leader knows, or there are none. */
  readonly outdatedShards: number | null;
  /** What every member can do (base/version.ts); 0 before INIT and JOIN. */
  readonly clusterLevel: number;
  /** `vlot restart --hold` or this node's `max-feature-level` keeps the cluster below what its build can do. */
  readonly holdsLevel: boolean;
  readonly nodeCount: number;
  readonly votingNodeCount: number;
  /** Among the voters. */
  readonly witnessCount: number;
  /** As in membership/copies.ts. */
  readonly currentCopies: number | null;
  readonly awaitedIds: readonly NodeId[];
  /** As `SlowWitnesses.slowIds`. */
  readonly slowWitnessIds: readonly NodeId[];
  /** As `Witness.droppedForIds`; empty on a data node. */
  readonly droppedForIds: readonly NodeId[];
  /** Why a node that is looking for its cluster has none yet; "" on any other. */
  readonly joinStatus: string;
  /** Null unless the node waits for a cluster, and bootstraps none because its directory belonged to that member. */
  readonly formerMember: Pick<FormerMember, "nodeId" | "others"> | null;
  /** A function, because it reads the directory. */
  readonly keptFolders: () => readonly KeptFolder[];
  /** Every member but this node. */
  readonly peers: readonly PeerStatus[];
  /** Null when this node has its data, or is to have none. */
  readonly loading: LoadingStatus | null;
  /** The command at which this node has halted; null while it applies the log. */
  readonly halt: NamedCommand | null;
  readonly log: LogStatus;
  readonly snapshot: SnapshotStatus;
  /** Null without `archive-url`, and while the node is not part of a cluster. */
  readonly archive: ArchiveStatus | null;
  /** Null while the cluster is the only shard. */
  readonly crossShard: CrossShardStatus | null;
  readonly proxy: ProxyStatus;
  readonly counts: MessageCounts;
}

export interface LogStatus {
  readonly entryCount: number;
  readonly currentIndex: LogIndex;
  readonly commitIndex: LogIndex;
  readonly lastAppliedIndex: LogIndex;
  readonly fileBytes: number;
  /** At which its files are mapped: the runtime counts them as memory in use, and they are not. */
  readonly mappedBytes: number;
  /** This node's log takes no commands, for want of space on its disk. */
  readonly isFull: boolean;
  /** Bytes and count of entries held in memory besides the log's files. */
  readonly cacheBytes: number;
  readonly cacheEntries: number;
  /** Entries under way whose clients are connected here. */
  readonly clientAttachedEntries: number;
  readonly syncCount: number;
  readonly syncMaxMicros: number;
  readonly syncAverageMicros: number;
  readonly syncTotalMicros: number;
  /** How many syncs took no longer than so many microseconds each. */
  readonly syncSteps: readonly (readonly [micros: number, count: number])[];
  /** Null unless the latest sync, of the log or of term and vote, was slow. */
  readonly slowSyncs: SlowSyncs | null;
  /** What the last write waited for that took long to be committed by this leader; null when there was none. */
  readonly longWait: (LongWait & { readonly agoMs: number }) | null;
}

export interface SnapshotStatus {
  /** "" when there is none. */
  readonly fileName: string;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly sizeBytes: number;
  /** How long the last one took to make, -1 when none was made. */
  readonly tookSeconds: number;
  /** When that was, seconds since 1970; null when this process has made none. */
  readonly madeAtSeconds: number | null;
  /** Changes of the data that came after it. */
  readonly changesSince: number;
  /** Whether the last attempt succeeded; true before the first. */
  readonly isLastGood: boolean;
  readonly created: number;
  readonly received: number;
  /** Those of them that came as a difference. */
  readonly mergedCount: number;
  /** One is arriving from the leader. */
  readonly isReceiving: boolean;
  /** The one being made, null when none is. */
  readonly inProgress: {
    readonly lastIndex: LogIndex;
    readonly lastTerm: Term;
    readonly forSeconds: number;
  } | null;
}

export interface ProxyStatus {
  /** Passed to the leader. */
  readonly requests: number;
  /** Reads that this node answered itself, as a follower. */
  readonly answeredReads: number;
  readonly failedRequests: number;
  readonly failedResponses: number;
  readonly outstanding: number;
}

export interface MessageCounts {
  readonly appendEntriesReceived: number;
  readonly appendEntriesWithEntriesReceived: number;
  readonly installSnapshotReceived: number;
  /** How often applying was broken off to let other work go on. */
  readonly applyThrottled: number;
}

/** One database of the keyspace. */
export interface DatabaseStatus {
  readonly index: number;
  readonly keys: number;
  /** Keys with a deadline. */
  readonly expires: number;
  /** About the mean of what they have left; 0 without such keys. */
  readonly averageTtlMs: number;
}

export interface KeyspaceStatus {
  /** Those that hold keys. */
  readonly databases: readonly DatabaseStatus[];
  readonly expiredKeys: number;
  readonly evictedKeys: number;
  /** How long the data have been beyond maxmemory while keys were evicted, in all and this time, milliseconds. */
  readonly shortMs: number;
  readonly shortNowMs: number;
  /** Lookups by reading commands that found their key, and those that did not. */
  readonly hits: number;
  readonly misses: number;
  readonly scripts: ScriptStatus;
  /** Prefixes that should be pinned, each with the time since it was last counted. */
  readonly prefixes: readonly (Omit<PrefixCounts, "lastMs"> & { readonly agoMs: number })[];
  /** Null without an index. */
  readonly search: SearchStatus | null;
  /** Null if this node has had no tier since it loaded its data. */
  readonly tier: TierStatus | null;
}

/** The values of this node in memory and on disk. */
export interface TierStatus extends Readonly<TierCounters> {
  /** `tier-memory`, and what counts towards it. */
  readonly budgetBytes: number;
  readonly memoryBytes: number;
  readonly coldCount: number;
  readonly coldBytes: number;
  readonly coldPageCount: number;
  /** What cannot leave memory, and from which size on writes are refused; that may be Infinity. */
  readonly residentBytes: number;
  readonly residentLimitBytes: number;
  readonly largestStaying: readonly StayingKey[];
  readonly fileBytes: number;
  readonly deadBytes: number;
  /** Of the segments that only the checkpoint still needs. */
  readonly retainedBytes: number;
  /** Found by the scrub, and still in use. */
  readonly corruptPageCount: number;
  /** Keys that are corrupt on this node, and keys that are lost on all. */
  readonly corruptKeys: readonly DatabaseKey[];
  readonly lostKeys: readonly DatabaseKey[];
  /** Uses of keys that needed no cold value, and those that did. */
  readonly hits: number;
  readonly misses: number;
  /** The system's error code while the files cannot be written; else "". */
  readonly writeError: string;
}

/** The search indexes of this node. */
export interface SearchStatus {
  readonly indexCount: number;
  readonly bytes: number;
  readonly buildingCount: number;
  /** Changed keys that are not indexed yet. */
  readonly changedKeyCount: number;
  readonly failureCount: number;
  readonly suspendedNames: readonly string[];
}

/** Where INFO gets the node's numbers. */
export interface StatusSource {
  raftStatus(): RaftStatus;
  keyspaceStatus(): KeyspaceStatus;
  /** CONFIG RESETSTAT: the keyspace's counters begin at 0 again. */
  resetKeyspaceCounters(): void;
  /** Milliseconds of the longest sync of the log since this was last asked; 0 when there was none. */
  takeLongestSyncMs(): number;
}
