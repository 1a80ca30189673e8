// Advice to the kernel about this process's memory (madvise): to release pages at once while keeping their addresses, and to use large pages.

import { ptr } from "bun:ffi";
import { lazily } from "../../base/lazily.ts";
import { pageBytes } from "../posix.ts";
import { systemFunctions } from "../system-library.ts";

const dontNeed = 4;
const hugePages = 14;

const openLibrary = lazily(() =>
  systemFunctions({ madvise: { args: ["u64", "u64", "i32"], returns: "i32" } }),
);

/** A part of the address space. */
export interface Mapping {
  readonly start: number;
  readonly sizeBytes: number;
}

/** Releases the pages. Those of files are read again when they are needed; all others read as zeros from now on. False if that fails. */
export function releasePages({ start, sizeBytes }: Mapping): boolean {
  const library = openLibrary();
  return typeof library !== "string" && library.madvise(start, sizeBytes, dontNeed) === 0;
}

/**
 * Asks for pages of 2 MB where `bytes` are not in use yet: random reads in gigabytes of memory get faster (497 against
 * 302 ns on a busy machine). Does nothing where the system does not have them.
 */
export function preferLargePages(bytes: Uint8Array): void {
  const library = openLibrary();
  if (typeof library === "string") return;
  const { start, sizeBytes } = wholePagesIn(ptr(bytes), bytes.length, pageBytes());
  library.madvise(start, sizeBytes, hugePages);
}

/** Releases the whole pages among `bytes`, which must be a mapping's of its own. */
export function releaseBytes(bytes: Uint8Array): boolean {
  if (bytes.length < 2 * pageBytes()) return true;
  return releasePages(wholePagesIn(ptr(bytes), bytes.length, pageBytes()));
}

/** The pages of `unitBytes` that lie entirely within a range. madvise refuses an unaligned start, and rounds an unaligned length up. */
export function wholePagesIn(from: number, lengthBytes: number, unitBytes: number): Mapping {
  const start = Math.ceil(from / unitBytes) * unitBytes;
  const end = Math.floor((from + lengthBytes) / unitBytes) * unitBytes;
  return { start, sizeBytes: Math.max(0, end - start) };
}
