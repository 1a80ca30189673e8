// Copies of scattered words of a row of bytes, for `PagedBytes.hold`. A word has 4 bytes, and begins at a multiple of 4.

/** It takes 9 bytes for each word. */
export class HeldWords {
  /** Where the words begin in the row, ascending. */
  readonly offsets: Uint32Array;
  /** The words in the same order. */
  readonly bytes: Buffer;
  /** 1 for each word that has changed. */
  readonly isChanged: Uint8Array;

  /** For the words that contain `offsets`, which it reorders and changes. Their bytes are 0 at first. */
  constructor(offsets: Uint32Array) {
    let count = 0;
    offsets.sort();
    for (let at = 0; at < offsets.length; at++) {
      const offset = offsets[at]! & ~3;
      if (count === 0 || offsets[count - 1] !== offset) offsets[count++] = offset;
    }
    this.offsets = offsets.subarray(0, count);
    this.bytes = Buffer.alloc(4 * count);
    this.isChanged = new Uint8Array(count);
  }

  /** Where `bytes` has the row's byte at `offset`; -1 if it is not held. O(log n). */
  placeOf(offset: number): number {
    const { offsets } = this;
    const wanted = offset & ~3;
    let from = 0;
    for (let to = offsets.length; from < to;) {
      const middle = (from + to) >>> 1;
      if (offsets[middle]! < wanted) from = middle + 1;
      else to = middle;
    }
    return offsets[from] === wanted ? 4 * from + (offset & 3) : -1;
  }

  /** Returns `bytes`, in which the caller changes the word at `place`. */
  change(place: number): Buffer {
    this.isChanged[place >>> 2] = 1;
    return this.bytes;
  }
}
