// The forks of one index (image.ts) are numbered, and only the newest is changed. From this, the parts that the forks share know which forks
// are still read.

import type { Image } from "./image.ts";

/** Shared by all forks of an index. */
export class Generations {
  newest = 0;
  /** A file of the index is being written, so shared parts must stay as they were recorded. */
  isBeingSaved = false;
  /** By generation, in ascending order. */
  readonly #readerCounts = new Map<number, number>();

  /** The oldest generation that has a reader; Infinity if none has. */
  get oldestRead(): number {
    return this.#readerCounts.size === 0 ? Infinity : this.#readerCounts.keys().next().value!;
  }

  get isNewestRead(): boolean {
    return this.#readerCounts.has(this.newest);
  }

  /** Adds a reader of the newest generation, until the returned function is called, once. */
  retain(): () => void {
    const counts = this.#readerCounts;
    const generation = this.newest;
    counts.set(generation, (counts.get(generation) ?? 0) + 1);
    return () => {
      const count = counts.get(generation)! - 1;
      if (count === 0) counts.delete(generation);
      else counts.set(generation, count);
    };
  }

  transfer(image: Image): void {
    this.newest = image.number(this.newest);
  }
}
