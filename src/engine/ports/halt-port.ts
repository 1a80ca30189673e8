// What RAFT.HALT and RAFT.SKIP ask of the node.

/** How far a node has applied the log. */
export interface ApplyState {
  readonly nodeId: number;
  readonly appliedIndex: number;
  /** The last command that it may have answered, including earlier runs of the process. */
  readonly answeredIndex: number;
  readonly answeredPosition: number;
  /** The command at which it has halted; both 0 when it has not. */
  readonly haltIndex: number;
  readonly haltPosition: number;
  /** The revision of its keyspace; -1 while it loads its own files, and 0 from a version that does not report it. */
  readonly revision: number;
  /** The keys whose values it knows to be corrupt in its tier. */
  readonly corruptCount: number;
}

export interface SkipRequest {
  readonly index: number;
  readonly position: number;
  /** Skip although the command may have been acknowledged. */
  readonly isForced: boolean;
}

/** What these commands ask of a member. */
export interface HaltPort {
  readonly state: ApplyState;
  /** `done` is told an error reply, or null once the skip is committed. Only a leader is asked with `mayForward` false. */
  skip(request: SkipRequest, mayForward: boolean, done: (error: string | null) => void): void;
  /** Has this leader send member `nodeId` a snapshot that covers the entry at `index`, now or when asked again. An error reply, or null. */
  sendSnapshot(nodeId: number, index: number): string | null;
}
