// One page in a file of the tier. Only compaction and the scrub read the head. The checksum is kept elsewhere, so it also detects a read from a wrong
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

/** Visits the whole frames with which `bytes` begin. `nextLength` is what has to be read at least for the next one. */
export function forEachFrame(
  bytes: Buffer,
  visit: (offset: number, frame: Buffer) => void,
): { readonly parsedBytes: number; readonly nextLength: number } {
  for (let at = 0; ;) {
    const length = frameHeadBytes + (at + frameHeadBytes <= bytes.length ? bytes.readUInt32LE(at + 4) : 0);
    if (at + length > bytes.length) return { parsedBytes: at, nextLength: length };
    visit(at, bytes.subarray(at, at + length));
    at += length;
  }
}

/** The number of the page in a frame. */
export function numberIn(frame: Buffer): number {
  return frame.readUInt32LE(0);
}

/** Unsigned. */
export function checksumOf(bytes: Uint8Array): number {
  return Bun.hash.crc32(bytes);
}
