// Snapshots of this node, as local commands request and export them.

/** `snapshot` is a backup, and `rdb` a file that Redis loads. `member` is exactly what this node has applied, whether or not it leads. */
export type SnapshotFormat = "snapshot" | "rdb" | "member";

export interface SnapshotsPort {
  /** Takes a snapshot of the applied state; `done` is called when it is durable and has replaced the previous one. */
  save(done: (error: string | null) => void): void;
  /** A snapshot is being made. */
  readonly isSaving: boolean;
  /** Some caller of `save` is waiting. */
  readonly isRequested: boolean;
  /** When the last one was made, in seconds since 1970; null when this process has made none. */
  readonly lastSaveSeconds: number | null;
  /** On a leader, exports a snapshot that covers every write acknowledged so far; see RAFT.SNAPSHOT. */
  lendSnapshot(
    format: SnapshotFormat,
    done: (result: ExportedSnapshot | { readonly error: string }) => void,
  ): void;
  /** Whether `readSnapshot` can be called for these bytes now; always for an RDB file. If not, `ready` is called when it is to be asked again. */
  isSnapshotReadable(id: string, offset: number, count: number, ready: () => void): boolean;
  /** Up to `count` bytes of an exported snapshot from `offset` on, "" at the end; null if it has been released. */
  readSnapshot(id: string, offset: number, count: number): string | null;
  /** Releases an exported snapshot; false if there is none with that id. */
  giveBackSnapshot(id: string): boolean;
}

/** A snapshot that a client may read. */
export interface ExportedSnapshot {
  readonly id: string;
  /** The last entry of the log that it covers. */
  readonly index: number;
  readonly sizeBytes: number;
  /** CRC-32 of all bytes. */
  readonly checksum: number;
  /** Some of its keys may have lost values. */
  readonly mayLackValues?: boolean;
}
