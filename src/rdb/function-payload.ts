// What FUNCTION DUMP answers and FUNCTION RESTORE takes: the sources of libraries.
//
//   for each: 245, the source as a string   version of the format: 2, lowest byte first   CRC-64 of all before: 8

import { orNull } from "../base/or-null.ts";
import { isIntact } from "./dump.ts";
import { opcode } from "../values/rdb/opcodes.ts";
import { RdbError } from "../values/rdb/rdb-error.ts";
import { RdbInput, type Steps } from "../values/rdb/rdb-input.ts";
import { type Chunks, RdbOutput } from "../values/rdb/rdb-output.ts";
import { readString } from "../values/rdb/strings.ts";

/** Of Redis 7.0, the first with functions. */
const version = 10;
const tailBytes = 10;
/**
 * What the compressed sources of one payload may stand for, all together: more than any engine could compile. Without a limit a
 * payload of some megabytes could fill the memory of every node, and again at each start, as it is in the log.
 */
const unpackedBytesMax = 64 * 1024 * 1024;

/** The payload for these sources. */
export function libraryPayload(sources: readonly string[]): string {
  let payload = "";
  for (const chunk of chunksOf(sources)) payload += chunk.latin1Slice();
  return payload;
}

/** The RDB file that holds the libraries of a `libraryPayload`, and no keys. */
export function functionsFile(payload: string): string {
  let file = "";
  for (const chunk of fileChunksOf(payload)) file += chunk.latin1Slice();
  return file;
}

function* fileChunksOf(payload: string): Chunks {
  const output = new RdbOutput();
  yield* output.text(`REDIS${String(version).padStart(4, "0")}`);
  yield* output.text(payload.slice(0, -tailBytes));
  yield* output.byte(opcode.end);
  yield* output.end();
}

function* chunksOf(sources: readonly string[]): Chunks {
  const output = new RdbOutput();
  for (const source of sources) {
    yield* output.byte(opcode.functions);
    yield* output.string(source);
  }
  yield* output.byte(version);
  yield* output.byte(0);
  yield* output.end();
}

/** Whether `payload` is of a version that is taken at that feature level, and as its writer left it. */
export function isIntactPayload(payload: Buffer, level: number): boolean {
  return payload.length >= tailBytes && isIntact(payload, level);
}

/** The sources in an intact payload; null when something else is in it, or far too much. */
export function librarySources(
  payload: Buffer,
  refuseAtLimit: RdbInput["refuseAtLimit"] = null,
): string[] | null {
  const input = new RdbInput();
  input.refuseAtLimit = refuseAtLimit;
  input.unpackedBytesLeft = unpackedBytesMax;
  input.push(payload.subarray(0, -tailBytes));
  input.end();
  const step = orNull(() => readSources(input).next(), RdbError);
  return step?.done === true ? step.value : null;
}

function* readSources(input: RdbInput): Steps<string[] | null> {
  const sources: string[] = [];
  while (!(yield* input.atEnd())) {
    if ((yield* input.byte()) !== opcode.functions) return null;
    sources.push(yield* readString(input));
  }
  return sources;
}
