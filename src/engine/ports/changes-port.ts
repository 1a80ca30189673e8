// What RAFT.CHANGES asks of the server: the recent changes of this shard's keys.

/** `keys`: names of changed keys, for client tracking. `events`: channels and messages of keyspace notifications, in turn. */
export type ChangeKind = "keys" | "events";

/** A reader's position. */
export interface ChangeCursor {
  /** Names one node's unbroken record; "" for a reader that begins now. */
  readonly bufferId: string;
  /** Counts the changes in that record. */
  readonly count: number;
  /** The revision of the keyspace, which is the same on all nodes of the shard. */
  readonly revision: number;
}

export interface ChangeBatch {
  readonly cursor: ChangeCursor;
  /** No change since the reader's cursor is missing. */
  readonly isComplete: boolean;
  readonly texts: readonly string[];
}

export interface ChangesPort {
  /** The error reply while this node cannot report changes; else null. */
  refusal(): string | null;
  /** Calls `done` once: when there are changes after `cursor`, or after `pollWaitMs`. With the id of the reading node, each key comes with its author (server/messaging/key-changes.ts). */
  read(
    kind: ChangeKind,
    cursor: ChangeCursor,
    readerId: number | null,
    done: (batch: ChangeBatch) => void,
  ): void;
}
