// Consecutive commands mostly repeat their name, their options and a script's digest. Comparing bytes with the last string costs a fifth
// of making a new one, and the old string keeps its hash for the lookups that follow.

/** So many arguments of a command are remembered, unless they are longer than a script's digest: large ones must not be kept alive. */
const rememberedArguments = 8;
const rememberedBytesMax = 40;

// Buffer's method works on any Uint8Array; calling it so saves wrapping the bytes (70 ns).
const { latin1Slice } = Buffer.prototype;

/** Makes the argument strings of one sequence of commands. */
export class RecentArguments {
  readonly #last: string[] = new Array<string>(rememberedArguments).fill("");

  /** The bytes `[from, to)` as a byte string, for the argument at index `place` of its command. */
  stringOf(place: number, bytes: Uint8Array, from: number, to: number): string {
    if (place >= rememberedArguments || to - from > rememberedBytesMax)
      return latin1Slice.call(bytes, from, to);
    const last = this.#last[place]!;
    if (last.length === to - from) {
      // What differs is mostly at the end.
      let left = last.length;
      while (left > 0 && bytes[from + left - 1] === last.charCodeAt(left - 1)) left--;
      if (left === 0) return last;
    }
    const text: string = latin1Slice.call(bytes, from, to);
    this.#last[place] = text;
    return text;
  }
}
