// Deleted files that still take disk space. The system frees the space all at once at the last close, and the log's syncs wait for
// that: 35 ms for 64 MB. Also, a mapped segment counts as open until the runtime collects it, which may never happen on an idle
// node. So the space is freed here in small steps, and in the background, because a step sometimes takes 100 ms.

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
  step(bytes: number = sliceBytes): boolean {
    if (this.#files[0]?.dwindle(bytes) === false) this.#files.shift()?.close();
    return this.#files.length > 0;
  }

  close(): void {
    for (const file of this.#files) file.close();
    this.#files.length = 0;
  }
}
