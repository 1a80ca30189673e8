// Files that have lost their names and still take space on the disk. The system gives it back at the last close, all at once,
// for which the syncs of the log wait: 35 ms for 64 MB. And a segment is mapped, which counts as open until the runtime cleans up,
// perhaps never on a quiet node. So the space is given back here bit by bit, and in the background: now and then a disk takes 100 ms for a bit.

import type { DiskFile } from "./disk.ts";

/** Takes about 0.3 ms. */
const sliceBytes = 512 * 1024;

export class RemovedFiles {
  readonly #files: DiskFile[] = [];

  /** Takes over an open file without a name. */
  add(file: DiskFile): void {
    this.#files.push(file);
  }

  /** Gives some space back; true while there is more. */
  step(): boolean {
    if (this.#files[0]?.dwindle(sliceBytes) === false) this.#files.shift()?.close();
    return this.#files.length > 0;
  }

  close(): void {
    for (const file of this.#files) file.close();
    this.#files.length = 0;
  }
}
