// The free space of a real volume, and files that take space without contents. See the methods of `Disk` with the same names.

import { fstatSync, ftruncateSync, statSync } from "node:fs";
import { orNull } from "../../base/or-null.ts";
import { platform } from "../../platform/platform.ts";
import { DiskError } from "./disk.ts";

/** What ext4 reports as free and gives to nobody: up to this share of the volume, and at most so many blocks. */
const withheldShare = 0.025;
const withheldBlocksMax = 4096;
/** The unit of `Stats.blocks`. */
const statBlockBytes = 512;

/** Infinity when the system does not tell. */
export function freeBytesAt(path: string): number {
  const volume = orNull(() => platform.volumeAt(path), Error);
  if (volume === null || volume.blockCount === 0) return Infinity;
  const { availableCount, blockBytes, blockCount, freeCount } = volume;
  // Root may also use the blocks that are reserved for it, usually 5 % of the volume.
  const forRoot =
    process.geteuid?.() === 0 ? freeCount - Math.min(blockCount * withheldShare, withheldBlocksMax) : 0;
  return Math.floor(Math.max(availableCount, forRoot)) * blockBytes;
}

/** Holes do not count. */
export function allocatedBytes(path: string): number {
  const file = orNull(() => statSync(path, { throwIfNoEntry: false }), Error);
  return file == null ? 0 : Math.min(file.size, file.blocks * statBlockBytes);
}

/** `fd` is open for writing. Throws what the system throws, or DiskError. */
export function allocate(fd: number, path: string, sizeBytes: number): void {
  const { blocks, size } = fstatSync(fd);
  if (size > sizeBytes) ftruncateSync(fd, sizeBytes);
  // A copy of the file may have holes.
  const from = blocks * statBlockBytes < size ? 0 : size;
  if (from >= sizeBytes || platform.takeBlocks(fd, from, sizeBytes - from)) return;
  // Allocating a block that is there fails only where the call is not supported.
  if (!platform.takeBlocks(fd, 0, 1)) return;
  // Throws if the cause is a limit on the size of files.
  ftruncateSync(fd, sizeBytes);
  ftruncateSync(fd, Math.min(size, sizeBytes));
  throw new DiskError("allocate", path, "ENOSPC");
}
