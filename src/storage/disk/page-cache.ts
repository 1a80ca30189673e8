// What the system keeps of files in memory, and how the log gets along with it.
//
// A write that covers a part of a page which is not there waits until that is read, behind all else that the disk has to do: 30 to 160 ms
// beside a large copy. And zeros that were written in large pieces lie in large pages, all of which each small sync goes through: 153 us
// where it takes 125 us in a small one. So the zeros of a segment are dropped once they are on disk, and an append fills its last page.

import { dlopen, ptr } from "bun:ffi";
import { lazily } from "../../base/lazily.ts";
import { releasePages } from "../../base/release-pages.ts";
import { fromSystemLibrary } from "../../base/system-library.ts";

const dontNeed = 4;
const usualPageBytes = 4096;

const openLibrary = lazily(() =>
  fromSystemLibrary(
    (name) =>
      dlopen(name, {
        getpagesize: { args: [], returns: "i32" },
        posix_fadvise: { args: ["i32", "i64", "i64", "i32"], returns: "i32" },
      }).symbols,
  ),
);

const pageBytes = lazily(() => {
  const library = openLibrary();
  return typeof library === "string" ? usualPageBytes : library.getpagesize();
});

export interface FilePart {
  readonly offset: number;
  readonly sizeBytes: number;
}

/** The first beginning of a page at or behind `offset`. */
export function pageEndOf(offset: number): number {
  return Math.ceil(offset / pageBytes()) * pageBytes();
}

/**
 * Has the system forget the whole pages in a part of the open file `fd` that are as on the disk. It keeps what is mapped, so they are taken
 * out of `views` before, which are shared mappings of the whole file. Does nothing on a system that cannot.
 */
export function dropFromCache(fd: number, part: FilePart, views: readonly Uint8Array[]): void {
  const library = openLibrary();
  const from = pageEndOf(part.offset);
  const sizeBytes = part.offset + part.sizeBytes - from;
  if (typeof library === "string" || sizeBytes <= 0) return;
  for (const view of views) releasePages({ start: ptr(view) + from, sizeBytes });
  library.posix_fadvise(fd, from, sizeBytes, dontNeed);
}
