// Keeps the runtime's garbage in proportion to maxmemory. Garbage does not count towards the limit, but it takes the machine's memory,
// and left to itself the runtime lets it grow as large as the data. A cache at its limit produces it as fast as it is written to.
//
// A collection stalls the node: 10 ms with ten million strings, 0.1 s with a million elements in large collections.

import type { Clock } from "../base/clock.ts";

export interface GarbageLimitOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** maxmemory; 0 for no limit. */
  readonly limitBytes: () => number;
  /** What the process uses beyond the data, in bytes. */
  readonly overheadBytes: () => number;
  /** Collects all garbage. */
  readonly collect: () => void;
}

/** The overhead may grow by this share of maxmemory, and at least by so many bytes, before garbage is collected. */
const garbageShare = 0.25;
const garbageBytesMin = 16 * 1024 * 1024;
const intervalMsMin = 1000;
/** Collections take at most one part in so many of the time. */
const workShare = 20;

export class GarbageLimit {
  readonly #options: GarbageLimitOptions;
  #nextCollectionMs = 0;
  /** The least overhead since the last collection. */
  #leastBytes = Infinity;

  constructor(options: GarbageLimitOptions) {
    this.#options = options;
  }

  /** Collects garbage if enough of it may have accumulated. To be called periodically. */
  check(): void {
    const { clock, collect, limitBytes, overheadBytes } = this.#options;
    if (limitBytes() === 0) return;
    const bytes = overheadBytes();
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    const startedMs = clock.monotonicMs();
    if (startedMs < this.#nextCollectionMs) return;
    if (bytes - this.#leastBytes < Math.max(limitBytes() * garbageShare, garbageBytesMin)) return;
    collect();
    const endedMs = clock.monotonicMs();
    this.#nextCollectionMs = endedMs + Math.max(intervalMsMin, (endedMs - startedMs) * workShare);
    this.#leastBytes = overheadBytes();
  }
}
