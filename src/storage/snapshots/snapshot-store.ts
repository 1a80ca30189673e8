// The snapshots of a node. One is in force: together with the log from behind it, it is the whole state. It is replaced in
// two ways, and each begins with a file that is whole, verified and durable under another name:
//
//   compaction    <name>.new ──rename──► <index>.snapshot       the log stays, and loses what is covered afterwards
//   installation  <name>.new ──rename──► installing ──log made anew──► <index>.snapshot
//
// An installed one comes from the leader because this node's log does not reach it, or holds something else there; so it
// takes the place of the log too. While `installing` is there, the log counts for nothing, and a start finishes the work.

import { assert } from "../../base/assert.ts";
import type { LogIndex, SnapshotPoint } from "../../raft/types.ts";
import { type Disk, type DiskFile, failureOf, type SyncEnded, unlessMissing } from "../disk/disk.ts";
import { StorageError } from "../errors.ts";
import type { ChainPoint } from "../log/record.ts";
import type { DiskReserve } from "../disk/disk-reserve.ts";
import { RemovedFiles } from "../disk/removed-files.ts";
import type { SnapshotHead, SnapshotSize } from "./snapshot-file.ts";
import { type ReadFile, snapshotDamaged, SnapshotReader } from "./snapshot-file.ts";

/** A snapshot under its final name. */
export interface StoredSnapshot extends SnapshotHead {
  readonly path: string;
  readonly sizeBytes: number;
  /** CRC-32 of the file; null until somebody has read all of it. */
  readonly checksum: number | null;
}

/** A snapshot that somebody reads; the file may have lost its name. Any method may throw DiskError but `close`. */
export type SnapshotFile = Pick<DiskFile, "read" | "close">;

/** The file of the snapshot in force, or of one that was, as long as it is read. */
interface Holding {
  readers: number;
  /** Open since it was removed; null before. */
  removed: DiskFile | null;
}

export const installingName: string = "installing";
export const unfinishedEnd: string = ".new";

/** The snapshots in one directory; see the file's header. Calls may throw DiskError. */
export class SnapshotStore {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly clusterId: string;
  #newest: StoredSnapshot | null = null;
  #installing: StoredSnapshot | null = null;
  /** Of the newest. */
  #holding: Holding = { readers: 0, removed: null };
  readonly #removed: RemovedFiles;
  #unfinishedCount = 0;
  #isClosed = false;

  private constructor(disk: Disk, directory: string, clusterId: string, reserve?: DiskReserve) {
    this.#removed = new RemovedFiles(reserve);
    this.#disk = disk;
    this.#directory = directory;
    this.clusterId = clusterId;
  }

  /**
   * Opens the snapshots in `directory`, which need not exist, and removes what was not completed. Throws StorageError when
   * the one in force is no such file, DiskError when the disk refuses.
   */
  static open(disk: Disk, directory: string, clusterId: string, reserve?: DiskReserve): SnapshotStore {
    const store = new SnapshotStore(disk, directory, clusterId, reserve);
    const names = disk.list(directory);
    // What a killed process renamed shows, but may not be durable yet.
    if (names.length > 0) disk.syncDirectory(directory);
    for (const name of names) if (name.endsWith(unfinishedEnd)) disk.remove(`${directory}/${name}`);
    const newest = names.findLast((name) => snapshotIndexOfName(name) !== null);
    if (names.includes(installingName)) store.#installing = store.#read(`${directory}/${installingName}`);
    else if (newest !== undefined) store.#newest = store.#read(`${directory}/${newest}`);
    store.#removeOthers();
    return store;
  }

  /** The one in force; null when the log holds everything. */
  get newest(): StoredSnapshot | null {
    return this.#newest;
  }

  /** The same as the Raft core knows it. */
  get newestPoint(): SnapshotPoint | null {
    return this.#newest === null ? null : snapshotPointOf(this.#newest);
  }

  /** The one that is to take the place of the log; null when that is not under way. */
  get installing(): StoredSnapshot | null {
    return this.#installing;
  }

  /** A path for a file to be made into a snapshot; the next start removes it if nothing comes of it. Throws DiskError. */
  newPath(purpose: string): string {
    // That takes a sync of each directory above; one with a file in it has had them.
    if (this.#disk.list(this.#directory).length === 0) this.#disk.makeDirectory(this.#directory);
    return `${this.#directory}/${purpose}-${++this.#unfinishedCount}${unfinishedEnd}`;
  }

  /**
   * Puts a snapshot of this node's own log in force, durably and in the background; it is at `path`, from `newPath`, whole and durable. When
   * `done` is called it is in force, or a leader's that was installed meanwhile. `done` is not called after `close`.
   */
  adopt(path: string, size: SnapshotSize, done: SyncEnded): void {
    const before = this.#newest;
    const made = { ...this.#read(path), ...size };
    assert(made.point.index >= (before?.point.index ?? 0), "a snapshot that reaches as far");
    const named = this.#named(made);
    // It has taken the name of the one in force, which nobody can open any more.
    if (named.path === before?.path) this.#putInForce(named);
    this.#disk.syncDirectoryInBackground(this.#directory, (error) => {
      if (this.#isClosed) return;
      const isOvertaken = (this.#newest?.point.index ?? 0) > named.point.index;
      done(error ?? failureOf(() => (isOvertaken ? this.#disk.remove(named.path) : this.#putInForce(named))));
    });
  }

  /**
   * Begins to put the leader's snapshot at `path`, as for `adopt`, in the place of everything. On return that is certain to
   * happen: make the log anew, behind its point, and call `finishInstallation`.
   */
  beginInstallation(path: string, size: SnapshotSize): StoredSnapshot {
    const received = this.#read(path);
    const installing = `${this.#directory}/${installingName}`;
    this.#disk.rename(path, installing);
    this.#disk.syncDirectory(this.#directory);
    this.#installing = { ...received, ...size, path: installing };
    return this.#installing;
  }

  /** Opens the one in force. Its bytes stay as they are until it is closed, also when another has taken its place. */
  openNewest(): ReadFile {
    assert(this.#newest !== null, "a snapshot to open");
    const file = this.#disk.open(this.#newest.path);
    const holding = this.#holding;
    holding.readers++;
    let isOpen = true;
    return {
      path: file.path,
      sizeBytes: file.sizeBytes,
      read: (into, offset) => file.read(into, offset),
      readInBackground: (into, offset, done) => file.readInBackground(into, offset, done),
      close: () => {
        if (isOpen) holding.readers--;
        isOpen = false;
        file.close();
        this.#freeUnlessRead(holding);
      },
    };
  }

  /** Removes a file from `newPath` that nobody reads any more; `freeRemoved` frees its space. */
  discard(path: string): void {
    failureOf(() => this.#removed.add(this.#disk.open(path)));
    this.#disk.remove(path);
  }

  /** The space that `freeRemoved` has yet to free. */
  get removedBytes(): number {
    return this.#removed.sizeBytes;
  }

  /** Gives some of the space back that replaced snapshots still take; true while there is more. */
  freeRemoved(): boolean {
    return this.#removed.step();
  }

  /** Lets go of all files. */
  close(): void {
    this.#isClosed = true;
    this.#removed.close();
  }

  finishInstallation(): StoredSnapshot {
    assert(this.#installing !== null, "an installation under way");
    const installed = this.#named(this.#installing);
    this.#disk.syncDirectory(this.#directory);
    this.#putInForce(installed);
    this.#installing = null;
    return installed;
  }

  /** The snapshot in force has been read to its end: this is its checksum. */
  noteChecksum(checksum: number): void {
    if (this.#newest !== null) this.#newest = { ...this.#newest, checksum };
  }

  /** Gives a snapshot its final name, which is not durable yet. */
  #named(snapshot: StoredSnapshot): StoredSnapshot {
    const path = `${this.#directory}/${snapshotName(snapshot.point.index)}`;
    this.#disk.rename(snapshot.path, path);
    return { ...snapshot, path };
  }

  #putInForce(snapshot: StoredSnapshot): void {
    if (this.#newest !== null && this.#newest.path !== snapshot.path) this.#replace(this.#newest.path);
    this.#newest = snapshot;
  }

  /** Removes the one that was in force. Should a power cut bring it back, the next start removes it again. */
  #replace(path: string): void {
    const holding = this.#holding;
    this.#holding = { readers: 0, removed: null };
    holding.removed = unlessMissing(null, () => this.#disk.open(path));
    this.#disk.remove(path);
    this.#freeUnlessRead(holding);
  }

  #freeUnlessRead(holding: Holding): void {
    if (holding.readers > 0 || holding.removed === null) return;
    this.#removed.add(holding.removed);
    holding.removed = null;
  }

  /** Removes older ones. Should a power cut bring one back, the next start removes it again. */
  #removeOthers(): void {
    const kept = this.#newest?.path;
    for (const name of this.#disk.list(this.#directory)) {
      const path = `${this.#directory}/${name}`;
      if (snapshotIndexOfName(name) !== null && path !== kept) this.#disk.remove(path);
    }
  }

  #read(path: string): StoredSnapshot {
    const reader = new SnapshotReader(this.#disk, path, true);
    const { head, sizeBytes } = reader;
    reader.close();
    const problem = clusterProblem(path, head, this.clusterId);
    if (problem !== null) throw problem;
    return { ...head, path, sizeBytes, checksum: null };
  }
}

/** Why the snapshot at `path` with that head is none of cluster `own`; null when it is. */
export function clusterProblem(
  path: string,
  { owner: { clusterId } }: SnapshotHead,
  own: string,
): StorageError | null {
  if (clusterId === own) return null;
  return new StorageError(
    "FOREIGN_FILE",
    path,
    `${path} belongs to cluster "${clusterId}", but this node belongs to cluster "${own}": put the right file back; nothing has been ` +
      "changed.",
  );
}

/** Why a log does not go on from a snapshot that has `found` where that ends, null when it ends before; null when it does. */
export function junctionProblem(
  { path, point }: Pick<StoredSnapshot, "path" | "point">,
  found: Pick<ChainPoint, "term" | "crc"> | null,
): StorageError | null {
  const { index, term, crc } = point;
  if (found === null)
    return snapshotDamaged(path, 0, `the log ends before entry ${index}, the snapshot's last entry`);
  if (found.term === term && found.crc === crc) return null;
  return snapshotDamaged(path, 0, `its last entry, ${index}, differs from that entry in the log`);
}

/**
 * Why a snapshot must not take the place of the log, which has every entry up to `securedIndex`; null when it may. The leader's
 * always reaches further than what was known as committed.
 */
export function installationProblem(
  { path, point }: Pick<StoredSnapshot, "path" | "point">,
  securedIndex: LogIndex,
): StorageError | null {
  if (point.index >= securedIndex) return null;
  const finding = `it ends at entry ${point.index}, but the log that it would replace had all entries up to ${securedIndex}`;
  return snapshotDamaged(path, 0, finding);
}

/** Where a snapshot stands, as the Raft core knows it. */
export function snapshotPointOf({ point, membership }: SnapshotHead): SnapshotPoint {
  const { index, term, stampMs } = point;
  return { index, term, stampMs, membership };
}

/** File name of the snapshot that covers everything up to `index`. */
export function snapshotName(index: LogIndex): string {
  return `${String(index).padStart(16, "0")}.snapshot`;
}

/** The index in a snapshot's name; null for any other name. */
export function snapshotIndexOfName(name: string): LogIndex | null {
  const match = /^(\d{16})\.snapshot$/.exec(name);
  return match === null ? null : Number(match[1]);
}
