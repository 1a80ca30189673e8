// The registers of a HyperLogLog, sparse or dense: adding elements, merging, reading them all.

import { byteAt, headOf } from "../string/string-bytes.ts";
import type { StringBuffer } from "../string/string-buffer.ts";
import { indexIn, placeOf, rankIn } from "./element-hash.ts";
import { denseLength, encodingOffset, encodings, headerLength, isSparse, registerCount } from "./layout.ts";
import { firstRun, mergeRuns, raiseInRuns, type RunPlace } from "./sparse-runs.ts";

/** Whether something has changed; `corrupt` if the string has no 16,384 registers. */
export type RegisterChange = "raised" | "unchanged" | "corrupt";

/** Counts `element` in; O(1), and O(length) while sparse. */
export function addElement(hyperLogLog: StringBuffer, element: string): RegisterChange {
  const place = placeOf(element);
  return raiseRegister(hyperLogLog, indexIn(place), rankIn(place), firstRun());
}

/** Raises each register to its rank in `registers`, if that is higher. `hyperLogLog` is not corrupt. */
export function raiseRegisters(hyperLogLog: StringBuffer, registers: Uint8Array): void {
  const from = firstRun();
  for (let index = 0; index < registerCount; index++)
    if (registers[index]! > 0) raiseRegister(hyperLogLog, index, registers[index]!, from);
}

/** Gives register `index` at least `rank`. A sparse HyperLogLog becomes dense when that needs too many bytes. */
function raiseRegister(
  hyperLogLog: StringBuffer,
  index: number,
  rank: number,
  from: RunPlace,
): RegisterChange {
  if (isSparse(hyperLogLog)) {
    const change = raiseInRuns(hyperLogLog, index, rank, from);
    if (change !== "too-long") return change;
    if (!makeDense(hyperLogLog)) return "corrupt";
  }
  if (denseRank(hyperLogLog, index) >= rank) return "unchanged";
  setDenseRank(hyperLogLog, index, rank);
  return "raised";
}

/** Turns a sparse HyperLogLog into a dense one; false if it is corrupt, and then stays as it is. */
export function makeDense(hyperLogLog: StringBuffer): boolean {
  const registers = new Uint8Array(registerCount);
  if (!mergeRuns(registers, hyperLogLog.bytesIn(0, hyperLogLog.length))) return false;
  hyperLogLog.assign(hyperLogLog.slice(0, headerLength), denseLength);
  hyperLogLog.setByte(encodingOffset, encodings.dense);
  for (let index = 0; index < registerCount; index++)
    if (registers[index]! > 0) setDenseRank(hyperLogLog, index, registers[index]!);
  return true;
}

/** Raises each of `registers` to its rank in `hyperLogLog`, if that is higher; false if that is corrupt. */
export function mergeRegisters(registers: Uint8Array, hyperLogLog: string | StringBuffer): boolean {
  // One that is whole fits into 64 kB: its runs take two bytes a register at most.
  if (isSparse(hyperLogLog)) return mergeRuns(registers, headOf(hyperLogLog));
  mergeDense(registers, headOf(hyperLogLog));
  return true;
}

function mergeDense(registers: Uint8Array, bytes: Uint8Array): void {
  for (let at = headerLength, index = 0; at < denseLength; at += 3, index += 4) {
    const four = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
    registers[index] = Math.max(registers[index]!, four & 0x3f);
    registers[index + 1] = Math.max(registers[index + 1]!, (four >>> 6) & 0x3f);
    registers[index + 2] = Math.max(registers[index + 2]!, (four >>> 12) & 0x3f);
    registers[index + 3] = Math.max(registers[index + 3]!, four >>> 18);
  }
}

function denseRank(hyperLogLog: StringBuffer, index: number): number {
  const at = headerLength + Math.floor((index * 6) / 8);
  return ((byteAt(hyperLogLog, at) | (byteAt(hyperLogLog, at + 1) << 8)) >>> ((index * 6) % 8)) & 0x3f;
}

function setDenseRank(hyperLogLog: StringBuffer, index: number, rank: number): void {
  const at = headerLength + Math.floor((index * 6) / 8);
  const shift = (index * 6) % 8;
  hyperLogLog.setByte(at, (hyperLogLog.byteAt(at) & ~(0x3f << shift)) | (rank << shift));
  if (shift > 2)
    hyperLogLog.setByte(
      at + 1,
      (hyperLogLog.byteAt(at + 1) & ~(0x3f >>> (8 - shift))) | (rank >>> (8 - shift)),
    );
}
