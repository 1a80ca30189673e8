// The index marker exists while a node builds large search indexes, so that the next start knows that the process died in a build, and at
// what size (node/search/index-memory.ts). Like the apply marker, it is overwritten in place, never synced, and void after a reboot.
//
//   offset  size
//        0     8  bytes of all indexes, IEEE double
//        8     4  how many earlier processes in a row have died in a build
//       12     4  CRC-32 of the boot id and of all before

import { type Disk, type DiskFile, failureOf } from "../disk/disk.ts";

export const indexMarkerName = "index-marker";
const sizeBytes = 16;
const crcOffset = 12;

export interface IndexMarker {
  readonly indexBytes: number;
  readonly deathCount: number;
}

/** No method throws: a node works without its marker. */
export class IndexMarkerFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #bootCrc: number;
  #file: DiskFile | null = null;
  #exists = false;

  constructor(disk: Disk, directory: string, bootId: string) {
    this.#disk = disk;
    this.#path = `${directory}/${indexMarkerName}`;
    this.#bootCrc = Bun.hash.crc32(bootId);
  }

  /** What the previous process has left; null if it did not die in a build. */
  read(): IndexMarker | null {
    const bytes = Buffer.alloc(sizeBytes);
    failureOf(() => {
      const found = this.#disk.read(this.#path);
      this.#exists = found !== null;
      if (found?.length === sizeBytes) bytes.set(found);
    });
    if (!this.#exists || bytes.readUInt32LE(crcOffset) !== this.#checksumOf(bytes)) return null;
    return { indexBytes: bytes.readDoubleLE(0), deathCount: bytes.readUInt32LE(8) };
  }

  write({ indexBytes, deathCount }: IndexMarker): void {
    const bytes = Buffer.alloc(sizeBytes);
    bytes.writeDoubleLE(indexBytes, 0);
    bytes.writeUInt32LE(deathCount, 8);
    bytes.writeUInt32LE(this.#checksumOf(bytes), crcOffset);
    this.#exists = true;
    failureOf(() => (this.#file ??= this.#disk.create(this.#path, sizeBytes)).write(bytes, 0));
  }

  remove(): void {
    if (!this.#exists) return;
    failureOf(() => this.#file?.close());
    this.#file = null;
    this.#exists = false;
    failureOf(() => this.#disk.remove(this.#path));
  }

  #checksumOf(bytes: Buffer): number {
    return Bun.hash.crc32(bytes.subarray(0, crcOffset), this.#bootCrc);
  }
}
