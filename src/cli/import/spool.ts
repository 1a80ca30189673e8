// Bytes that arrive faster than they can be used, kept on the disk until then. What has been read gives its space back. The file has no
// name, so nothing is left of it when the process ends, however that comes.

import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomHex } from "../../base/random.ts";
import { systemRandom } from "../../platform/system-random.ts";
import type { DiskFile } from "../../storage/disk/disk.ts";
import { SystemDisk } from "../../storage/disk/system-disk.ts";

/** Disk space is freed in pieces of this size. */
const freedBytesMin = 16 * 1024 * 1024;

/** First in, first out. Lies in the directory for temporary files (`TMPDIR`). All methods throw DiskError. */
export class Spool {
  readonly #file: DiskFile;
  #readBytes = 0;
  #freedBytes = 0;
  #isClosed = false;

  constructor() {
    const disk = new SystemDisk();
    const path = join(tmpdir(), `vlot-import-${randomHex(systemRandom(), 16)}`);
    this.#file = disk.create(path, 0);
    disk.remove(path);
  }

  /** Count of all that was ever appended. */
  get appendedBytes(): number {
    return this.#file.sizeBytes;
  }

  get unreadBytes(): number {
    return this.#file.sizeBytes - this.#readBytes;
  }

  append(chunk: Uint8Array): void {
    this.#file.write(chunk, this.#file.sizeBytes);
  }

  /** The next bytes, up to `countMax`; none when all have been read. They are the caller's. */
  read(countMax: number): Uint8Array {
    const bytes = new Uint8Array(Math.min(countMax, this.unreadBytes));
    if (bytes.length > 0) this.#file.read(bytes, this.#readBytes);
    this.#readBytes += bytes.length;
    if (this.#readBytes - this.#freedBytes >= freedBytesMin) {
      this.#file.free(this.#freedBytes, this.#readBytes - this.#freedBytes);
      this.#freedBytes = this.#readBytes;
    }
    return bytes;
  }

  /** May be called again. */
  close(): void {
    if (!this.#isClosed) this.#file.close();
    this.#isClosed = true;
  }
}
