// The intset: the form of small sets of integers.
//
//   bytes of each: 4 (2, 4 or 8)   count: 4   integers …          all lowest byte first, integers ascending

import type { RdbInput } from "../rdb-input.ts";

const headerBytes = 8;

/** The digits of the integers; throws the error of `input`, from which it came, when it is not sound. */
export function* intsetTexts(bytes: Buffer, input: RdbInput): Generator<string, void, void> {
  const width = bytes.length < headerBytes ? 0 : bytes.readUInt32LE(0);
  if (width !== 2 && width !== 4 && width !== 8) throw unsound(input);
  if (bytes.readUInt32LE(4) * width !== bytes.length - headerBytes) throw unsound(input);
  for (let at = headerBytes; at < bytes.length; at += width)
    yield String(width === 8 ? bytes.readBigInt64LE(at) : bytes.readIntLE(at, width));
}

function unsound(input: RdbInput): Error {
  return input.damage("a valid intset to end here");
}
