// Deleted files that still take disk space. The system frees the space all at once at the last close, and the log's syncs wait for
// that: 35 ms for 64 MB. Also, a mapped segment counts as open until the runtime collects it, which may never happen on an idle
// node. So the space is freed here in small steps, and in the background, because a step sometimes takes 100 ms.

import type { DiskReserve } from "./disk-reserve.ts";
import type { DiskFile } from "./disk.ts";

/** Takes about 0.3 ms. */
const sliceBytes = 512 * 1024;

export class RemovedFiles {
  readonly #files: DiskFile[] = [];
  readonly #reserve: Pick<DiskReserve, "isUsed" | "freed"> | undefined;

  /** While writes have used `reserve`, each step is done at once and refills it, before another process can take the space. */
  constructor(reserve?: Pick<DiskReserve, "isUsed" | "freed">) {
    this.#reserve = reserve;
  }

  /** The space that is still to be freed. */
  get sizeBytes(): number {
    let total = 0;
    for (const file of this.#files) total += file.sizeBytes;
    return total;
  }

  /** Takes over an open file without a name. */
  add(file: DiskFile): void {
    this.#files.push(file);
  }

  /** Gives some space back; true while there is more. */
  step(bytes: number = sliceBytes): boolean {
    const [file] = this.#files;
    if (file === undefined) return false;
    const { sizeBytes } = file;
    if (!file.dwindle(bytes, this.#reserve?.isUsed)) this.#files.shift()!.close();
    if (file.sizeBytes < sizeBytes) this.#reserve?.freed(sizeBytes - file.sizeBytes);
    return this.#files.length > 0;
  }

  close(): void {
    for (const file of this.#files) file.close();
    this.#files.length = 0;
  }
}
