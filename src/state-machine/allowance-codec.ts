// The allowance (engine/limits/allowance.ts) at the start of a `command` entry of format 2; batch.ts has the rest of the format.
//
//   u8 1 if a disk limits the data, + 2 if the nodes have tiers    f64 baseBytes    f32 dataBytes    f32 reserveBytes    f32 workBytes

import type { Allowance } from "../engine/limits/allowance.ts";

export const allowanceBytes = 21;
const diskFlag = 1;
const tierFlag = 2;

const scratch = Buffer.alloc(allowanceBytes);

/** Writes `allowanceBytes`. */
export function writeAllowance(target: Buffer, at: number, allowance: Allowance): void {
  target[at] = (allowance.lacksDisk ? diskFlag : 0) + (allowance.isTiered ? tierFlag : 0);
  target.writeDoubleLE(allowance.baseBytes, at + 1);
  target.writeFloatLE(allowance.dataBytes, at + 9);
  target.writeFloatLE(allowance.reserveBytes, at + 13);
  target.writeFloatLE(allowance.workBytes, at + 17);
}

/** Fills and returns `allowance`. */
export function readAllowance(source: Uint8Array, at: number, allowance: Allowance): Allowance {
  for (let index = 0; index < allowanceBytes; index++) scratch[index] = source[at + index]!;
  allowance.lacksDisk = (scratch[0]! & diskFlag) !== 0;
  allowance.isTiered = (scratch[0]! & tierFlag) !== 0;
  allowance.baseBytes = scratch.readDoubleLE(1);
  allowance.dataBytes = scratch.readFloatLE(9);
  allowance.reserveBytes = scratch.readFloatLE(13);
  allowance.workBytes = scratch.readFloatLE(17);
  return allowance;
}
