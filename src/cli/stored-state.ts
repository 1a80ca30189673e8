// The state that a subcommand has replayed from a stopped node or an archive, and how it is written as a snapshot.

import type { Keyspace } from "../keyspace/keyspace.ts";
import { keyspaceChunks } from "../keyspace/snapshots/snapshot.ts";
import type { MembershipRecord } from "../raft/types.ts";
import type { Disk } from "../storage/disk/disk.ts";
import type { Owner } from "../storage/owner.ts";
import type { ChainPoint } from "../storage/log/record.ts";
import { type SnapshotSize, SnapshotWriter } from "../storage/snapshots/snapshot-file.ts";

/** The state after one entry. */
export interface ReplayedState {
  readonly keyspace: Keyspace;
  readonly point: ChainPoint;
  readonly membership: MembershipRecord;
}

/** Writes `state`, which must not change meanwhile, as a snapshot; durable at the end. */
export function* writeState(
  disk: Disk,
  { path, owner }: { readonly path: string; readonly owner: Owner },
  { keyspace, point, membership }: ReplayedState,
): Generator<void, SnapshotSize, undefined> {
  const writer = new SnapshotWriter(disk, path, { point, membership, owner });
  for (const chunk of keyspaceChunks(keyspace)) {
    writer.write(chunk);
    yield;
  }
  return writer.finish();
}
