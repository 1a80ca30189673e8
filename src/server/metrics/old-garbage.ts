// When what removed keys have left behind is worth a full collection. The runtime begins one only as its memory grows, so a node from which
// large values or collections are removed would keep their memory. A collection takes time by the objects that stay: there is one when a good
// part of them has gone, and hardly any more are going.

/** Less is not worth it. */
const garbageBytesMin = 16 * 1024 * 1024;
/** Nor is less than one part in so many of the memory outside of blocks. */
const garbageShare = 4;
/** Removing is over when no more than one part in so many has come since the last look. Steady writes have a collection every so many looks. */
const calmShare = 500;

/** Follows a count of bytes that keys have left behind. */
export class OldGarbage {
  /** The count at the last collection, and at the last look. */
  #collectedBytes = 0;
  #seenBytes = 0;

  /** Whether to collect now, with the count at `leftBytes` and `heapBytes` in use outside of blocks. To be asked now and then. */
  takeTurn(leftBytes: number, heapBytes: number): boolean {
    const garbageBytes = leftBytes - this.#collectedBytes;
    const isCalm = (leftBytes - this.#seenBytes) * calmShare <= garbageBytes;
    this.#seenBytes = leftBytes;
    if (!isCalm || garbageBytes < Math.max(garbageBytesMin, heapBytes / garbageShare)) return false;
    this.#collectedBytes = leftBytes;
    return true;
  }
}
