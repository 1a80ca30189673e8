// Takes the space of a part of a file and gives it back, with fallocate(2) of Linux; neither Node nor Bun offers it.

import { dlopen } from "bun:ffi";
import { lazily } from "../../base/lazily.ts";
import { fromSystemLibrary } from "../system-library.ts";

const keepSize = 1;
const punchHole = 2;

const openLibrary = lazily(() =>
  fromSystemLibrary(
    (name) => dlopen(name, { fallocate: { args: ["i32", "i32", "i64", "i64"], returns: "i32" } }).symbols,
  ),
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
