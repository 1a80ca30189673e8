// What a member of a cluster is given, and what it tells the node that it is part of.

import type { Archive } from "../../archive/shard-archive.ts";
import type { ExecutionEvents } from "../../engine/execution-events.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import type { HeartbeatThread } from "../../peer/heartbeats/heartbeat-thread.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { ShardEnvironment } from "../../coordination/member.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import type { ApplyMarkerStore } from "../../storage/notes/apply-marker.ts";
import type { SnapshotSize } from "../../storage/snapshots/snapshot-file.ts";
import type { IndexMemoryOptions } from "../search/index-memory.ts";
import type { Advertised, AnnounceableHosts } from "../membership/relocation.ts";
import type { SliceSchedulerOptions } from "../../base/slice-scheduler.ts";
import type { IndexFilesOptions } from "../search/index-files.ts";
import type { LinkEnvironment } from "../../peer/transport-options.ts";
import type { ClusterClock } from "../agreement/cluster-clock.ts";
import type { HistoryFault } from "../membership/history-fault.ts";

export interface ClusterMemberOptions
  extends
    ShardEnvironment,
    Pick<IndexMemoryOptions, "indexMarker" | "machineBytes">,
    Pick<IndexFilesOptions, "indexFilePace">,
    Pick<SliceSchedulerOptions, "sliceStepsMax"> {
  /** Speaks for this node while it is busy; none in a simulated world, where no work takes time. */
  readonly heartbeats?: HeartbeatThread | undefined;
  readonly clock: ClusterClock;
  readonly process: LinkEnvironment["process"];
  readonly disk: Disk;
  readonly files: NodeFiles;
  /** Left out where nothing is kept across restarts. */
  readonly applyMarker?: ApplyMarkerStore | undefined;
  /** Puts the snapshot at `path` in the place of the node's log and snapshot, durably. Throws DiskError. */
  readonly install: (path: string, size: SnapshotSize) => void;
  readonly advertised: Advertised;
  readonly announceableHosts?: AnnounceableHosts | undefined;
  /** Random for each start, so that a connection can be told to lead to this process. */
  readonly nonce: string;
  /** Begins to note on disk that the log is safe up to `commitIndex`. */
  readonly checkpoint: (commitIndex: LogIndex) => void;
  /** What this build can do (base/version.ts). */
  readonly featureLevel: number;
  /** Left out without `archive-url`. */
  readonly archive?: Archive | undefined;
  readonly events: MemberEvents;
}

export interface MemberEvents {
  /** `disposition` or the membership may have changed. */
  changed(): void;
  /** Replies have been written: let them leave. */
  repliesWritten(): void;
  /** A message was published; returns how many clients of this node got it. */
  readonly published: ExecutionEvents["published"];
  readonly restricted: ExecutionEvents["restricted"];
  readonly innerCalls: ExecutionEvents["innerCalls"];
  /** The users are those among `definitions` from now on. */
  /** `isNew`: the node was serving before the change. */
  usersChanged(definitions: Definitions, isNew: boolean): void;
  /** This node is a member no longer, and that is committed. */
  removed(): void;
  /** This node's log shows that a disk has been restored. May come again. */
  historyFault(fault: HistoryFault): void;
  /** Another process with this node's id answers at `address`. */
  duplicateFound(address: string): void;
  /** The disk failed in a way that no node may survive, or a command could not be applied. */
  failed(error: Error): void;
}
