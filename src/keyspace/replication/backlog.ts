// The newest bytes of a replication stream, addressed by their offsets. Commands are encoded straight into chunks of one size, and all
// Redis replicas of a node are sent from the same chunks.
//
//   startOffset                                   endOffset
//   [ full chunk ][ full chunk ][ open chunk ......|      ]

import { assert } from "../../base/assert.ts";
import { crc32 } from "../../base/crc32.ts";

/** More than one turn usually appends, so that a replica costs one socket write a turn. */
const chunkBytes = 256 * 1024;
/** A type byte, ten digits, and two line ends. */
const framingBytesMax = 15;
/** Longer strings are written by latin1Write; see resp/reply-buffer.ts for the measurement. */
const loopCharsMax = 16;

const typeArray = 0x2a;
const typeBulk = 0x24;

export class Backlog {
  #startOffset: number;
  /** Oldest first; the open chunk is the last. */
  readonly #chunks: Buffer[] = [];
  #open: Buffer = Buffer.allocUnsafeSlow(chunkBytes);
  #usedBytes = 0;
  /** A discarded chunk, to be used again. */
  #spare: Buffer | null = null;
  /** Of the stream up to `#summedBytes` of the open chunk. */
  #checksum: number;
  #summedBytes = 0;

  /** An empty backlog of a stream that has had `offset` bytes with that checksum. */
  constructor(offset: number, checksum: number) {
    this.#startOffset = offset;
    this.#checksum = checksum;
    this.#chunks.push(this.#open);
  }

  /** The backlog holds the bytes `[startOffset, endOffset)`. */
  get startOffset(): number {
    return this.#startOffset;
  }

  get endOffset(): number {
    return this.#startOffset + (this.#chunks.length - 1) * chunkBytes + this.#usedBytes;
  }

  /** CRC-32 of the whole stream, including what was discarded. */
  get checksum(): number {
    this.#sum();
    return this.#checksum;
  }

  /** Appends a command in RESP. */
  append(args: readonly string[]): void {
    let bytesMax = framingBytesMax;
    for (let index = 0; index < args.length; index++) bytesMax += args[index]!.length + framingBytesMax;
    if (this.#usedBytes + bytesMax > chunkBytes) return this.#appendAcrossChunks(args);
    const open = this.#open;
    let at = writeHeader(open, this.#usedBytes, typeArray, args.length);
    for (let index = 0; index < args.length; index++) {
      const text = args[index]!;
      const { length } = text;
      at = writeHeader(open, at, typeBulk, length);
      if (length > loopCharsMax) at += open.latin1Write(text, at, length);
      else for (let char = 0; char < length; char++) open[at++] = text.charCodeAt(char);
      open[at++] = 0x0d;
      open[at++] = 0x0a;
    }
    this.#usedBytes = at;
  }

  /** The bytes from `offset` to the end of their chunk; none at `endOffset`. They are valid until the next `append`. */
  bytesFrom(offset: number): Uint8Array {
    assert(offset >= this.#startOffset && offset <= this.endOffset, "an offset within the backlog");
    const distance = offset - this.#startOffset;
    const index = Math.min(Math.floor(distance / chunkBytes), this.#chunks.length - 1);
    const chunk = this.#chunks[index]!;
    return chunk.subarray(distance - index * chunkBytes, chunk === this.#open ? this.#usedBytes : chunkBytes);
  }

  /** Frees the full chunks that end at `offset` or before. */
  discardBefore(offset: number): void {
    while (this.#startOffset + chunkBytes <= offset && this.#chunks.length > 1) {
      this.#spare = this.#chunks.shift()!;
      this.#startOffset += chunkBytes;
    }
  }

  #appendAcrossChunks(args: readonly string[]): void {
    this.#appendText(`*${args.length}\r\n`);
    for (const text of args) {
      this.#appendText(`$${text.length}\r\n`);
      this.#appendText(text);
      this.#appendText("\r\n");
    }
  }

  #appendText(text: string): void {
    for (let from = 0; from < text.length;) {
      if (this.#usedBytes === chunkBytes) this.#openNextChunk();
      const length = Math.min(text.length - from, chunkBytes - this.#usedBytes);
      this.#open.latin1Write(text.slice(from, from + length), this.#usedBytes, length);
      this.#usedBytes += length;
      from += length;
    }
  }

  #openNextChunk(): void {
    this.#sum();
    this.#open = this.#spare ?? Buffer.allocUnsafeSlow(chunkBytes);
    this.#spare = null;
    this.#chunks.push(this.#open);
    this.#usedBytes = 0;
    this.#summedBytes = 0;
  }

  #sum(): void {
    this.#checksum = crc32(this.#open, this.#summedBytes, this.#usedBytes, this.#checksum);
    this.#summedBytes = this.#usedBytes;
  }
}

/** Writes a type byte, a count below 2^31 and a line end at `from`; returns the offset after them. */
function writeHeader(bytes: Buffer, from: number, type: number, count: number): number {
  bytes[from] = type;
  let end = from + 2;
  for (let bound = 10; count >= bound; bound *= 10) end++;
  let rest = count | 0;
  for (let at = end - 1; at > from; at--) {
    const quotient = (rest / 10) | 0;
    bytes[at] = 0x30 + rest - quotient * 10;
    rest = quotient;
  }
  bytes[end] = 0x0d;
  bytes[end + 1] = 0x0a;
  return end + 2;
}
