// Allocates and frees parts of a file, on disk with fallocate(2) and in the page cache; neither Node nor Bun offers that.

import { lazily } from "../../base/lazily.ts";
import { systemFunctions } from "../system-library.ts";

const keepSize = 1;
const punchHole = 2;

const openLibrary = lazily(() =>
  systemFunctions({ fallocate: { args: ["i32", "i32", "i64", "i64"], returns: "i32" } }),
);

/**
 * Takes the blocks under `[offset, offset + sizeBytes)` of the open file `fd`, which becomes that long and reads as zeros there,
 * without writing any. False when the disk lacks the space, or the system or the file system cannot.
 */
export function takeBlocks(fd: number, offset: number, sizeBytes: number): boolean {
  const library = openLibrary();
  return typeof library !== "string" && library.fallocate(fd, 0, offset, sizeBytes) === 0;
}

/**
 * Frees the blocks under `[offset, offset + sizeBytes)` of the open file `fd`, which then reads as zeros, also where it is
 * mapped. Does nothing on a system or a file system that cannot.
 */
export function freeBlocks(fd: number, offset: number, sizeBytes: number): void {
  const library = openLibrary();
  if (typeof library !== "string") library.fallocate(fd, keepSize | punchHole, offset, sizeBytes);
}

const dontNeed = 4;
const openAdvice = lazily(() =>
  systemFunctions({ posix_fadvise: { args: ["i32", "i64", "i64", "i32"], returns: "i32" } }),
);

/**
 * Drops the clean, unmapped pages of a part of the open file `fd` from the page cache, if possible.
 *
 * The log drops the zeros of a new segment once they are on disk. They lie in large pages, which slow down each small sync: 153 us
 * instead of 125 us. An append then fills its last page, because a partial write to a page that is not cached first reads that page,
 * behind all other work of the disk: 30 to 160 ms beside a large copy.
 */
export function dropFromCache(fd: number, offset: number, sizeBytes: number): void {
  const library = openAdvice();
  if (typeof library !== "string" && sizeBytes > 0) library.posix_fadvise(fd, offset, sizeBytes, dontNeed);
}
