// What the system keeps of files in memory, and how the log gets along with it.
//
// A write that covers a part of a page which is not there waits until that is read, behind all else that the disk has to do: 30 to 160 ms
// beside a large copy. And zeros that were written in large pieces lie in large pages, all of which each small sync goes through: 153 us
// where it takes 125 us in a small one. So the zeros of a segment are dropped once they are on disk, and an append fills its last page.

import { dlopen } from "bun:ffi";
import { lazily } from "../../base/lazily.ts";
import { fromSystemLibrary } from "../system-library.ts";

const dontNeed = 4;

const openLibrary = lazily(() =>
  fromSystemLibrary(
    (name) =>
      dlopen(name, {
        posix_fadvise: { args: ["i32", "i64", "i64", "i32"], returns: "i32" },
      }).symbols,
  ),
);

/** Has the system forget the whole pages in a part of the open file `fd` that are as on the disk and not mapped, if it can. */
export function dropFromCache(fd: number, offset: number, sizeBytes: number): void {
  const library = openLibrary();
  if (typeof library !== "string" && sizeBytes > 0) library.posix_fadvise(fd, offset, sizeBytes, dontNeed);
}
