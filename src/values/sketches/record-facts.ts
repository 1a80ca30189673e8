// What the records of the probabilistic types have in common.

import { copiedByte, scannedByte } from "../../base/step-costs.ts";
import type { Collection } from "../collections/collection.ts";
import type { Args } from "../command-text.ts";
import type { CollectionCosts, Dump } from "../value-type.ts";

const stepsPerCopiedSubFilter = 100;
const stepsPerDumpedSubFilter = 1200;

/** The costs of a sketch whose payload has its bytes, and parts that take `partSteps` to write or read. */
export function sketchCosts<Sketch extends Collection>(
  partSteps: (sketch: Sketch) => number,
): CollectionCosts<Sketch> {
  return {
    dump: (sketch) => sketch.dataBytes * copiedByte + partSteps(sketch),
    restore: (sketch) => sketch.dataBytes * scannedByte + partSteps(sketch),
  };
}

/** Of a Bloom or cuckoo filter. */
export const filterCosts: CollectionCosts<Collection & { readonly subFilters: readonly unknown[] }> = {
  copyObjects: ({ subFilters }) => subFilters.length * stepsPerCopiedSubFilter,
  ...sketchCosts(({ subFilters }) => subFilters.length * stepsPerDumpedSubFilter),
};

/** `CollectionRecord.elementCommands` for a sketch that only RESTORE can load. The limit on its size makes its payload fit. */
export function restoringCommands(key: string, sketch: Collection, level: number, dumpOf: Dump): Args[] {
  return [["RESTORE", key, "0", dumpOf(sketch, level)!]];
}
