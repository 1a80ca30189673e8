// Buffers for the copies of pages. A script that may be rolled back copies each page that it changes, and frees the originals at its end.
// Allocating the copies was a quarter of the time of such a script, so the next one uses the buffers of those originals.

import { recordGarbage } from "../../base/command-garbage.ts";
import { freeBytes } from "../../base/free-bytes.ts";

type Data = Buffer | Int32Array;

const spareCountMax = 32;
const spareBytesMax = 16 * 1024;

/** Oldest first. */
const spares: Data[] = [];
let isCollecting = false;

/** Runs `free`, and keeps the data of the pages that it frees. Those pages must not be read afterwards. */
export function collectSpares(free: () => void): void {
  isCollecting = true;
  try {
    free();
  } finally {
    isCollecting = false;
  }
}

/** To be called with the data of a page that is freed. True if they were kept, and so must not be freed. */
export function keepAsSpare(data: Data | string | null): boolean {
  if (!isCollecting || data === null || typeof data === "string") return false;
  if (data.length === 0 || data.byteLength > spareBytesMax) return false;
  // As garbage, the others would count as used memory when the leader measures for the next operation.
  if (spares.push(data) > spareCountMax) freeBytes(spares.shift()!);
  return true;
}

/** A copy of the first `length` elements. */
export function copyOfData(data: Data, length: number): Data {
  const isIntegers = data instanceof Int32Array;
  const spare = takeSpare(isIntegers, length);
  // What it replaces is garbage sooner or later.
  if (spare === null) recordGarbage(data.byteLength);
  const copy = spare ?? (isIntegers ? new Int32Array(length) : Buffer.allocUnsafeSlow(length));
  copy.set(length === data.length ? data : data.subarray(0, length));
  return copy;
}

function takeSpare(isIntegers: boolean, length: number): Data | null {
  for (let at = spares.length - 1; at >= 0; at--) {
    const spare = spares[at]!;
    if (spare.length !== length || spare instanceof Int32Array !== isIntegers) continue;
    for (let next = at + 1; next < spares.length; next++) spares[next - 1] = spares[next]!;
    spares.pop();
    return spare;
  }
  return null;
}
