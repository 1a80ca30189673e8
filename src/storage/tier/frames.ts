// One value in a file of the tier. The checksum is kept in memory, so it also detects a read from a wrong place.
//
//   0 length of the name: 4   4 length of the value: 4   8 name, value

import { type ByteString, writeBytes } from "../../base/byte-range.ts";

export const frameHeadBytes = 8;

/** Where a value is stored. */
export interface Place {
  /** Of the frame. */
  readonly address: number;
  readonly length: number;
  /** Of the value. */
  readonly checksum: number;
}

/** `frame` has the length of head, name and value. */
export function fillFrame(frame: Buffer, name: ByteString, value: Uint8Array): void {
  frame.writeUInt32LE(name.length, 0);
  frame.writeUInt32LE(value.length, 4);
  writeBytes(frame, frameHeadBytes, name);
  frame.set(value, frameHeadBytes + name.length);
}

/** Of the frame whose head is at `offset`. */
export function frameLengthAt(bytes: Buffer, offset: number): number {
  return frameHeadBytes + bytes.readUInt32LE(offset) + bytes.readUInt32LE(offset + 4);
}

/** The key of a frame. */
export function nameIn(frame: Buffer): string {
  return frame.latin1Slice(frameHeadBytes, frameHeadBytes + frame.readUInt32LE(0));
}

/** A view; null if the frame is corrupt. */
export function valueIn(frame: Buffer, checksum: number): Buffer | null {
  const value = frame.subarray(frameHeadBytes + frame.readUInt32LE(0));
  return frameLengthAt(frame, 0) === frame.length && checksumOf(value) === checksum ? value : null;
}

/** Unsigned. */
export function checksumOf(value: Uint8Array): number {
  return Bun.hash.crc32(value);
}
