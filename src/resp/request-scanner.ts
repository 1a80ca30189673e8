// Reads a request that lies whole in one chunk, as views of that chunk. It knows only the form that client libraries send: an array of
// up to 64 bulk strings, with plain decimal lengths. Anything else, and every error, is left to request-parser.ts.

import { type ArgumentViews, viewedArgumentsMax } from "../base/argument-views.ts";

const carriageReturn = 0x0d;
const dollar = 0x24;
const asterisk = 0x2a;
const zero = 0x30;
const digitsMax = 7;

export class RequestScanner {
  /** After `scan` has failed: the offset at which the bulk string ends that the chunk cuts; 0 if it failed for another reason. */
  cutBulkEnd = 0;
  /** That bulk string is the last argument. */
  isCutInLast = false;
  #at = 0;

  /** Gives `views` the request at `offset`, and returns where it ends; 0 if it is cut, has a longer argument, or has another form. */
  scan(chunk: Uint8Array, offset: number, views: ArgumentViews, bulkBytesMax: number): number {
    this.cutBulkEnd = 0;
    const count = this.#header(chunk, offset, asterisk);
    if (count < 1 || count > viewedArgumentsMax) return 0;
    views.begin(count);
    let at = this.#at;
    for (let index = 0; index < count; index++) {
      const length = this.#header(chunk, at, dollar);
      if (length < 0 || length > bulkBytesMax) return 0;
      views.set(index, chunk, this.#at, length);
      at = this.#at + length + 2;
      if (at <= chunk.length) continue;
      this.cutBulkEnd = at;
      this.isCutInLast = index === count - 1;
      return 0;
    }
    return at;
  }

  /** The number in the header at `offset`, or -1. Sets `#at` to its end. As in Redis, the byte after the CR may be any. */
  #header(chunk: Uint8Array, offset: number, mark: number): number {
    const last = Math.min(chunk.length - 2, offset + 1 + digitsMax);
    if (offset + 2 > last || chunk[offset] !== mark) return -1;
    let value = chunk[offset + 1]! - zero;
    if (value >>> 0 > 9) return -1;
    for (let at = offset + 2; at <= last; at++) {
      const byte = chunk[at]!;
      if (byte === carriageReturn) {
        this.#at = at + 2;
        return value;
      }
      if (value === 0 || (byte - zero) >>> 0 > 9) return -1;
      value = value * 10 + byte - zero;
    }
    return -1;
  }
}
