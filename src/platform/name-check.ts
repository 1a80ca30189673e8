// Whether an open file still has its name, by stat(2).

import { fstatSync, statSync } from "node:fs";

/** The errors that say that a path leads to no file. */
const missingCodes: ReadonlySet<unknown> = new Set(["ENOENT", "ENOTDIR", "ESTALE"]);

/** See `FileCalls`. */
export function nameCheckOf(fd: number, path: string): () => boolean {
  return () => {
    try {
      const [open, named] = [fstatSync(fd), statSync(path)];
      return open.ino === named.ino && open.dev === named.dev;
    } catch (error) {
      return !(error instanceof Error && "code" in error && missingCodes.has(error.code));
    }
  };
}
