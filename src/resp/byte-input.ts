// The bytes of a connection as both parsers see them: a queue of chunks, and the two kinds of token that RESP is made of,
// lines and strings of a known length. A token that is cut by the end of a chunk is gathered here piece by piece, so no
// chunk is ever joined with the next one, every byte is looked at once, and a claimed length allocates nothing.
//
//   chunk ─┬─ whole tokens: the parser slices them itself, straight from `chunk` between `position` and `end`
//          └─ a cut token:  copied to #gathered (at most 1 MB); a longer string moves on from there, as flat pieces of
//                           at least 64 kB that are joined once when its last byte has arrived, or of a very long one
//                           when somebody first looks into it
//
// Measured: a bulk of 512 MB in chunks of 16 kB takes 0.7 s, and twice its length while the pieces are joined.
//
// It knows nothing of RESP's types. It has no limit of its own on the queue: whoever pushes watches `unreadBytes`.

import { assert } from "../base/assert.ts";
import { freedBytesMin, freeBytes } from "../base/free-bytes.ts";

/** Parts of a cut string at least this long become pieces as they are; smaller ones are gathered to such pieces first. */
const pieceBytesMin = 64 * 1024;
/** A cut string up to this length is gathered whole, which leaves no pieces for the garbage collector. */
export const wholeBytesMax = 1024 * 1024;
/** The pieces of a longer string are put together only by whoever looks into it first: it takes up to a second for 512 MB. */
const ropeBytesMin = 16 * 1024 * 1024;
/** A gathering buffer larger than this is given back when its token is complete. */
const gatheredBytesKept = 1024;

const emptyBuffer = Buffer.alloc(0);

export interface LineRule {
  /** The byte that ends a line; it is not part of it. */
  readonly terminator: number;
  /** How many more bytes belong to the line's end; they are dropped unseen. */
  readonly dropAfter: number;
  /** A terminator must be among the first `bytesMax + 1` bytes. */
  readonly bytesMax: number;
  /** Whether a zero byte hides every terminator behind it, as it does from C's strchr. */
  readonly zeroHides: boolean;
}

export class ByteInput {
  /** The bytes under way; a parser may read `[position, end)` and move `position` forward. */
  chunk: Buffer = emptyBuffer;
  position = 0;
  end = 0;
  /** Set when a line broke its rule; the input is of no further use then. */
  lineTooLong = false;
  /** Called with each chunk that will not be read again. */
  onLeft: (chunk: Buffer) => void = () => undefined;

  #queue: Uint8Array[] = [];
  #queueHead = 0;
  #queuedBytes = 0;
  #readBefore = 0;

  #gathered: Buffer = emptyBuffer;
  #gatheredBytes = 0;
  /** A line with a hidden end can only become too long. */
  #zeroSeen = false;
  #pieces: string[] = [];
  #piecesBytes = 0;
  #dropLeft = -1;

  /** Appends a chunk, without copying it: it must not change until `advance` has returned false. */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    if (this.position === this.end && this.#queueHead === this.#queue.length) {
      this.#enter(chunk);
      return;
    }
    this.#queue.push(chunk);
    this.#queuedBytes += chunk.length;
  }

  /** How many bytes have been read since the beginning; bytes of a cut token count as read. */
  get readBytes(): number {
    return this.#readBefore + this.position;
  }

  /** How many bytes were pushed and not read yet. */
  get unreadBytes(): number {
    return this.end - this.position + this.#queuedBytes;
  }

  /** Whether no chunk was pushed after the one at hand. */
  get isAtLastChunk(): boolean {
    return this.#queueHead === this.#queue.length;
  }

  /** Whether the first bytes of a token have been read and its last ones not. */
  get midToken(): boolean {
    return this.#gatheredBytes > 0 || this.#dropLeft >= 0 || this.#piecesBytes > 0 || this.#zeroSeen;
  }

  /** What has been read of a cut token. */
  get tokenBytes(): number {
    return this.#piecesBytes + this.#gatheredBytes;
  }

  /** Makes sure that `position < end`; false when every byte has been read, and then no chunk is held any more. */
  advance(): boolean {
    if (this.position < this.end) return true;
    const next = this.#queue[this.#queueHead];
    if (next === undefined) {
      if (this.end > 0) this.#enter(emptyBuffer);
      return false;
    }
    this.#queueHead++;
    this.#queuedBytes -= next.length;
    if (this.#queueHead === this.#queue.length) {
      this.#queue = [];
      this.#queueHead = 0;
    } else if (this.#queueHead >= 64 && this.#queueHead * 2 > this.#queue.length) {
      this.#queue.splice(0, this.#queueHead);
      this.#queueHead = 0;
    }
    this.#enter(next);
    return true;
  }

  /** Takes all unread bytes away, in one piece. No token may be half read. */
  takeUnread(): Uint8Array {
    assert(!this.midToken, "no token is half read");
    const parts = [this.chunk.subarray(this.position, this.end), ...this.#queue.slice(this.#queueHead)];
    this.position = this.end;
    this.#queue = [];
    this.#queueHead = 0;
    this.#queuedBytes = 0;
    const rest = Buffer.concat(parts);
    this.advance();
    return rest;
  }

  /**
   * The line that starts at the position, without its end; null when its end has not arrived, or it is too long (see
   * `lineTooLong`). To be called again with the same rule until it gives a line.
   */
  readLine(rule: LineRule): string | null {
    while (this.#dropLeft < 0) {
      if (!this.advance()) return null;
      const from = this.position;
      const at = this.#findTerminator(rule);
      const lineBytes = this.#gatheredBytes + (at < 0 ? this.end : at) - from;
      if (lineBytes > rule.bytesMax) {
        this.lineTooLong = true;
        return null;
      }
      this.#gather(from, at < 0 ? this.end : at, pieceBytesMin);
      if (at < 0) continue;
      this.position++;
      this.#dropLeft = rule.dropAfter;
    }
    return this.#drop() ? this.#takeGathered() : null;
  }

  /**
   * The next `length` bytes, and drops `dropAfter` bytes behind them; null when they have not all arrived. To be called
   * again with the same numbers until it gives a string.
   */
  readString(length: number, dropAfter: number): string | null {
    if (!this.#collect(length, dropAfter)) return null;
    if (this.#pieces.length === 0) return this.#takeGathered();
    if (this.#gatheredBytes > 0) this.#addPiece(this.#takeGathered());
    const pieces = this.#pieces;
    this.#pieces = [];
    this.#piecesBytes = 0;
    if (pieces.length === 1) return pieces[0] ?? "";
    return length < ropeBytesMin ? pieces.join("") : pieces.reduce((rope, piece) => rope + piece);
  }

  /** As `readString`, for at most `wholeBytesMax` bytes. They are at the start of a buffer that belongs to the caller. */
  readBuffer(length: number, dropAfter: number): Buffer | null {
    if (!this.#collect(length, dropAfter)) return null;
    const bytes = this.#gathered;
    this.#gathered = emptyBuffer;
    this.#gatheredBytes = 0;
    return bytes;
  }

  /** As `readString`, but it keeps nothing, not even what earlier calls have read of the string. True when all has passed. */
  skipString(length: number, dropAfter: number): boolean {
    if (this.#dropLeft < 0) this.#dropLeft = length - this.#piecesBytes - this.#gatheredBytes + dropAfter;
    this.#replaceGathered(emptyBuffer);
    this.#pieces = [];
    this.#piecesBytes = this.#gatheredBytes = 0;
    return this.#drop();
  }

  /** Reads on in a string of `length` bytes; true when it is complete, as pieces and gathered bytes. */
  #collect(length: number, dropAfter: number): boolean {
    while (this.#dropLeft < 0) {
      const missing = length - this.#piecesBytes - this.#gatheredBytes;
      if (missing === 0) {
        this.#dropLeft = dropAfter;
        break;
      }
      if (!this.advance()) return false;
      const to = Math.min(this.end, this.position + missing);
      if (length <= wholeBytesMax) this.#gather(this.position, to, length);
      else if (this.#gatheredBytes === 0 && to - this.position >= pieceBytesMin) {
        this.#addPiece(this.chunk.latin1Slice(this.position, to));
        this.position = to;
      } else {
        const pieceEnd = Math.min(to, this.position + pieceBytesMin - this.#gatheredBytes);
        this.#gather(this.position, pieceEnd, pieceBytesMin);
        if (this.#gatheredBytes === pieceBytesMin) {
          this.#addPiece(this.#gathered.latin1Slice(0, pieceBytesMin));
          this.#gatheredBytes = 0;
        }
      }
    }
    return this.#drop();
  }

  #enter(chunk: Uint8Array): void {
    this.onLeft(this.chunk);
    this.#readBefore += this.end;
    this.chunk = Buffer.isBuffer(chunk)
      ? chunk
      : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    this.position = 0;
    this.end = chunk.length;
  }

  /** Where in the chunk the line ends; -1 when it does not. */
  #findTerminator(rule: LineRule): number {
    if (this.#zeroSeen) return -1;
    const chunk = this.chunk;
    const terminator = rule.terminator;
    for (let at = this.position; at < this.end; at++) {
      const byte = chunk[at];
      if (byte === terminator) return at;
      if (byte === 0 && rule.zeroHides) {
        this.#zeroSeen = true;
        return -1;
      }
    }
    return -1;
  }

  /** Copies `[from, to)` of the chunk behind what is gathered, and reads it. Room for more is made up to `roomBytesMax`. */
  #gather(from: number, to: number, roomBytesMax: number): void {
    const needed = this.#gatheredBytes + to - from;
    if (needed > this.#gathered.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(64, needed, Math.min(needed * 4, roomBytesMax)));
      this.#gathered.copy(grown, 0, 0, this.#gatheredBytes);
      this.#replaceGathered(grown);
    }
    this.chunk.copy(this.#gathered, this.#gatheredBytes, from, to);
    this.#gatheredBytes = needed;
    this.position = to;
  }

  #takeGathered(): string {
    const text = this.#gathered.latin1Slice(0, this.#gatheredBytes);
    this.#gatheredBytes = 0;
    if (this.#gathered.length > gatheredBytesKept) this.#replaceGathered(emptyBuffer);
    return text;
  }

  #replaceGathered(buffer: Buffer): void {
    if (this.#gathered.length >= freedBytesMin) freeBytes(this.#gathered);
    this.#gathered = buffer;
  }

  #addPiece(piece: string): void {
    this.#pieces.push(piece);
    this.#piecesBytes += piece.length;
  }

  /** Skips the bytes behind a token; true when all of them have passed. */
  #drop(): boolean {
    while (this.#dropLeft > 0) {
      if (!this.advance()) return false;
      const dropped = Math.min(this.#dropLeft, this.end - this.position);
      this.position += dropped;
      this.#dropLeft -= dropped;
    }
    this.#dropLeft = -1;
    return true;
  }
}
