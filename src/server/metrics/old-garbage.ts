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

// Decides when the objects that have survived young collections are worth a full one. A connection that is open during a young collection
// leaves about 3 kB that only a full collection frees. The runtime starts one when its heap has doubled, but it counts the script engine's
// address space and the mapped log as heap. A node with 40 kB of data so reached 900 MB (test/bench/leaks.ts).
//
// This applies the same rule to the objects alone. A collection takes time in proportion to them, so its share of the time is bounded.

/** Less growth than this is not worth a collection. */
const growthBytesMin = 16 * 1024 * 1024;

/** Follows the size of all objects, without the strings and buffers that they own. */
export class PromotedGarbage {
  /** The smallest size since the last collection that this asked for. */
  #liveBytes = Infinity;

  /** Whether to collect all garbage now. To be called after each young collection, which has left `objectBytes`. */
  takeTurn(objectBytes: number): boolean {
    this.#liveBytes = Math.min(this.#liveBytes, objectBytes);
    if (objectBytes - this.#liveBytes < Math.max(growthBytesMin, this.#liveBytes)) return false;
    this.#liveBytes = Infinity;
    return true;
  }
}
