// The zipmap: fields and values in one block of bytes, the small form of hashes until Redis 2.4.
//
//   count: 1   fields and values …   ff
//
//   a field:  length, chars                          a length has 1 byte, or fe and 4 bytes, lowest first;
//   a value:  length, count of free bytes: 1,        a count of fe or more says nothing
//             chars, free bytes

import type { RdbInput } from "../rdb-input.ts";

const longLength = 0xfe;
const endMark = 0xff;

/** Fields and values in turn; throws the error of `input`, from which it came, when it is not sound. */
export function* zipmapTexts(bytes: Buffer, input: RdbInput): Generator<string, void, void> {
  const end = bytes.length - 1;
  let count = 0;
  let next = 1;
  while (next < end) {
    const isValue = count % 2 === 1;
    const isLong = bytes[next] === longLength;
    const free = next + (isLong ? 5 : 1);
    const from = isValue ? free + 1 : free;
    if (bytes[next] === endMark || from > end) throw unsound(input);
    const to = from + (isLong ? bytes.readUInt32LE(next + 1) : bytes[next]!);
    next = isValue ? to + bytes[free]! : to;
    if (next > end) throw unsound(input);
    yield bytes.latin1Slice(from, to);
    count += 1;
  }
  const stored = bytes[0]!;
  if (next !== end || bytes[end] !== endMark || (stored < longLength && stored * 2 !== count))
    throw unsound(input);
}

function unsound(input: RdbInput): Error {
  return input.damage("a valid zipmap to end here");
}
