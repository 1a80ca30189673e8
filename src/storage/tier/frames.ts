// One page in a file of the tier. Only compaction reads the head. The checksum is kept in memory, so it also detects a read from a wrong
// place.
//
//   0 number of the page: 4   4 length of its bytes: 4   8 the bytes

export const frameHeadBytes = 8;

/** `frame` has the length of head and bytes. */
export function fillFrame(frame: Buffer, number: number, bytes: Uint8Array): void {
  frame.writeUInt32LE(number, 0);
  frame.writeUInt32LE(bytes.length, 4);
  frame.set(bytes, frameHeadBytes);
}

/** Of the frame whose head is at `offset`. */
export function frameLengthAt(bytes: Buffer, offset: number): number {
  return frameHeadBytes + bytes.readUInt32LE(offset + 4);
}

/** Of the page in a frame. */
export function numberIn(frame: Buffer): number {
  return frame.readUInt32LE(0);
}

/** Unsigned. */
export function checksumOf(bytes: Uint8Array): number {
  return Bun.hash.crc32(bytes);
}
