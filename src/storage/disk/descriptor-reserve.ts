// A reserve of file descriptors for work that must not be left half done: starting a new log segment, installing a snapshot,
// syncing a directory. Each opens a file briefly in the middle of a change that cannot be undone. A process at its descriptor
// limit would have to exit there, and would fail again after its restart. New work does not use the reserve: a spare segment or a
// snapshot can wait until descriptors are free.

import { closeSync, openSync } from "node:fs";
import { codeOf } from "./disk.ts";

/**
 * Background syncs of files and directories, and a new segment, may hold their descriptors for long; the others are returned at
 * once.
 */
const reserved = 12;
const nothing = "/dev/null";

export class DescriptorReserve {
  readonly #held: number[] = [];

  /** Calls `open`, which opens a file. While that fails for lack of file descriptors, releases one of the reserve and retries. */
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

  /** Runs `open`, which starts new work and must not use the reserve: the reserve is refilled first. */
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

/** Whether the process or the system has reached its limit of open files. */
function isExhausted(error: unknown): boolean {
  const code = codeOf(error);
  return code === "EMFILE" || code === "ENFILE";
}
