// The costs that several collection types share, in steps (base/step-costs.ts). Changing a number needs a new feature level.

import { scannedByte } from "../../base/step-costs.ts";
import type { Collection } from "./collection.ts";

/** For an object that stands for a field's expiry time, a consumer or a pending entry. */
export const stepsPerObject = 50;
const stepsPerDumpedElement = 70;
const stepsPerRestoredElement = 100;
/** No listpack of a hash, set or sorted set has longer elements. */
const packedTextMax = 64;

/** For DUMP of a collection whose elements are written one by one. */
export function dumpElementsSteps({ size }: Collection): number {
  return size * stepsPerDumpedElement;
}

/** For RESTORE of a collection whose elements are added one by one, each after a search of `searchSteps`. */
export function restoreElementsSteps({ size, dataBytes }: Collection, searchSteps: number): number {
  return size * (stepsPerRestoredElement + searchSteps) + dataBytes * scannedByte;
}

/** For searching a listpack for an element of `length` bytes, which is found half way on average; 0 for any other form. */
export function packedSearchSteps(value: Collection | undefined, length: number): number {
  if (value === undefined || !isPacked(value)) return 0;
  return value.size * (1 + Math.min(length, packedTextMax) / 16);
}

/** Whether the collection is a listpack or a row of integers. */
export function isPacked({ encoding }: Collection): boolean {
  return encoding === "listpack" || encoding === "listpackex" || encoding === "intset";
}
