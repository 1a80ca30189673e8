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
