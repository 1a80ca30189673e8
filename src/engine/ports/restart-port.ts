// The restart of this node's process, as RAFT.RESTART sees it. A *run* is one execution of `vlot restart`, named by a random id.

import type { NodeLinks } from "./restart-links.ts";

export interface RestartPort {
  readonly status: RestartStatus;
  /** Of the last `check`. Null if that has failed, or its executable does not tell its options. */
  readonly links: NodeLinks | null;
  /** Checks the executable and the options on the disk. From now on, only `run` may restart the node. */
  check(run: string, done: (result: CheckResult) => void): void;
  /** Checks them again, and begins the restart. `done` gets the error reply, or null. Does nothing if `run` has restarted the node already. */
  begin(run: string, done: (error: string | null) => void): void;
  /** Ends the hold on the feature level that this process has had since its restart. */
  finish(): void;
}

export interface RestartStatus {
  /** The same for all nodes that are restarted together, as those of `processes` are. */
  readonly process: string;
  /** As `vlot --version` prints it. */
  readonly version: string;
  /** The run that has checked the node last; "" for none. */
  readonly checkedBy: string;
  /** The run that has started this process; "" for none. */
  readonly restartedBy: string;
  /** `loading`: the node reads its files or receives a snapshot, which may take long. `ready` is as for /readyz. */
  readonly phase: "loading" | "unready" | "ready" | "stopping";
  /** The phase for people. */
  readonly text: string;
  /** The feature level of the shard, and the highest of the running build. 0.18 tells neither, and has no HOLD, RELEASE and LINKS. */
  readonly level: string;
  readonly buildLevel: string;
  /** `option`: this node's `max-feature-level` holds the level. Otherwise `cluster` after HOLD, or "". */
  readonly heldBy: string;
}

/** The version of the executable on the disk, or the error reply. */
export type CheckResult = { readonly version: string } | { readonly error: string };
