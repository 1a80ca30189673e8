// What DUMP answers and RESTORE takes: one value without its key.
//
//   form: 1   the value, as in an RDB file   version of the format: 2, lowest byte first   CRC-64 of all before: 8

import { rulesAt } from "../base/level-rules.ts";
import { featureLevel } from "../base/version.ts";
import { isString, stringBytesMax, type Value } from "../values/value.ts";
import { recordOf } from "../values/table.ts";
import { Crc64 } from "../values/rdb/crc64.ts";
import { RdbError } from "../values/rdb/rdb-error.ts";
import { RdbInput } from "../values/rdb/rdb-input.ts";
import { RdbOutput } from "../values/rdb/rdb-output.ts";
import { payloadFormats, valueFormats } from "./value-formats.ts";
import { LeftOut, type ValueFormats } from "../values/rdb/value-format.ts";

/** That of Redis 7.4, the latest that is taken below feature level 10. From then on any is, as in files, if its form is known. */
const versionMax = 12;
/** Redis leaves the versions from here on to Valkey. */
const valkeyVersionMin = 80;
const versionBytes = 2;
const checksumBytes = 8;

/**
 * What the compressed strings of one payload may stand for, all together. Without a limit a payload of some megabytes could fill
 * the memory of every node, and again at each start, as it is in the log.
 */
const unpackedBytesMax = 2 * stringBytesMax;

/** What bounds the reading of a payload in a command. */
export type PayloadLimits = Pick<RdbInput, "budget" | "checkMemory" | "refuseAtLimit">;

/** The payload for `value`; null when it would be longer than any argument may be, so that nobody could restore it. See `RdbOutput.keepsLinks`. */
export function dumpOf(
  value: Value,
  level: number = featureLevel,
  keepsLinks: boolean = true,
): string | null {
  let payload = "";
  for (const chunk of chunksOf(value, level, keepsLinks)) {
    payload += chunk.latin1Slice();
    if (payload.length > stringBytesMax) return null;
  }
  return payload;
}

/** The payload in chunks, which are the receiver's. */
export function* chunksOf(
  value: Value,
  level: number,
  keepsLinks: boolean,
  output: RdbOutput = new RdbOutput(),
): Generator<Buffer, void, void> {
  output.level = level;
  output.keepsLinks = keepsLinks;
  const { rdb } = recordOf(value);
  yield* output.byte(rdb.formatOf(value));
  yield* rdb.write(output, value);
  yield* output.byte(rdb.versionOf(value));
  yield* output.byte(0);
  yield* output.end();
}

/** Whether `payload` is of a version that is taken at that feature level, and as its writer left it. */
export function isIntact(payload: Buffer, level: number = featureLevel): boolean {
  const version = versionIn(payload);
  return (
    (rulesAt(level).readsRedis8Payloads ? version !== Infinity : version <= versionMax) &&
    hasChecksum(payload)
  );
}

/** Infinity for what is too short. */
function versionIn(payload: Buffer): number {
  const at = payload.length - checksumBytes - versionBytes;
  return at < 0 ? Infinity : payload.readUInt16LE(at);
}

function hasChecksum(payload: Buffer): boolean {
  const checksumAt = payload.length - checksumBytes;
  const checksum = new Crc64();
  checksum.update(payload, 0, checksumAt);
  return (
    payload.readInt32LE(checksumAt) === checksum.low && payload.readInt32LE(checksumAt + 4) === checksum.high
  );
}

/** The value of an intact payload that is too new for a cluster below feature level 10; null for any other. */
export function laterValue(payload: Buffer): Value | null {
  return versionIn(payload) > versionMax && isIntact(payload) ? restoredValue(payload) : null;
}

/** The value of an intact payload; null when there is none, or one that only a module can read. Throws BudgetError. */
export function restoredValue(
  payload: Buffer,
  level: number = featureLevel,
  limits: Partial<PayloadLimits> = {},
): Value | null {
  if (!rulesAt(level).readsRedis8Payloads) return valueIn(payload, valueFormats, level, limits);
  const writer = versionIn(payload) < valkeyVersionMin ? "redis" : "valkey";
  const value = valueIn(payload, payloadFormats[writer], level, limits);
  return value !== null && recordOf(value).level <= level ? value : null;
}

function valueIn(
  payload: Buffer,
  formats: ValueFormats,
  level: number,
  limits: Partial<PayloadLimits>,
): Value | null {
  const format = formats[payload[0]!];
  if (format === undefined) return null;
  const input = new RdbInput();
  input.level = level;
  input.budget = limits.budget ?? input.budget;
  input.checkMemory = limits.checkMemory ?? input.checkMemory;
  input.refuseAtLimit = limits.refuseAtLimit ?? null;
  input.unpackedBytesLeft = unpackedBytesMax;
  input.push(payload.subarray(1, -versionBytes - checksumBytes));
  input.end();
  try {
    const step = format(input).next();
    const value = step.value;
    if (value === null || value instanceof LeftOut) return null;
    return !isString(value) && value.isSpent ? null : value;
  } catch (error) {
    if (error instanceof RdbError) return null;
    throw error;
  }
}
