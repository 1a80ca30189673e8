// CRC-32 (IEEE) of a part of some bytes.

/**
 * Up to this many bytes are summed by a loop. Making a view and calling the runtime takes longer in a process that has just woken
 * and has none of that code in the CPU caches: a single client's SET or GET on three nodes, with a dozen checksums, takes 4 % less
 * time with the loop.
 */
const loopBytesMax = 320;

const table = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb8_8320 : 0);
  return crc;
});

/** The checksum of `[from, to)`, going on from `seed`. */
export function crc32(bytes: Uint8Array, from: number, to: number, seed = 0): number {
  if (to - from > loopBytesMax) return Bun.hash.crc32(bytes.subarray(from, to), seed);
  let crc = ~seed;
  for (let at = from; at < to; at++) crc = (crc >>> 8) ^ table[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}
