// Invariant 9, in one life of one node: the snapshot in force and the log are the whole state, whatever happens next. Each
// snapshot is looked at when it is put in force, made here or received, and at each start: as a power cut now would leave
// it, it must load to what the log gives at its index, with the configuration as of then. And the log goes on from there.

import type { ClusterMember } from "../../../src/node/member/cluster-member.ts";
import { type LoadedState, StateLoader } from "../../../src/state-machine/state-loader.ts";
import { storedSnapshot } from "../../../src/node/snapshots/held-checkpoint.ts";
import type { LogIndex, NodeId } from "../../../src/raft/types.ts";
import { type Disk, DiskError } from "../../../src/storage/disk/disk.ts";
import { StorageError } from "../../../src/storage/errors.ts";
import { SnapshotReader } from "../../../src/storage/snapshots/snapshot-file.ts";
import {
  installingName,
  snapshotPointOf,
  type StoredSnapshot,
} from "../../../src/storage/snapshots/snapshot-store.ts";
import { MemoryDisk } from "../../storage/memory-disk.ts";
import { dataPath } from "../world/virtual-process.ts";
import type { ClusterRecord } from "./cluster-record.ts";
import { Violation } from "./violation.ts";

const installingPath = `${dataPath}/node/snapshots/${installingName}`;
const tierPath = `${dataPath}/node/tier`;

export interface SnapshotWatchOptions {
  readonly name: string;
  readonly id: NodeId;
  readonly isWitness: boolean;
  readonly disk: MemoryDisk;
  readonly cluster: ClusterRecord;
}

export class SnapshotWatch {
  readonly #options: SnapshotWatchOptions;
  #path = "";
  #manifest: number | undefined;
  #coveredIndex: LogIndex = 0;

  constructor(options: SnapshotWatchOptions) {
    this.#options = options;
  }

  /** Everything up to here is in a snapshot on the disk, for sure. */
  get coveredIndex(): LogIndex {
    return this.#coveredIndex;
  }

  /** That of the leader's snapshot whose installation the next start would finish; 0 without one. */
  get installingIndex(): LogIndex {
    const { disk } = this.#options;
    if (disk.durable(installingPath) === null) return 0;
    return new SnapshotReader(durableCopy(disk, [installingPath]), installingPath, true).head.point.index;
  }

  /** Looks at the snapshot in force, if it is another than the last time, and at what the log has behind it. */
  look({ snapshots, replica }: ClusterMember): void {
    const { newest } = snapshots;
    if (newest !== null && (newest.path !== this.#path || newest.manifest !== this.#manifest))
      this.#lookAt(newest);
    const { firstIndex } = replica.log;
    if (firstIndex <= this.#coveredIndex + 1) return;
    throw new Violation(
      9,
      `${this.#options.name} has a log from entry ${firstIndex} on, and a snapshot up to entry ${this.#coveredIndex}`,
    );
  }

  #lookAt({ path, point, ...head }: StoredSnapshot): void {
    const { name, id, isWitness, cluster } = this.#options;
    if (isWitness !== (head.kind === "witness"))
      throw new Violation(21, `${name} relies on ${path}, which was made for a node with another role`);
    if (point.index <= this.#coveredIndex && path !== this.#path)
      throw new Violation(
        9,
        `${name} goes back from the snapshot at ${this.#coveredIndex} to that at ${point.index}`,
      );
    cluster.invariants.compacted(snapshotPointOf({ point, ...head }));
    cluster.log.note(point.index, point.term, point.crc, name);
    const loaded = this.#load(path);
    if (loaded !== null && !isWitness) cluster.reference.compareSnapshot(loaded, name);
    else if (loaded?.keyspace.databases.some(({ size }) => size > 0) === true)
      throw new Violation(21, `${name} is a witness and has keys in ${path}`);
    cluster.noteSnapshot(id, point.index, head.owner.nodeId);
    this.#path = path;
    this.#manifest = head.manifest;
    this.#coveredIndex = point.index;
  }

  /** What a power cut now would leave of the snapshot at `path`; null when somebody has damaged that. */
  #load(path: string): LoadedState | null {
    const { name, id, disk, cluster } = this.#options;
    const bytes = disk.durable(path);
    if (bytes === null) throw new Violation(9, `${name} relies on ${path}, whose name is not on the disk`);
    try {
      const tierPaths = disk.durableNames(tierPath).map((file) => `${tierPath}/${file}`);
      return loadedFrom(durableCopy(disk, [path, ...tierPaths]), path);
    } catch (error) {
      if (!(error instanceof StorageError || error instanceof DiskError)) throw error;
      if (cluster.damaged.has(id)) return null;
      const finding = error instanceof StorageError ? error.finding : error.message;
      throw new Violation(9, `${name} relies on ${path}, which is not whole on the disk: ${finding}`);
    }
  }
}

/** The state in the snapshot or checkpoint at `path`. Throws StorageError, or DiskError. */
export function loadedFrom(disk: Disk, path: string): LoadedState {
  const reader = new SnapshotReader(disk, path, true);
  const loader = new StateLoader(
    reader.head.kind === "witness" ? reader : storedSnapshot(disk, reader, false),
  );
  while (loader.step());
  return loader.result;
}

/** A disk with what is durable of some files. */
function durableCopy(original: MemoryDisk, paths: readonly string[]): Disk {
  const disk = new MemoryDisk();
  for (const path of paths) {
    disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
    disk.create(path, 0).close();
    disk.replace(path, original.durable(path)!);
  }
  return disk;
}
