// The arguments of a large request, encoded as in proxy-codec.ts while they are sent. The request keeps its strings until it is answered
// anyway, so the link needs no copy of them.

import type { Arguments } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";
import type { LazyBytes } from "../proxy-codec.ts";

const lengthBytes = 4;

/** The bytes that are leaving, of whichever request. */
const piece = Buffer.allocUnsafeSlow(64 * 1024);

/** Each argument is its length and its bytes. */
export class LazyArguments implements LazyBytes {
  sizeBytes = 0;
  readonly #args: readonly string[];
  /** The first argument that has not left completely, and how much of its encoding has. */
  #index = 0;
  #offset = 0;

  /** Ranges among `args` are copied. */
  constructor(args: Arguments) {
    this.#args = args.map(asString);
    for (const { length } of this.#args) this.sizeBytes += lengthBytes + length;
  }

  flushTo(write: (chunk: Uint8Array) => number): boolean {
    while (this.sizeBytes > 0) {
      const filled = this.#fillPiece();
      const taken = write(piece.subarray(0, filled));
      this.#advance(taken);
      if (taken < filled) return false;
    }
    return true;
  }

  /** Encodes the next bytes into `piece`, and returns their count. */
  #fillPiece(): number {
    const args = this.#args;
    let filled = 0;
    for (
      let at = this.#index, from = this.#offset;
      at < args.length && filled < piece.length;
      at++, from = 0
    ) {
      const arg = args[at]!;
      for (; from < lengthBytes && filled < piece.length; from++) piece[filled++] = arg.length >>> (8 * from);
      const count = Math.min(lengthBytes + arg.length - from, piece.length - filled);
      if (count > 0)
        piece.latin1Write(arg.slice(from - lengthBytes, from - lengthBytes + count), filled, count);
      filled += count;
    }
    return filled;
  }

  #advance(bytes: number): void {
    this.sizeBytes -= bytes;
    this.#offset += bytes;
    while (this.#offset > 0 && this.#offset >= lengthBytes + this.#args[this.#index]!.length)
      this.#offset -= lengthBytes + this.#args[this.#index++]!.length;
  }
}
