// What a member of a cluster is given, and what it tells the node that it is part of.

import type { Archive } from "../archive/shard-archive.ts";
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { Random } from "../base/random.ts";
import type { ExecutionEvents } from "../commands/execution-events.ts";
import type { CommandTable } from "../commands/table.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import type { Definitions } from "../keyspace/definitions.ts";
import type { Network } from "../peer/connection.ts";
import type { HeartbeatThread } from "../peer/heartbeats/heartbeat-thread.ts";
import type { LogIndex } from "../raft/types.ts";
import type { NodeFiles } from "../storage/data-directory.ts";
import type { Disk } from "../storage/disk/disk.ts";
import type { ApplyMarkerStore } from "../storage/notes/apply-marker.ts";
import type { SnapshotSize } from "../storage/snapshots/snapshot-file.ts";
import type { ProxyTargetOptions } from "./followers/proxy-target.ts";
import type { IndexMemoryOptions } from "./index-memory.ts";
import type { Advertised } from "./membership/relocation.ts";
import type { SnapshotWorker } from "./snapshots/snapshot-worker.ts";

/** The other shards that were started together with this one, each with a node beside this one. */
export interface Siblings {
  readonly count: number;
  /** Where those nodes are that run now, as seen from this one's address: whoever else has their ports is none of them. */
  readonly running: (own: Address) => readonly Address[];
}
import type { MigrationLimits } from "./shard-coordination/stepwise-copy.ts";

export interface ClusterMemberOptions extends Pick<IndexMemoryOptions, "indexMarker" | "machineBytes"> {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly network: Network;
  /** Speaks for this node while it is busy; none in a simulated world, where no work takes time. */
  readonly heartbeats?: HeartbeatThread | undefined;
  readonly commands: CommandTable;
  readonly disk: Disk;
  readonly snapshotWorker: SnapshotWorker;
  readonly files: NodeFiles;
  /** Left out where nothing is kept across restarts. */
  readonly applyMarker?: ApplyMarkerStore | undefined;
  /** Puts the snapshot at `path` in the place of the node's log and snapshot, durably. Throws DiskError. */
  readonly install: (path: string, size: SnapshotSize) => void;
  readonly advertised: Advertised;
  /** Begins to note on disk that the log is safe up to `commitIndex`. */
  readonly checkpoint: (commitIndex: LogIndex) => void;
  /** What this build can do (base/version.ts). */
  readonly featureLevel: number;
  /** Left out where nobody has started nodes of other shards beside this one. */
  readonly siblings?: Siblings | undefined;
  /** The simulator makes them tiny. */
  readonly migrationLimits?: MigrationLimits | undefined;
  /** Left out without `archive-url`. */
  readonly archive?: Archive | undefined;
  /** Told of requests that were executed here for clients of other nodes. */
  readonly executedFor?: ProxyTargetOptions["executed"];
  readonly events: MemberEvents;
}

export interface MemberEvents {
  /** `disposition` or the membership may have changed. */
  changed(): void;
  /** Replies have been written: let them leave. */
  repliesWritten(): void;
  /** A message was published; returns how many clients of this node got it. */
  readonly published: ExecutionEvents["published"];
  readonly innerCalls: ExecutionEvents["innerCalls"];
  /** The users are those among `definitions` from now on. */
  usersChanged(definitions: Definitions): void;
  /** This node is a member no longer, and that is committed. */
  removed(): void;
  /** The disk failed in a way that no node may survive, or a command could not be applied. */
  failed(error: Error): void;
}

/** What becomes of a data command that comes to a member now. */
export type MemberDisposition = "serve" | "proxy" | "redirect" | "wait";
