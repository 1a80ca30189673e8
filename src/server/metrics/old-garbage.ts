// Decides when the garbage of removed keys is worth a full collection. The runtime starts one only when its heap grows, so a node
// would keep the memory of removed large values and collections. A collection takes time in proportion to the live objects, so it
// runs when a good share of the heap is garbage and the removals have nearly stopped.

/** Less garbage than this is not worth a collection. */
const garbageBytesMin = 16 * 1024 * 1024;
/** Nor is less than 1/`garbageShare` of the memory outside of blocks. */
const garbageShare = 4;
/**
 * Removals count as stopped when at most 1/`calmShare` of the garbage is new since the last poll. Steady writes cause a collection
 * every `calmShare` polls.
 */
const calmShare = 500;

/** Follows the count of bytes that keys no longer use. */
export class OldGarbage {
  /** The count at the last collection, and at the last poll. */
  #collectedBytes = 0;
  #seenBytes = 0;

  /** Whether to collect now, with the count at `leftBytes` and `heapBytes` in use outside of blocks. To be called periodically. */
  takeTurn(leftBytes: number, heapBytes: number): boolean {
    const garbageBytes = leftBytes - this.#collectedBytes;
    const isCalm = (leftBytes - this.#seenBytes) * calmShare <= garbageBytes;
    this.#seenBytes = leftBytes;
    if (!isCalm || garbageBytes < Math.max(garbageBytesMin, heapBytes / garbageShare)) return false;
    this.#collectedBytes = leftBytes;
    return true;
  }
}
