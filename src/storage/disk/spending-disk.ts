// A disk on which every write that makes a new file longer goes through one function. Files that are opened are those of the disk below,
// so appending to the log costs nothing more.

import { type Disk, type DiskFile, failureOf } from "./disk.ts";

/** Calls `write`, which takes `bytes` of the volume, and may be called again if it has thrown. */
export type Spend = (bytes: number, write: () => void) => void;

/** A write that is not in the background is divided into pieces of `pieceBytes`. */
export function spendingDisk(disk: Disk, pieceBytes: () => number, spend: Spend): Disk {
  return {
    create: (path, sizeBytes) => {
      let file: DiskFile;
      spend(sizeBytes, () => (file = disk.create(path, sizeBytes)));
      return spendingFile(file!, pieceBytes, spend);
    },
    makeDirectory: (path) => spend(0, () => disk.makeDirectory(path)),
    list: (path) => disk.list(path),
    read: (path) => disk.read(path),
    open: (path) => disk.open(path),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncDirectory: (path) => disk.syncDirectory(path),
    syncDirectoryInBackground: (path, done) => disk.syncDirectoryInBackground(path, done),
    lock: (path) => disk.lock(path),
    freeBytesAt: (path) => disk.freeBytesAt(path),
    allocatedBytes: (path) => disk.allocatedBytes(path),
    allocate: (path, sizeBytes) => disk.allocate(path, sizeBytes),
  };
}

function spendingFile(file: DiskFile, pieceBytes: () => number, spend: Spend): DiskFile {
  const upTo = (end: number, write: () => void): void => spend(Math.max(0, end - file.sizeBytes), write);
  const write = (bytes: Uint8Array, offset: number): void => {
    for (let at = 0; at < bytes.length;) {
      const piece = bytes.subarray(at, at + pieceBytes());
      upTo(offset + at + piece.length, () => file.write(piece, offset + at));
      at += piece.length;
    }
  };
  let isGivenUp = false;
  return {
    get path() {
      return file.path;
    },
    get sizeBytes() {
      return file.sizeBytes;
    },
    write,
    writeInBackground: (bytes, offset, done) =>
      spend(bytes.length, () =>
        file.writeInBackground(bytes, offset, (error) =>
          done(error?.lacksSpace === true && !isGivenUp ? failureOf(() => write(bytes, offset)) : error),
        ),
      ),
    grow: (sizeBytes) => upTo(sizeBytes, () => file.grow(sizeBytes)),
    append: (bytes, offset) => file.append(bytes, offset),
    read: (into, offset) => file.read(into, offset),
    readCached: (into, offset) => file.readCached(into, offset),
    readInBackground: (into, offset, done) => file.readInBackground(into, offset, done),
    uncache: (offset, sizeBytes) => file.uncache(offset, sizeBytes),
    sync: () => file.sync(),
    syncInBackground: (done, isLast) => file.syncInBackground(done, isLast),
    rename: (to) => file.rename(to),
    isNamed: () => file.isNamed(),
    map: () => file.map(),
    releaseViews: () => file.releaseViews(),
    free: (offset, sizeBytes) => file.free(offset, sizeBytes),
    dwindle: (sizeBytes, isAtOnce) => {
      isGivenUp = true;
      return file.dwindle(sizeBytes, isAtOnce);
    },
    close: () => {
      isGivenUp = true;
      file.close();
    },
  };
}
