// What a node is given, and what it tells those who run it.

import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { Random } from "../base/random.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import type { Network } from "../peer/connection.ts";
import type { HeartbeatThread } from "../peer/heartbeats/heartbeat-thread.ts";
import type { Disk } from "../storage/disk/disk.ts";
import type { ClusterMemberOptions, MemberEvents } from "./member/member-options.ts";
import type { Advertised } from "./membership/relocation.ts";

export interface ClusterNodeOptions extends Pick<
  ClusterMemberOptions,
  | "announceableHosts"
  | "applyMarker"
  | "archive"
  | "executedFor"
  | "firstSlots"
  | "indexFilePace"
  | "indexMarker"
  | "machineBytes"
  | "memoryBudget"
  | "migrationLimits"
  | "siblings"
  | "sliceStepsMax"
> {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly network: Network;
  /** For connections to an address that a client names, which must not prove the token. `network` if left out. */
  readonly outsideNetwork?: Network;
  /** Speaks for this node while it is busy; none in a simulated world, where no work takes time. */
  readonly heartbeats?: HeartbeatThread | undefined;
  readonly disk: Disk;
  readonly directory: string;
  readonly commands: CommandTable;
  /** What this build can do (base/version.ts). */
  readonly featureLevel: number;
  /** Where clients and nodes reach this one. */
  readonly advertised: Advertised;
  /** Left out for a node that copies nothing. */
  readonly copier?: OptionSource | undefined;
  readonly events: NodeEvents;
}

/** Gives a new node the options of its cluster. */
export interface OptionSource {
  /** The node has a token, and has not copied them yet. */
  readonly isPending: boolean;
  /** `done` gets why no member has answered, or null. With `mayRestart`, the process may restart instead. */
  copy(addresses: readonly Address[], mayRestart: boolean, done: (problem: string | null) => void): void;
}

export interface NodeEvents extends Pick<
  MemberEvents,
  "repliesWritten" | "published" | "restricted" | "innerCalls" | "usersChanged"
> {
  /** What `disposition` says may have changed: commands that waited may try again. */
  changed(): void;
  /** The node has left the cluster, its files are archived: end the process with status 0 once replies are out. */
  left(): void;
  /** The node must not go on: end the process at once, with a status other than 0. */
  failed(error: Error): void;
}
