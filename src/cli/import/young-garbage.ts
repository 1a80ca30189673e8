// Keeps a process small that reads or writes more than it keeps: left alone, the runtime lets garbage grow as large as the data. Nearly
// all of that is young, and collecting young objects costs the less the fewer of them live.
//
// Measured with RDB files of 320 MB with a million keys, and of 44 MB, compressed, with large collections, whose data a node serves in
// 555 and 770 MB: 1370 and 1290 MB at most without, 710 MB each so, for up to a third more CPU time.

import { edenGC, fullGC, heapSize } from "bun:jsc";

const betweenBytes = 2 * 1024 * 1024;
/** A full collection follows when this much garbage has survived the young collections. */
const leftOverBytesMax = 48 * 1024 * 1024;

export class YoungGarbage {
  #leftBytes = betweenBytes;
  /** The heap's size after the last full collection. */
  #liveBytes = 0;

  /** To be called with the in-memory size of all data that are processed. Collects garbage periodically, and returns whether it has. */
  passed(bytes: number): boolean {
    this.#leftBytes -= bytes;
    if (this.#leftBytes > 0) return false;
    this.#leftBytes = betweenBytes;
    // Values that leave for a tier are old by then, and the runtime starts no full collection beside these young ones.
    if (edenGC() > 1.5 * this.#liveBytes + leftOverBytesMax) this.#liveBytes = fullGC();
    return true;
  }

  /** Passes the chunks through, and collects garbage meanwhile. Producing them keeps nothing, so any growth of the heap is old garbage. */
  *withChunks(chunks: Iterable<Uint8Array>): Generator<Uint8Array, void, void> {
    const keptBytes = heapSize();
    for (const chunk of chunks) {
      yield chunk;
      if (this.passed(chunk.length) && heapSize() > keptBytes + leftOverBytesMax) fullGC();
    }
  }
}
