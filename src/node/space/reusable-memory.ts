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

  /** To be called while the memory is nearly full. */
  recordFull(sizes: Sizes, wasNearlyFull: boolean): void {
    this.#fullest = wasNearlyFull && this.#fullest !== null ? fullestAfter(this.#fullest, sizes) : sizes;
  }

  /** A process that has shrunk has returned that memory, and one that has grown has not reused it. */
  bytesAt({ dataBytes, processBytes }: Sizes, bytesMax: number): number {
    const fullest = this.#fullest;
    if (fullest === null) return 0;
    const shrunkBytes = fullest.processBytes - processBytes;
    if (shrunkBytes > bytesMax) this.#fullest = null;
    return Math.max(0, Math.min(fullest.dataBytes - dataBytes, bytesMax) - Math.abs(shrunkBytes));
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
