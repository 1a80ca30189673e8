// The parts of a module's value (module.ts), for the types that vlot has built in. A reader throws if the next part is of another kind.

import type { Uint64 } from "../../base/numbers/uint64.ts";
import type { RdbInput, Steps } from "./rdb-input.ts";
import type { Chunks, RdbOutput } from "./rdb-output.ts";
import { readBytes, readLength, readString, readUint64 } from "./strings.ts";

const unsignedPart = 2;
const doublePart = 4;
const stringPart = 5;

/** With all 64 bits. */
export function* writeUnsignedPart(output: RdbOutput, value: Uint64): Chunks {
  yield* output.length(unsignedPart);
  yield* output.uint64(value);
}

/** With all 64 bits. */
export function* writeDoublePart(output: RdbOutput, value: number): Chunks {
  yield* output.length(doublePart);
  yield* output.double(value);
}

/** One string of `length` bytes, which `pieces` have together. */
export function* writeStringPart(output: RdbOutput, length: number, pieces: Iterable<string>): Chunks {
  yield* output.length(stringPart);
  yield* output.length(length);
  for (const piece of pieces) yield* output.text(piece);
}

/** Beyond 2^53 its lowest bits are lost. */
export function* readUnsignedPart(input: RdbInput): Steps<number> {
  yield* readKind(input, unsignedPart, "an integer");
  return yield* readLength(input);
}

/** With all 64 bits. */
export function* readUint64Part(input: RdbInput): Steps<Uint64> {
  yield* readKind(input, unsignedPart, "an integer");
  return yield* readUint64(input);
}

/** It may be NaN. */
export function* readDoublePart(input: RdbInput): Steps<number> {
  yield* readKind(input, doublePart, "a float");
  return (yield* input.bytes(8)).readDoubleLE();
}

/** The bytes are the caller's until it asks for more. */
export function* readBytesPart(input: RdbInput): Steps<Buffer> {
  yield* readKind(input, stringPart, "a string");
  return yield* readBytes(input);
}

/** As a byte string, also if it is written as an integer. */
export function* readTextPart(input: RdbInput): Steps<string> {
  yield* readKind(input, stringPart, "a string");
  return yield* readString(input);
}

function* readKind(input: RdbInput, kind: number, name: string): Steps<void> {
  if ((yield* readLength(input)) !== kind) throw input.damage(`${name} of a module`, input.offset - 1);
}
