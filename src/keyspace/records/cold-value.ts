// What the record of a key holds in place of a value that is in the tier: where that is, and what can be asked without reading it.
//
//   0 address: 8   8 length: 4   12 checksum: 4   16 data bytes: 4   20 overhead bytes: 4   24 stamp: 4   28 form: 1

import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import type { Value } from "../../values/value.ts";
import type { Place } from "../tier/tier-store.ts";

export const coldValueBytes = 29;

export interface ColdValue extends Place {
  /** As `dataBytesOf` and `overheadBytesOf` the value. */
  readonly dataBytes: number;
  readonly overheadBytes: number;
  /** When it was last in use, by `Tier.stamp`. */
  readonly stamp: number;
  /** As in a snapshot. */
  readonly form: number;
}

/** What the records of a database ask of the tier. */
export interface ColdValues {
  /** Puts the value back into its record. */
  load(row: number): void;
  /** A copy of the value, which stays cold. */
  copyOf(row: number): Value;
  writeString(row: number, output: TextOutput, isSeenOnly: boolean): void;
  /** The record does not refer to `cold` any more. */
  dropped(cold: ColdValue): void;
  /** The record has another value that is not cold, or the same in another size. */
  rewritten(row: number): void;
}

/** From the bytes at `at`. */
export function readColdValue(bytes: Buffer, at: number): ColdValue {
  return {
    address: bytes.readDoubleLE(at),
    length: bytes.readUInt32LE(at + 8),
    checksum: bytes.readUInt32LE(at + 12),
    dataBytes: bytes.readUInt32LE(at + 16),
    overheadBytes: bytes.readUInt32LE(at + 20),
    stamp: bytes.readUInt32LE(at + 24),
    form: bytes[at + 28]!,
  };
}

/** Takes `coldValueBytes` at `at`. */
export function writeColdValue(bytes: Buffer, at: number, cold: ColdValue): void {
  bytes.writeDoubleLE(cold.address, at);
  bytes.writeUInt32LE(cold.length, at + 8);
  bytes.writeUInt32LE(cold.checksum, at + 12);
  bytes.writeUInt32LE(cold.dataBytes, at + 16);
  bytes.writeUInt32LE(cold.overheadBytes, at + 20);
  bytes.writeUInt32LE(cold.stamp, at + 24);
  bytes[at + 28] = cold.form;
}
