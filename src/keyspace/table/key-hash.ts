// Where a key belongs in the table of its database: by its slot in Redis Cluster first, then by a hash of its name, which has the seed of
// the process as other tables have (string-hash.ts). Both are made in one walk over the name, two chars at a time: 16 chars take as long
// as the hash alone would one by one.
//
//   slot: 14 bits | name: 18 bits

import { byteAt, type ByteString } from "../../base/byte-range.ts";
import { slotOfChecksum, slotOfTagged, slotTable } from "../../base/key-slot.ts";
import { hashSeed } from "../../values/collections/string-hash.ts";

const slotBits = 14;
/** So many of the lower bits come from the name. */
export const nameBits = 32 - slotBits;

const openBrace = 0x7b;
const fnvPrime = 0x0100_0193;

/** 32 bits, signed; never 0. */
export function placingHashOf(key: ByteString): number {
  const { length } = key;
  let hash = hashSeed() ^ length;
  let checksum = 0;
  let open = -1;
  let at = 0;
  for (; at + 1 < length; at += 2) {
    const first = byteAt(key, at);
    const second = byteAt(key, at + 1);
    if (open < 0 && (first === openBrace || second === openBrace)) open = first === openBrace ? at : at + 1;
    const pair = (first << 8) | second;
    hash = Math.imul(hash ^ pair, fnvPrime);
    checksum ^= pair;
    checksum = slotTable[256 + (checksum >>> 8)]! ^ slotTable[checksum & 0xff]!;
  }
  if (at < length) {
    const last = byteAt(key, at);
    hash = Math.imul(hash ^ last, fnvPrime);
    checksum = ((checksum << 8) & 0xffff) ^ slotTable[(checksum >>> 8) ^ last]!;
  }
  const slot = open < 0 ? slotOfChecksum(checksum) : slotOfTagged(key, open);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85eb_ca6b);
  return (slot << nameBits) | ((hash ^ (hash >>> 13)) >>> slotBits) || 1;
}
