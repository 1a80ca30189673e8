// A snapshot file on its way from a leader to a follower, as the links see it: what names it, what its bytes are read from
// and written to, and what is asked of the node at either end. What is in the file is nobody's business here.

import type { LogIndex, NodeId, Term } from "../../raft/types.ts";

/** Names one snapshot file for good: two files with the same name are the same bytes. */
export interface SnapshotId {
  /** The last entry that the snapshot covers, and that entry's term. */
  readonly index: LogIndex;
  readonly term: Term;
  /** In `[1, snapshotBytesMax]`. */
  readonly sizeBytes: number;
  /** CRC-32 of the whole file. */
  readonly checksum: number;
}

/** No snapshot is larger: whoever claims more is not believed. */
export const snapshotBytesMax = 2 ** 40;

/** Whether both name the same bytes. */
export function isSameSnapshot(a: SnapshotId, b: SnapshotId): boolean {
  return a.index === b.index && a.term === b.term && a.sizeBytes === b.sizeBytes && a.checksum === b.checksum;
}

/** For the log. */
export function describeSnapshot({ index, sizeBytes }: SnapshotId): string {
  return `the snapshot at index ${index} (${sizeBytes} bytes)`;
}

/** An open snapshot file of the sender; stays readable until closed, also when the file is unlinked meanwhile. */
export interface SnapshotSource {
  readonly id: SnapshotId;
  /** Whether `read` can give these bytes now. If not, `ready` is called when that may have changed, unless it is closed before. */
  isReadable?(offset: number, length: number, ready: () => void): boolean;
  /** The follower could not use it. Without this, the host is told that its snapshot is in doubt. */
  rejected?(): void;
  /** Fills all of `into` with the bytes from `offset` on. May throw what the disk says. */
  read(into: Uint8Array, offset: number): void;
  /** Does not throw. */
  close(): void;
}

/** What the receiver writes to. */
export interface SnapshotSink {
  /** Takes the next bytes, which the caller keeps. `offset` is where the last ones ended. May throw what the disk says. */
  write(bytes: Uint8Array, offset: number): void;
  /** Abandons it: the file and what it holds may go. Does not throw. */
  discard(): void;
}

/** What the two ends of a delivery ask and tell the node. */
export interface SnapshotHost {
  /** Whether this node leads in `term`, still: a delivery ends with the leadership that began it. */
  leads(term: Term): boolean;
  /** The newest term this node knows: older leaders have nothing to deliver. */
  currentTerm(): Term;
  /** Whether the snapshot would bring this node forward. Asked all the time, also while it comes in. */
  wants(id: SnapshotId): boolean;
  /** Where to write the snapshot that begins to come in. May throw what the disk says. */
  create(id: SnapshotId): SnapshotSink;
  /**
   * All bytes have been written and their checksum is right. The sink is the node's from now on. It verifies and loads the
   * file, however long that takes, and then calls `installed` or `failed` of the receiver, be it at once. `from` and `term`
   * name the leader that delivered the last of it; the receiver's `status` knows if another has asked since.
   */
  complete(from: NodeId, term: Term, id: SnapshotId): void;
  /** Thrown by a source, by a sink or by `create`. That delivery has been given up; the node decides what else is to happen. */
  failed(error: unknown): void;
  /** This node's snapshot could not be read, or a follower could not use it: the file may be damaged. */
  doubted(): void;
}

/** A node that neither gives nor takes snapshots. */
export const noSnapshots: SnapshotHost = {
  leads: () => false,
  currentTerm: () => 0,
  wants: () => false,
  create: () => ({ write: () => undefined, discard: () => undefined }),
  complete: () => undefined,
  failed: () => undefined,
  doubted: () => undefined,
};
