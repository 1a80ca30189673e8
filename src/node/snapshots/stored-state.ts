// The state in a node's files, for the subcommands that work on a stopped node or on an archive: loads the snapshot, and applies the entries
// that follow it with the node's own code. And writes such a state as a snapshot.

import type { CommandTable } from "../../engine/table.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { keyspaceChunks } from "../../keyspace/snapshots/snapshot.ts";
import { emptyMembership, type LogIndex, type Membership, type MembershipRecord } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import { foundingMembership } from "../../storage/notes/identity.ts";
import type { Owner } from "../../storage/owner.ts";
import { type ChainPoint, chainStart } from "../../storage/log/record.ts";
import { SnapshotReader, type SnapshotSize, SnapshotWriter } from "../../storage/snapshots/snapshot-file.ts";
import { storedEntries } from "../../storage/log/stored-entries.ts";
import { bodyOf } from "../../storage/log/record.ts";
import { dropsValuesOf, planForSkips, type Skip, skipsIn } from "../replica/skipped-commands.ts";
import { StateLoader } from "../replica/state-loader.ts";
import { StateMachine } from "../replica/state-machine.ts";
import { storedSnapshot } from "./held-checkpoint.ts";

/** Where a state stands in a node's files. */
export interface StoredState {
  readonly owner: Owner;
  readonly logDirectory: string;
  /** Path of the snapshot in force; null when the log holds everything. */
  readonly previous: string | null;
  /** The first configuration, on the node that founded the cluster. */
  readonly founding: Membership | null;
  /** Those in the whole log, also behind `toIndex`. */
  readonly skips: readonly Skip[];
  /** The last entry to cover; durable, and what the snapshot in force covers at least. */
  readonly toIndex: LogIndex;
}

/** The state in a node's files after the entry at `toIndex`. */
export function storedStateIn(
  { identity, hardState, log, snapshots }: Pick<NodeFiles, "identity" | "hardState" | "log" | "snapshots">,
  toIndex: LogIndex,
): StoredState {
  const { clusterId, nodeId } = identity;
  return {
    owner: { clusterId, nodeId },
    logDirectory: log.directory,
    previous: snapshots.newest?.path ?? null,
    founding: foundingMembership(identity, hardState.level),
    skips: skipsIn(log.memberships()),
    toIndex,
  };
}

/** The state after one entry. */
export interface ReplayedState {
  readonly keyspace: Keyspace;
  readonly point: ChainPoint;
  readonly membership: MembershipRecord;
}

/** Entries applied between two pauses. */
const entriesPerStep = 256;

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

/** Reads the state back from a node's files; pauses now and then. Throws StorageError or DiskError. */
export function* replayedState(
  disk: Disk,
  commands: CommandTable,
  { owner, logDirectory, previous, founding, skips, toIndex }: StoredState,
): Generator<void, ReplayedState, undefined> {
  const machine = new StateMachine(commands);
  let point: ChainPoint = chainStart;
  let membership: MembershipRecord = { index: 0, membership: founding ?? emptyMembership };
  if (previous !== null) {
    const reader = storedSnapshot(disk, new SnapshotReader(disk, previous, true));
    const loader = new StateLoader(reader, dropsValuesOf(skips, reader.head.point.index));
    while (loader.step()) yield;
    machine.restore(loader.result);
    ({ point, membership } = loader.result.head);
  }
  const entries = storedEntries({ disk, directory: logDirectory, owner, after: point, toIndex });
  for (const { entry, point: reached } of entries) {
    machine.beginEntry(entry, planForSkips(skips, entry.index));
    if (entry.kind === "command" && entry.record !== null) machine.runBody(bodyOf(entry.record));
    if (entry.membership !== null) membership = { index: entry.index, membership: entry.membership };
    point = reached;
    if (entry.index % entriesPerStep === 0) yield;
  }
  return { keyspace: machine.keyspace, point, membership };
}
