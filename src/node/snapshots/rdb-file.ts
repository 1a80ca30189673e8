// A file that Redis loads, for a client that has asked for one.

import type { Disk, DiskError, DiskFile } from "../../storage/disk/disk.ts";
import type { SnapshotSize } from "../../storage/snapshots/snapshot-file.ts";
import type { ChunkFile } from "./live-snapshot.ts";

/** More unsynced bytes would delay the syncs of the log. */
const syncBytes = 1024 * 1024;

/** Any method may throw DiskError. */
export class RdbFile implements ChunkFile {
  readonly #file: DiskFile;
  #sizeBytes = 0;
  #syncedBytes = 0;
  #checksum = 0;

  constructor(disk: Disk, path: string) {
    this.#file = disk.create(path, 0);
  }

  get isSyncDue(): boolean {
    return this.#sizeBytes - this.#syncedBytes >= syncBytes;
  }

  add(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#file.write(chunk, this.#sizeBytes);
    this.#sizeBytes += chunk.length;
    this.#checksum = Bun.hash.crc32(chunk, this.#checksum);
  }

  syncInBackground(done: (error: DiskError | null) => void): void {
    this.#syncedBytes = this.#sizeBytes;
    this.#file.syncInBackground(done);
  }

  end(): SnapshotSize {
    return { sizeBytes: this.#sizeBytes, checksum: this.#checksum };
  }

  close(): void {
    this.#file.close();
  }
}
