// The chunks of a snapshot as bytes: numbers and byte strings under the name of a kind, read in the order in which they
// were written. What they mean is the affair of `snapshot.ts`.
//
//   msgpack [ kind, [ number, … ], bytes ]
//
// All texts of a chunk lie in `bytes` one after the other; among the numbers stands the length of each in its place. So a
// text takes one byte a char whatever it holds, where msgpack's own strings are UTF-8, and msgpackr copies one block a
// chunk and never sees a text.
//
// A text over `shortTextBytesMax` goes ahead in chunks of its own, kind `text`, and -1 stands for its length where it
// belongs: no chunk gets much longer than `pieceBytes`, though a key or a value may have 512 MB.
//
// null among the numbers is -0, which msgpackr would write as 0.

import { Packr, Unpackr } from "msgpackr/pack";
import { assert } from "../../base/assert.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { type PartReader, type PartWriter, skipsPerPause } from "../../values/collections/collection.ts";
import { attachValue, freeValue } from "../../values/pages/forkable.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import { stringBytesMax } from "../../values/value.ts";
import type { Tier } from "../tier/tier.ts";

/** A chunk is full with so many bytes of text, or so many numbers. */
const chunkBytes = 64 * 1024;
const chunkNumbers = 4 * 1024;
const shortTextBytesMax = 64 * 1024;
/** A long text is cut into pieces of this size, which only need copying. */
const pieceBytes = 256 * 1024;
/** A chunk is also full with so many bytes of long texts, which are kept until it is taken and may be copies of cold values. */
export const longBytesMax = 1024 * 1024;
/** Texts that may be written to a chunk after it was last asked whether it is full. */
const textsAheadMax = 2;

/** Stands for the length of a text that went ahead. */
const wentAhead = -1;

/** Holds a piece of a long text until it is packed. */
const pieceBuffer = Buffer.allocUnsafeSlow(pieceBytes);

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false });

/**
 * `newer`: written by a later version, and whole as far as this one can tell. `damaged`: not written by any, or not in this
 * order.
 */
export type SnapshotFormatErrorCode = "newer" | "damaged";

/** A chunk that is none, or of a newer format. */
export class SnapshotFormatError extends Error {
  override readonly name = "SnapshotFormatError";
  readonly code: SnapshotFormatErrorCode;
  /** It concerns the value of one key, which the message names. */
  isOfValue = false;

  constructor(code: SnapshotFormatErrorCode, finding: string, cause?: unknown) {
    super(code === "newer" ? `snapshot of a newer version: ${finding}` : `corrupt snapshot: ${finding}`, {
      cause,
    });
    this.code = code;
  }
}

/** A text that is read a part at a time, when its chunk is taken. */
export type LongText = Pick<StringBuffer, "length" | "slice">;

/** Gathers one chunk after the other. */
export class ChunkWriter implements PartWriter {
  /** Of the value at hand, since its last pause for them; null while no such pause is wanted. */
  skipCount: number | null = null;
  readonly #bytes = Buffer.allocUnsafeSlow(chunkBytes + textsAheadMax * shortTextBytesMax);
  #length = 0;
  #numbers: (number | null)[] = [];
  /** A buffer is a copy, which is freed when it has been written. */
  #longTexts: (LongText | Buffer)[] = [];
  #longBytes = 0;

  get isEmpty(): boolean {
    return this.#numbers.length === 0;
  }

  /** To be asked after every key or element, which writes at most two texts. */
  get isFull(): boolean {
    return (
      this.#length >= chunkBytes || this.#longBytes >= longBytesMax || this.#numbers.length >= chunkNumbers
    );
  }

  number(value: number): void {
    this.#numbers.push(Object.is(value, -0) ? null : value);
  }

  skip(): boolean {
    return this.skipCount !== null && ++this.skipCount === skipsPerPause;
  }

  text(text: LongText): void {
    const { length } = text;
    if (length > shortTextBytesMax) {
      this.#numbers.push(wentAhead);
      this.#longTexts.push(text);
      this.#longBytes += length;
      return;
    }
    assert(this.#length + length <= this.#bytes.length, "a chunk that was asked whether it is full");
    this.#numbers.push(length);
    this.#bytes.latin1Write(typeof text === "string" ? text : text.slice(0, length), this.#length, length);
    this.#length += length;
  }

  bulk(text: string): void {
    this.text(text);
  }

  /** Makes no string: a hash of 100,000 fields is written in 31 ms, with strings in 50 ms. */
  bulkSlice(bytes: Buffer, from: number, to: number): void {
    const length = to - from;
    if (length > shortTextBytesMax) {
      // One such copy at a time.
      this.#longBytes = longBytesMax;
      const copy = Buffer.allocUnsafeSlow(length);
      bytes.copy(copy, 0, from, to);
      this.#numbers.push(wentAhead);
      this.#longTexts.push(copy);
      return;
    }
    assert(this.#length + length <= this.#bytes.length, "a chunk that was asked whether it is full");
    this.#numbers.push(length);
    bytes.copy(this.#bytes, this.#length, from, to);
    this.#length += length;
  }

  /** The chunk so far as one of `kind`, and before it those of its long texts, all the caller's to keep; the next one begins. */
  *take(kind: string): Generator<Uint8Array, void, undefined> {
    const longTexts = this.#longTexts;
    this.#longTexts = [];
    this.#longBytes = 0;
    for (const text of longTexts) yield* longTextChunks(text);
    const chunk = packr.pack([kind, this.#numbers, this.#bytes.subarray(0, this.#length)]);
    this.#numbers = [];
    this.#length = 0;
    yield chunk;
  }
}

function* longTextChunks(text: LongText | Buffer): Generator<Uint8Array, void, undefined> {
  for (let from = 0; from < text.length; from += pieceBytes) {
    const to = Math.min(from + pieceBytes, text.length);
    const piece =
      text instanceof Uint8Array
        ? text.subarray(from, to)
        : pieceBuffer.subarray(0, pieceBuffer.latin1Write(text.slice(from, to), 0, to - from));
    yield packr.pack(["text", [text.length - to], piece]);
  }
  if (text instanceof Uint8Array) freeBytes(text);
}

/** Long texts on their way from the chunks that brought them to the one they belong to. */
export class LongTexts {
  readonly #complete: (string | StringBuffer)[] = [];
  #begun: string | StringBuffer = "";
  /** Bytes that the text begun still lacks. */
  #missing = 0;

  /**
   * Takes a chunk of kind `text`. A large text gets pages at once, which may leave memory for `tier`. As a string, it would be in memory
   * twice when it is first read or changed.
   */
  add(reader: ChunkReader, tier: Pick<Tier, "pages"> | null): void {
    const missing = reader.integer("rest of a text", 0, Number.MAX_SAFE_INTEGER);
    const piece = reader.rest();
    const length = missing + piece.length;
    if (this.#missing !== 0 && this.#missing !== length) throw damaged("a text has a gap");
    if (this.#missing === 0 && length > longBytesMax && length <= stringBytesMax) {
      this.#begun = new StringBuffer("", length);
      if (tier !== null) attachValue(this.#begun, tier.pages);
    }
    this.#missing = missing;
    // A rope: the runtime joins the pieces when the text is first read, and until then it is there once.
    if (typeof this.#begun === "string") this.#begun += piece;
    else this.#begun.write(this.#begun.length - length, piece);
    if (missing > 0) return;
    this.#complete.push(this.#begun);
    this.#begun = "";
  }

  /** To be called when no chunk is to come: each text must have found its place. */
  end(): void {
    if (this.#missing !== 0 || this.#complete.length > 0) throw damaged("an unreferenced long text");
  }

  /** The caller frees a buffer, or gives it to a key. */
  take(): string | StringBuffer {
    const text = this.#complete.shift();
    if (text === undefined) throw damaged("a long text is missing");
    return text;
  }

  /** Frees the texts that have not been taken. */
  free(): void {
    for (const text of [this.#begun, ...this.#complete.splice(0)]) freeValue(text);
    this.#begun = "";
  }
}

/** Reads one chunk. Whatever is not as asked for throws a {@link SnapshotFormatError}. */
export class ChunkReader implements PartReader {
  readonly kind: string;
  readonly #numbers: readonly unknown[];
  readonly #bytes: Buffer;
  readonly #longTexts: LongTexts;
  #next = 0;
  #offset = 0;

  /** What is read from `chunk` are copies. */
  constructor(chunk: Uint8Array, longTexts: LongTexts) {
    const parts = unpacked(chunk);
    if (!Array.isArray(parts) || parts.length !== 3) throw damaged("a chunk without its three parts");
    const [kind, numbers, bytes]: unknown[] = parts;
    if (typeof kind !== "string" || !Array.isArray(numbers) || !(bytes instanceof Uint8Array))
      throw damaged("a chunk with parts of other types");
    this.kind = kind;
    this.#numbers = numbers;
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#longTexts = longTexts;
  }

  get isAtEnd(): boolean {
    return this.#next === this.#numbers.length;
  }

  /** An integer in `[min, max]`; `what` names it in the error. */
  integer(what: string, min: number, max: number): number {
    const written = this.#numbers[this.#next++];
    const value = written === null ? -0 : written;
    if (typeof value === "number" && value >= min && value <= max && Number.isInteger(value)) return value;
    throw damaged(`${what} is ${String(value)}, not an integer in [${min}, ${max}]`);
  }

  double(what: string): number {
    const value = this.#numbers[this.#next++];
    if (value === null) return -0;
    if (typeof value === "number" && !Number.isNaN(value)) return value;
    throw damaged(`${what} is ${String(value)}, not a number`);
  }

  text(): string {
    const value = this.stringValue();
    if (typeof value === "string") return value;
    const { text } = value;
    freeValue(value);
    return text;
  }

  /** A text as bytes. A long one is copied only once. */
  bytes(): Buffer {
    const value = this.stringValue();
    if (typeof value === "string") return bytesOf(value);
    const bytes = Buffer.allocUnsafeSlow(value.length);
    let at = 0;
    for (const piece of value.pieces(0, value.length)) at += piece.copy(bytes, at);
    freeValue(value);
    return bytes;
  }

  /** A text as the value of a key, so a long one may have pages. */
  stringValue(): string | StringBuffer {
    const length = this.integer("length of a text", wentAhead, this.#bytes.length - this.#offset);
    if (length === wentAhead) return this.#longTexts.take();
    const from = this.#offset;
    this.#offset += length;
    return this.#bytes.latin1Slice(from, this.#offset);
  }

  /** All bytes that no text has taken. */
  rest(): string {
    const from = this.#offset;
    this.#offset = this.#bytes.length;
    return this.#bytes.latin1Slice(from);
  }

  damage(finding: string): SnapshotFormatError {
    return damaged(finding);
  }

  /** To be called last: a chunk that holds more than was read is none. */
  end(): void {
    if (!this.isAtEnd || this.#offset !== this.#bytes.length) throw damaged(`more than "${this.kind}" has`);
  }
}

/** The error of a chunk that no version wrote. */
export function damaged(finding: string, cause?: unknown): SnapshotFormatError {
  return new SnapshotFormatError("damaged", finding, cause);
}

function unpacked(chunk: Uint8Array): unknown {
  try {
    return unpackr.unpack(chunk);
  } catch (error) {
    throw damaged("a chunk that is not valid msgpack", error);
  }
}
