// What a script returned: from the engine's form (see value-writer.ts) into calls on whatever takes the reply.

import { assert } from "../base/assert.ts";
import { int64Max, int64Min } from "../base/numbers/parse-integer.ts";
import { valueKinds } from "./value-writer.ts";

/** As in bootstrap.lua, which puts an error with this text in the place of a table that is nested deeper. */
const nestingMax = 100;
const cutText = "ERR reached lua stack limit";
/** A kind, and a length or a count. */
const headBytes = 5;

/** Takes a reply, call by call; strings are byte strings. */
export interface ReplySink {
  nil(): void;
  integer(value: number | bigint): void;
  bulkSlice(bytes: Buffer, from: number, to: number): void;
  simple(text: string): void;
  error(text: string): void;
  array(length: number): void;
  map(pairs: number): void;
  set(length: number): void;
  double(value: number): void;
  boolean(value: boolean): void;
  bigNumber(digits: string): void;
  verbatim(format: string, text: string): void;
}

/**
 * Gives the value at `at` of `bytes` to `sink`, and where it ends. With `protocol` 2 a Lua boolean is 1 or nil, as Redis' scripts
 * have always had it.
 */
export function readValue(bytes: Buffer, at: number, protocol: 2 | 3, sink: ReplySink): number {
  const kind = bytes[at];
  const length = bytes.readUInt32LE(at + 1);
  const from = at + 5;
  const to = from + length;
  switch (kind) {
    case valueKinds.nil:
      sink.nil();
      return from;
    case valueKinds.integer:
      readInteger(bytes, from, sink);
      return to;
    case valueKinds.bulk:
      sink.bulkSlice(bytes, from, to);
      return to;
    case valueKinds.status:
      sink.simple(cString(bytes, from, to).replace(/[\r\n]/g, " "));
      return to;
    case valueKinds.error:
      sink.error(cString(bytes, from, to));
      return to;
    case valueKinds.scriptError:
      // Behind a line number; only for errors outside of what the script does.
      sink.error(cString(bytes, from + 4, to));
      return to;
    case valueKinds.boolean:
      if (protocol === 3) sink.boolean(bytes[from] !== 0);
      else if (bytes[from] !== 0) sink.integer(1);
      else sink.nil();
      return to;
    case valueKinds.double:
      sink.double(bytes.readDoubleLE(from));
      return to;
    case valueKinds.bigNumber:
      sink.bigNumber(bytes.latin1Slice(from, to).replace(/[\r\n]/g, " "));
      return to;
    case valueKinds.verbatim: {
      const textAt = from + 4 + bytes.readUInt32LE(from);
      const format = cString(bytes, from + 4, textAt)
        .slice(0, 3)
        .padEnd(3);
      sink.verbatim(format, bytes.latin1Slice(textAt, to));
      return to;
    }
    default:
      return readValues(bytes, at, protocol, sink);
  }
}

/** The text of the value at `at` if that is an error that the script has returned or raised; else null. */
export function errorAt(bytes: Buffer, at: number): string | null {
  return bytes[at] === valueKinds.error ? cString(bytes, at + 5, at + 5 + bytes.readUInt32LE(at + 1)) : null;
}

/** Whether the value of `length` bytes at `at` had tables beyond `nestingMax`. O(values in it). */
export function isCutAtDepth(bytes: Buffer, at: number, length: number): boolean {
  // A map takes two of Lua's tables.
  if (length < (nestingMax / 2) * headBytes) return false;
  for (let next = at; next < at + length;) {
    const kind = bytes[next];
    const count = bytes.readUInt32LE(next + 1);
    next += headBytes;
    if (kind === valueKinds.error && bytes.latin1Slice(next, next + count) === cutText) return true;
    const isTable = kind === valueKinds.array || kind === valueKinds.map || kind === valueKinds.set;
    if (!isTable && kind !== valueKinds.nil) next += count;
  }
  return false;
}

function readValues(bytes: Buffer, at: number, protocol: 2 | 3, sink: ReplySink): number {
  const kind = bytes[at];
  const count = bytes.readUInt32LE(at + 1);
  if (kind === valueKinds.array) sink.array(count);
  else if (kind === valueKinds.map) sink.map(count);
  else if (kind === valueKinds.set) sink.set(count);
  else assert(false, `a value of a known kind, not ${kind}`);
  let next = at + 5;
  for (let left = kind === valueKinds.map ? count * 2 : count; left > 0; left--) {
    next = readValue(bytes, next, protocol, sink);
  }
  return next;
}

/** No double is the largest integer: the engine means one that is larger, for which Redis answers with the smallest. */
function readInteger(bytes: Buffer, at: number, sink: ReplySink): void {
  const value = bytes.readInt32LE(at + 4) * 0x1_0000_0000 + bytes.readUInt32LE(at);
  if (Number.isSafeInteger(value)) return sink.integer(value);
  const exact = bytes.readBigInt64LE(at);
  sink.integer(exact === int64Max ? int64Min : exact);
}

/** Redis' own texts end at the first zero. */
function cString(bytes: Buffer, from: number, to: number): string {
  const zero = bytes.indexOf(0, from);
  return bytes.latin1Slice(from, zero >= 0 && zero < to ? zero : to);
}
