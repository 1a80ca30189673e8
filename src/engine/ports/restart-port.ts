// The restart of this node's process, as RAFT.RESTART sees it. A *run* is one execution of `vlot restart`, named by a random id.

export interface RestartPort {
  readonly status: RestartStatus;
  /** Checks the executable and the options on the disk. From now on, only `run` may restart the node. */
  check(run: string, done: (result: CheckResult) => void): void;
  /** Checks them again, and begins the restart. `done` gets the error reply, or null. Does nothing if `run` has restarted the node already. */
  begin(run: string, done: (error: string | null) => void): void;
  /** Lets the feature level rise. */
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
}

/** The version of the executable on the disk, or the error reply. */
export type CheckResult = { readonly version: string } | { readonly error: string };
