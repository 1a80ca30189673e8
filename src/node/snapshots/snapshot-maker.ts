// Makes a snapshot out of files: loads the one before, applies the entries that followed, writes the next. It runs beside
// the node, in a process of its own (snapshot-process.ts), so the node never stops for it; the code that applies is the
// node's own, so a snapshot holds what every replica has at that entry. The same state can be written as an RDB file.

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
import { writeRdbFile } from "./rdb-file.ts";
import { dropsValuesOf, planForSkips, type Skip, skipsIn } from "../replica/skipped-commands.ts";
import { StateLoader } from "../replica/state-loader.ts";
import { StateMachine } from "../replica/state-machine.ts";
import type { TemporaryTier } from "../tier/temporary-tier.ts";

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

/** `snapshot` is what a node goes on from, `rdb` a file that Redis loads. */
export type SnapshotFormat = "snapshot" | "rdb";

/** What to make, in terms that travel between processes. */
export interface SnapshotTask extends StoredState {
  readonly format: SnapshotFormat;
  /** Where to write. */
  readonly path: string;
  /** The log grows faster than it should, or a client waits: the node's own work may have to wait. */
  readonly isUrgent: boolean;
  /** For the process that makes it, if the node has a tier. */
  readonly tier?: TemporaryTier | null;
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

/**
 * Makes the snapshot, which is whole and durable at `task.path` at the end. Pauses now and then, so that whoever runs it can
 * do something else or give it up. The node's files are read from `source`. Throws StorageError or DiskError.
 */
export function* makeSnapshot(
  disk: Disk,
  commands: CommandTable,
  task: SnapshotTask,
  source: Disk = disk,
): Generator<void, SnapshotSize, undefined> {
  const state = yield* replayedState(source, commands, task);
  if (task.format === "rdb") return yield* writeRdbFile(disk, task.path, state.keyspace);
  return yield* writeState(disk, task, state);
}

/** Writes `state`, which must not change meanwhile, as a snapshot; durable at the end. */
export function* writeState(
  disk: Disk,
  { path, owner }: Pick<SnapshotTask, "path" | "owner">,
  { keyspace, point, membership }: ReplayedState,
): Generator<void, SnapshotSize, undefined> {
  const writer = new SnapshotWriter(disk, path, { point, membership, owner });
  for (const chunk of keyspaceChunks(keyspace)) {
    writer.write(chunk);
    yield;
  }
  return writer.finish();
}

/** Reads the state back from a node's files; pauses and throws as `makeSnapshot` does. */
export function* replayedState(
  disk: Disk,
  commands: CommandTable,
  { owner, logDirectory, previous, founding, skips, toIndex }: StoredState,
): Generator<void, ReplayedState, undefined> {
  const machine = new StateMachine(commands);
  let point: ChainPoint = chainStart;
  let membership: MembershipRecord = { index: 0, membership: founding ?? emptyMembership };
  if (previous !== null) {
    const reader = new SnapshotReader(disk, previous);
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
