// A frame: what travels on a link between two nodes once both have agreed to speak frames. This file knows their shape
// and nothing of what the fields mean.
//
//   offset  size
//        0     4  length of everything after this field, little-endian as all numbers here
//        4     4  CRC-32 of everything after this field
//        8     1  type (`frameType`)
//        9     1  version of the frame format, 1
//       10     2  h, length of the header
//       12     h  header: a msgpack array of numbers and booleans (`header-codec.ts`)
//     12+h        body: raw bytes, such as log records exactly as they are on disk
//
// The checksum costs next to nothing (over 20 GB/s here) and catches what TCP's 16 bits let through. It also covers the
// log bytes that a queued frame only points to: should they have changed before they left, the receiver refuses the frame.

import { crc32 } from "../base/crc32.ts";
import { freeBytes, freedBytesMin } from "../base/free-bytes.ts";
import { headerBytesMax, packHeader, unpackHeader } from "./header-codec.ts";
import type { HeaderField } from "./header-codec.ts";

export const frameVersion = 1;
export const framePrefixBytes = 12;
const lengthFieldBytes = 4;
const checksumStart = 8;

export const frameType = {
  appendEntries: 1,
  appendEntriesResponse: 2,
  requestVote: 3,
  requestVoteResponse: 4,
  timeoutNow: 5,
  /** Says nothing but "I am here"; keeps a silent link from being taken for dead. */
  alive: 6,
  /** Tells a node that it is no longer a member: [index of the entry that removed it]. */
  removed: 7,
  proxyRequests: 8,
  proxyResponses: 9,
  /** A piece of a snapshot, and how far the receiver is (`snapshot-codec.ts`). */
  snapshotChunk: 10,
  snapshotProgress: 11,
  /** A follower asks from which index on it may answer reads, and the leader tells it (`read-index-codec.ts`). */
  readIndexQuestion: 12,
  readIndexAnswer: 13,
  /** Members compare their logs and clocks (`report-codec.ts`). */
  reportQuestion: 14,
  report: 15,
  /** Flow control on forwarding links (`proxy-sender.ts`). */
  proxyPart: 16,
  proxyAck: 17,
  proxyPause: 18,
  /** The hash of the sender's `requirepass` (`report-codec.ts`). */
  password: 19,
  /** The sender works on commands (`heartbeats/busy-report.ts`). */
  busy: 20,
  /** Where the sender has found another member (`report-codec.ts`). */
  memberAddress: 21,
} as const;

export type FrameType = (typeof frameType)[keyof typeof frameType];

const frameTypes: readonly number[] = Object.values(frameType);

/**
 * Up to this size a frame is copied into one buffer: one system call instead of two or more. Entries of 16 kB went at
 * 890 MB/s so and at 540 MB/s in pieces.
 */
const joinBytesMax = 64 * 1024;

/**
 * Encodes a frame as the pieces to write one after the other. Small ones are copied into a single piece; of larger ones
 * the pieces of `body` are used as they are and must not change until they have been written.
 */
export function encodeFrame(
  type: FrameType,
  fields: readonly HeaderField[],
  body: readonly Uint8Array[],
): readonly Uint8Array[] {
  let bodyBytes = 0;
  for (let i = 0; i < body.length; i++) bodyBytes += body[i]!.length;
  const joinedBytes = bodyBytes <= joinBytesMax ? bodyBytes : 0;
  const first = packHeader(fields, framePrefixBytes, joinedBytes);
  const headBytes = first.length - joinedBytes;
  first.writeUInt32LE(headBytes + bodyBytes - lengthFieldBytes, 0);
  first[8] = type;
  first[9] = frameVersion;
  first.writeUInt16LE(headBytes - framePrefixBytes, 10);
  let checksum = crc32(first, checksumStart, headBytes);
  for (let i = 0, offset = headBytes; i < body.length; offset += body[i++]!.length) {
    checksum = crc32(body[i]!, 0, body[i]!.length, checksum);
    if (joinedBytes > 0) first.set(body[i]!, offset);
  }
  first.writeUInt32LE(checksum, 4);
  return joinedBytes === bodyBytes ? [first] : [first, ...body];
}

/** One frame that came in. The parser reuses a single object: it is valid until the next call into the parser. */
export class Frame {
  type = 0;
  fields: readonly HeaderField[] = [];
  /** Whoever reads it may change it. */
  body: Uint8Array = noBytes;
}

const noBytes = new Uint8Array(0);
const assemblyBytesMin = 4096;
const largeAssemblyBytes = 4 * 1024 * 1024;
/** The memory of such a frame is given back at once. */
const largeFrameBytes = 16 * 1024 * 1024;

/**
 * Cuts a stream of bytes into frames, however the network chops it up. A frame that does not arrive whole is collected
 * in a buffer that grows with what has come in, to at most eight times that, whatever length the frame claims to have. Once that
 * is much, moving it again would take long: then it gets its whole length, for which the system provides memory only where it is
 * written to.
 */
export class FrameParser {
  readonly #frameBytesMax: number;
  readonly #freesInput: boolean;
  readonly #frame = new Frame();
  /** What has not been looked at yet is `[#offset, #chunk.length)`. */
  #chunk: Uint8Array = noBytes;
  #offset = 0;
  /** The beginning of a frame whose end has not arrived; `#collected` bytes of it are filled. */
  #assembly: Uint8Array | null = null;
  #collected = 0;
  /** Holds the large frame that `next` has given last. */
  #spent: Uint8Array | null = null;
  /** Why the stream is beyond repair, or null. Set once, and `next` answers null from then on. */
  error: string | null = null;

  /** Bytes of the frame that has begun to arrive. */
  get collectedBytes(): number {
    return this.#assembly === null ? 0 : this.#collected;
  }

  /** `frameBytesMax` bounds a whole frame. With `freesInput`, chunks and frames are freed once they are used up, and leave no garbage. */
  constructor(frameBytesMax: number, freesInput: boolean = false) {
    this.#frameBytesMax = frameBytesMax;
    this.#freesInput = freesInput;
  }

  /** Gives the next bytes. Must follow a `next` that answered null; `chunk` is used until the next such answer, and may be changed. */
  push(chunk: Uint8Array): void {
    this.#chunk = chunk;
    this.#offset = 0;
  }

  /** The next whole frame, or null when more bytes are needed or `error` is set. Never throws. */
  next(): Frame | null {
    if (this.#spent !== null) {
      freeBytes(this.#spent);
      this.#spent = null;
    }
    if (this.error !== null) return null;
    if (this.#assembly === null) {
      const frame = this.#nextInChunk();
      if (frame !== null || this.error !== null) return frame;
      if (this.#offset === this.#chunk.length) return this.#starve();
      this.#assembly = noBytes;
      this.#collected = 0;
    }
    return this.#nextCollected();
  }

  /** A frame that lies whole in the chunk, without copying it. */
  #nextInChunk(): Frame | null {
    const available = this.#chunk.length - this.#offset;
    if (available < framePrefixBytes) return null;
    const sizeBytes = this.#checkPrefix(this.#chunk, this.#offset);
    if (this.error !== null || available < sizeBytes) return null;
    const bytes =
      sizeBytes === this.#chunk.length
        ? this.#chunk
        : this.#chunk.subarray(this.#offset, this.#offset + sizeBytes);
    this.#offset += sizeBytes;
    return this.#decode(bytes);
  }

  #nextCollected(): Frame | null {
    if (!this.#collect(framePrefixBytes)) return this.#starve();
    const sizeBytes = this.#checkPrefix(this.#assembly!, 0);
    if (this.error !== null) return null;
    if (!this.#collect(sizeBytes)) return this.#starve();
    const bytes = this.#assembly!.subarray(0, sizeBytes);
    if (sizeBytes >= (this.#freesInput ? freedBytesMin : largeFrameBytes)) this.#spent = this.#assembly;
    this.#assembly = null;
    return this.#decode(bytes);
  }

  /** Moves bytes from the chunk until `sizeBytes` are collected; false when the chunk has too few. */
  #collect(sizeBytes: number): boolean {
    const missing = sizeBytes - this.#collected;
    if (missing <= 0) return true;
    const count = Math.min(missing, this.#chunk.length - this.#offset);
    const collected = this.#collected + count;
    if (collected > this.#assembly!.length) {
      const isLarge = collected >= largeAssemblyBytes;
      const grownBytes = isLarge ? sizeBytes : Math.min(sizeBytes, Math.max(assemblyBytesMin, 8 * collected));
      const grown = new Uint8Array(grownBytes);
      grown.set(this.#assembly!.subarray(0, this.#collected));
      this.#free(this.#assembly!);
      this.#assembly = grown;
    }
    this.#assembly!.set(this.#chunk.subarray(this.#offset, this.#offset + count), this.#collected);
    this.#offset += count;
    this.#collected = collected;
    return collected === sizeBytes;
  }

  /** Lets go of the chunk, which has been used up. */
  #starve(): null {
    this.#free(this.#chunk);
    this.#chunk = noBytes;
    this.#offset = 0;
    return null;
  }

  #free(bytes: Uint8Array): void {
    if (this.#freesInput && bytes.length >= freedBytesMin) freeBytes(bytes);
  }

  /** Size of the frame whose prefix is at `offset`; sets `error` when it cannot be one of ours. */
  #checkPrefix(bytes: Uint8Array, offset: number): number {
    const sizeBytes = lengthFieldBytes + readUint32(bytes, offset);
    const headerBytes = bytes[offset + 10]! | (bytes[offset + 11]! << 8);
    if (sizeBytes > this.#frameBytesMax) this.error = `a frame of ${sizeBytes} bytes is over the limit`;
    else if (bytes[offset + 9] !== frameVersion) this.error = `frame version ${bytes[offset + 9]} is unknown`;
    else if (!frameTypes.includes(bytes[offset + 8]!))
      this.error = `frame type ${bytes[offset + 8]} is unknown`;
    else if (headerBytes > headerBytesMax || framePrefixBytes + headerBytes > sizeBytes) {
      this.error = `a frame of ${sizeBytes} bytes cannot have a header of ${headerBytes}`;
    }
    return sizeBytes;
  }

  #decode(bytes: Uint8Array): Frame | null {
    if (crc32(bytes, checksumStart, bytes.length) !== readUint32(bytes, 4)) {
      this.error = "frame checksum mismatch";
      return null;
    }
    const headerEnd = framePrefixBytes + (bytes[10]! | (bytes[11]! << 8));
    const fields = unpackHeader(bytes, framePrefixBytes, headerEnd);
    if (fields === null) {
      this.error = "the header of a frame is malformed";
      return null;
    }
    const frame = this.#frame;
    frame.type = bytes[8]!;
    frame.fields = fields;
    frame.body = headerEnd === bytes.length ? noBytes : bytes.subarray(headerEnd);
    return frame;
  }
}

function readUint32(bytes: Uint8Array, offset: number): number {
  return (
    (bytes[offset]! | (bytes[offset + 1]! << 8) | (bytes[offset + 2]! << 16) | (bytes[offset + 3]! << 24)) >>>
    0
  );
}
