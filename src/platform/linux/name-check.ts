// Whether an open file still has its name, without asking for its times. Since Linux 6.13, a file whose times were read gets a new,
// exact time at its next write, so that the next sync may have to write the inode too. The log checks its name after each sync: with
// stat(2) a small write and its sync took 170 us and three writes to the disk, and without it 120 us and two (ext4 without a journal).

import { lazily } from "../../base/lazily.ts";
import * as portable from "../name-check.ts";
import { systemFunctions } from "../system-library.ts";

/** AT_FDCWD, AT_EMPTY_PATH and STATX_INO. */
const workingDirectory = -100;
const emptyPath = 0x1000;
const onlyInode = 0x100;

/** A `struct statx`, and the positions in it of the two halves of the inode number and of the device number. */
const status = new Int32Array(64);
const identityWords = [8, 9, 34, 35];

/** glibc has the function since 2.28, and musl since 1.2.5. */
const openLibrary = lazily(() =>
  systemFunctions({ statx: { args: ["i32", "buffer", "i32", "u32", "buffer"], returns: "i32" } }),
);

/** See `FileCalls`. Anything but a match is left to the portable check, which knows the errors. */
export function nameCheckOf(fd: number, path: string): () => boolean {
  const check = portable.nameCheckOf(fd, path);
  const library = openLibrary();
  if (typeof library === "string") return check;
  const read = (from: number, name: Uint8Array, flags: number): boolean =>
    library.statx(from, name, flags, onlyInode, status) === 0 && (status[0]! & onlyInode) !== 0;
  if (!read(fd, new Uint8Array(1), emptyPath)) return check;
  const open = status.slice();
  const isSameWord = (at: number): boolean => status[at] === open[at];
  const name = Buffer.from(`${path}\0`);
  return () => (read(workingDirectory, name, 0) && identityWords.every(isSameWord)) || check();
}
