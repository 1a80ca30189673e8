// Estimates the memory that deletions have freed within the process, and that the allocator has not returned to the system. It compares the
// sizes of the data and of the process with those at which the memory was last nearly full.

/** The size of the data in memory, and that of the process. */
export interface Sizes {
  readonly dataBytes: number;
  readonly processBytes: number;
}

/** Data take at most so many times their counted size. */
const uncountedFactor = 5;

/** One for each `MemorySpace`. */
export class ReusableMemory {
  /** When the data were largest while the memory was last nearly full; null once the process has shrunk. */
  #fullest: Sizes | null = null;

  /** To be called when the memory has become nearly full in spite of `reusableBytes`. Later deletions add to these. */
  becameFull({ dataBytes, processBytes }: Sizes, reusableBytes: number): void {
    this.#fullest = { dataBytes: dataBytes + reusableBytes, processBytes };
  }

  /** To be called while the memory stays nearly full. */
  stayedFull(sizes: Sizes): void {
    this.#fullest = this.#fullest === null ? sizes : fullestAfter(this.#fullest, sizes);
  }

  /**
   * A process that has shrunk has returned that memory. One that has grown may not have reused it, or may have compiled code, so its growth
   * only lowers `bytesMax`. If the estimate is wrong, the process thus grows by half of `bytesMax` at most before it is nearly full again.
   */
  bytesAt({ dataBytes, processBytes }: Sizes, bytesMax: number): number {
    const fullest = this.#fullest;
    if (fullest === null) return 0;
    const shrunkBytes = fullest.processBytes - processBytes;
    if (shrunkBytes > bytesMax) this.#fullest = null;
    const freedBytes = fullest.dataBytes - dataBytes - Math.max(0, shrunkBytes);
    return Math.max(0, Math.min(freedBytes, bytesMax - Math.abs(shrunkBytes)));
  }
}

/**
 * Each size follows only as far as the other explains it. Zeros and copies add to the data without taking memory, so deleting them frees
 * none. Garbage adds to the process, and collecting it returns none of the memory that deletions free.
 */
function fullestAfter(before: Sizes, { dataBytes, processBytes }: Sizes): Sizes {
  const addedBytes = dataBytes - before.dataBytes;
  if (addedBytes <= 0)
    return { ...before, processBytes: Math.min(before.processBytes, processBytes - addedBytes) };
  const grownBytes = Math.max(0, processBytes - before.processBytes);
  return {
    dataBytes: before.dataBytes + Math.min(addedBytes, grownBytes),
    processBytes: before.processBytes + Math.min(grownBytes, addedBytes * uncountedFactor),
  };
}
