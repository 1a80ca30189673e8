// Some file descriptors that are kept back, for work that must not be left half done. The log goes on in a new segment, a snapshot is
// put in force, a directory is synced: each opens a file for a moment, in the middle of a change that cannot be undone. A process
// that may open no more files would have to end there, and its restart would find the same. What begins something new has
// no claim on them: a segment made ahead or a snapshot can wait until there are descriptors again.

import { closeSync, openSync } from "node:fs";
import { codeOf } from "./disk.ts";

/** Syncs in the background, of files and of directories, and a new segment may keep theirs for long; the others are given back at once. */
const reserved = 12;
const nothing = "/dev/null";

export class DescriptorReserve {
  readonly #held: number[] = [];

  /** What `open` gives, which opens a file; tried again with descriptors of the reserve while it throws for want of one. */
  use<Result>(open: () => Result): Result {
    for (;;) {
      try {
        const result = open();
        this.#refill();
        return result;
      } catch (error) {
        const held = isExhausted(error) ? this.#held.pop() : undefined;
        if (held === undefined) throw error;
        closeSync(held);
      }
    }
  }

  /** What `open` gives, which begins something new: descriptors that were lent and are free again go back to the reserve first. */
  leaveAlone<Result>(open: () => Result): Result {
    this.#refill();
    return open();
  }

  #refill(): void {
    try {
      while (this.#held.length < reserved) this.#held.push(openSync(nothing, "r"));
    } catch (error) {
      // The next use tries again.
      if (!isExhausted(error)) throw error;
    }
  }
}

/** The process, or all of the system, has as many files open as it may. */
function isExhausted(error: unknown): boolean {
  const code = codeOf(error);
  return code === "EMFILE" || code === "ENFILE";
}
