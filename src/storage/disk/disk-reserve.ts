// Disk space that a node has allocated in advance, so that no other process can take it: a file without contents, which is never read or
// synced. Writes get space from this file, and deleted files return it (removed-files.ts). node/snapshots/disk-space.ts decides how large it is.
//
// Such space is free for a moment on its way. So that nodes on one volume do not take it from each other, free space counts only once it
// has been free for a whole period.

import { type Disk, failureOf } from "./disk.ts";
import { spendingDisk } from "./spending-disk.ts";

export const reserveName: string = "reserve";

/** Only a snapshot gets the last bytes of the reserve. They are enough for one without keys. */
export const lastResortBytes: number = 16 * 1024;
/** The most by which the file is resized at once: tmpfs takes 20 ms for that, and ext4 less than one. */
const stepBytesMax = 64 * 1024 * 1024;
/** A write may need blocks for metadata too. */
const releasedBytesMin = 16 * 1024;
/** With less free space than this, only so much is released at a time: another process may take it before the write does. */
const scarceBytes = 16 * 1024 * 1024;
const scarcePieceBytes = 32 * 1024;

/** One for each data directory. Only `remove` and the methods of its disks throw. */
export class DiskReserve {
  readonly directory: string;
  /** Its new files may use the reserve, except for `lastResortBytes`. */
  readonly disk: Disk;
  /** Its new files may use all of the reserve. */
  readonly snapshotDisk: Disk;
  /** What has been written through `snapshotDisk` since the start. */
  snapshotBytes = 0;
  /** The free space at the last `measure` that did not count yet. */
  uncountedBytes = 0;
  readonly #disk: Disk;
  readonly #path: string;
  /** The least free space since the previous period began, and since this one did, with this node's own changes. */
  #freeBytes = Infinity;
  #recentFreeBytes = Infinity;
  #heldBytes = 0;
  /** The file had this size before writes used it. */
  #ownedBytes = 0;

  constructor(disk: Disk, directory: string) {
    this.directory = directory;
    this.#disk = disk;
    this.#path = `${directory}/${reserveName}`;
    const pieceBytes = (): number => (this.#freeBytes < scarceBytes ? scarcePieceBytes : Infinity);
    this.disk = spendingDisk(disk, pieceBytes, (bytes, write) => this.#spend(bytes, lastResortBytes, write));
    this.snapshotDisk = spendingDisk(disk, pieceBytes, (bytes, write) => {
      // Otherwise each snapshot could leave the volume without free space.
      if (this.#freeBytes < this.#heldBytes) this.release(bytes);
      this.#spend(bytes, 0, write);
      this.snapshotBytes += bytes;
    });
    this.measure();
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The free space and the reserve. */
  get availableBytes(): number {
    return this.#freeBytes + this.#heldBytes;
  }

  /** Writes have used a part of the file, which it has yet to take back. */
  get isUsed(): boolean {
    return this.#heldBytes < this.#ownedBytes;
  }

  /** Notices at once if there is less space. Two system calls. */
  measure(): void {
    this.#heldBytes = this.#disk.allocatedBytes(this.#path);
    const freeBytes = this.#disk.freeBytesAt(this.directory);
    this.#limitFree(freeBytes);
    this.uncountedBytes = freeBytes > this.#freeBytes ? freeBytes - this.#freeBytes : 0;
  }

  /** To be called periodically, before `measure`. */
  endPeriod(): void {
    this.#freeBytes = this.#recentFreeBytes;
    this.#recentFreeBytes = Infinity;
  }

  /** All that is free now counts at once. */
  forgetMeasurements(): void {
    this.#freeBytes = Infinity;
    this.#recentFreeBytes = Infinity;
    this.measure();
  }

  /**
   * Resizes the file towards `wantedBytes`, as far as there is space; true if another step is needed. It takes back what writes have used,
   * and beyond that leaves `leftBytes` of the volume to others.
   */
  hold(wantedBytes: number, leftBytes: number): boolean {
    const heldBytes = this.#heldBytes;
    this.#ownedBytes = Math.min(Math.floor(wantedBytes), Math.max(this.#ownedBytes, heldBytes));
    const allowedBytes = Math.max(this.#ownedBytes, lastResortBytes, this.availableBytes - leftBytes);
    const targetBytes = Math.floor(Math.min(wantedBytes, allowedBytes, this.availableBytes));
    const stepBytes = Math.max(-stepBytesMax, Math.min(stepBytesMax, targetBytes - heldBytes));
    this.#resize(heldBytes + stepBytes);
    return Math.abs(stepBytes) === stepBytesMax && this.#heldBytes !== heldBytes;
  }

  /** This node has freed `bytes`, or is about to. The file takes back what it lacks of them. */
  freed(bytes: number): void {
    this.#addFree(bytes);
    if (!this.isUsed) return;
    this.measure();
    this.#resize(Math.min(this.#ownedBytes, this.#heldBytes + bytes, this.availableBytes));
  }

  /** Makes `bytes` of the reserve free space, or all of it. */
  release(bytes: number): void {
    this.#ownedBytes = Math.max(this.#ownedBytes, this.#heldBytes);
    this.#resize(Math.max(0, this.#heldBytes - bytes));
  }

  /** For a directory that has no node any more. */
  remove(): void {
    this.#disk.remove(this.#path);
    this.#heldBytes = 0;
    this.#ownedBytes = 0;
  }

  #resize(sizeBytes: number): void {
    const heldBytes = this.#heldBytes;
    if (sizeBytes === heldBytes) return;
    const error = failureOf(() => this.#disk.allocate(this.#path, sizeBytes));
    this.#heldBytes = this.#disk.allocatedBytes(this.#path);
    this.#addFree(heldBytes - this.#heldBytes);
    // The free space that the system reports does not account for quotas.
    if (error?.lacksSpace === true) this.#limitFree(0);
  }

  #spend(bytes: number, keptBytes: number, write: () => void): void {
    if (bytes > this.#freeBytes) this.#releaseAbove(keptBytes, bytes - this.#freeBytes);
    for (let error = failureOf(write); error !== null; error = failureOf(write)) {
      if (!error.lacksSpace) throw error;
      this.#limitFree(0);
      if (!this.#releaseAbove(keptBytes, Math.max(bytes, releasedBytesMin))) throw error;
    }
    this.#addFree(-bytes);
  }

  /** False if nothing could be released. */
  #releaseAbove(keptBytes: number, bytes: number): boolean {
    const heldBytes = this.#heldBytes;
    if (heldBytes > keptBytes) this.release(Math.min(heldBytes - keptBytes, bytes));
    return this.#heldBytes < heldBytes;
  }

  #addFree(bytes: number): void {
    this.#freeBytes = Math.max(0, this.#freeBytes + bytes);
    this.#recentFreeBytes = Math.max(0, this.#recentFreeBytes + bytes);
  }

  #limitFree(bytes: number): void {
    this.#freeBytes = Math.min(this.#freeBytes, bytes);
    this.#recentFreeBytes = Math.min(this.#recentFreeBytes, bytes);
  }
}
