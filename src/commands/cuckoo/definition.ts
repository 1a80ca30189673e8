// What all cuckoo filter commands have in common: their facts, their errors, and the creation of a filter.

import { sketchesLevel } from "../../base/version.ts";
import type { DataContext } from "../../engine/context.ts";
import { CuckooFilter } from "../../values/cuckoo/cuckoo-filter.ts";
import { dataBytesFor, type Header, subFiltersMax } from "../../values/cuckoo/header.ts";
import { sketchMegabytesMax } from "../../values/sketches/rows.ts";
import { checkSketchSize, sketchCommands } from "../sketches/definition.ts";

export const cuckooCommand = sketchCommands({ group: "cf", since: "1.0.0", level: sketchesLevel });

export const perItem = "O(S) per item, with S sub-filters";

const stepsPerSubFilter = 200;
const limits = `limited to ${sketchMegabytesMax} MB and ${subFiltersMax} sub-filters`;

/** All but the last two have RedisBloom's texts, most of which have no code. */
export const cuckooErrors = {
  notFound: "ERR not found",
  exists: "ERR item exists",
  full: "Filter is full",
  tooManySubFilters: "Maximum expansions reached",
  notFoundToDelete: "Not found",
  notFoundToCompact: "Cuckoo filter was not found",

  badCapacity: "Bad capacity",
  capacityRange: "Capacity must be in the range [2 * BUCKETSIZE, 1073741824]",
  insertCapacityRange: "Capacity must be in the range [cf-bucket-size * 2, 1073741824]",
  insertArgument: "Unknown argument received",
  badOption: (name: string): string => `Couldn't parse ${name}`,
  optionRange: (name: string, min: number, max: number): string =>
    `${name}: value must be in the range [${min}, ${max}]`,

  badIterator: "Invalid position",
  headerLength: "Invalid header",
  badHeader: "Couldn't create filter!",
  badChunk: "Couldn't load chunk!",

  tooLarge: `ERR Insufficient memory to create filter: a cuckoo filter is ${limits}`,
  tooLargeToLoad: `Couldn't create filter! A cuckoo filter is ${limits}`,
} as const;

/** A filter that is not stored yet. `header` is sound. Throws BudgetError if the filter would be too large. */
export function newFilter(
  context: DataContext,
  header: Header,
  tooLargeError: string = cuckooErrors.tooLarge,
): CuckooFilter {
  checkSketchSize(context, tooLargeError, dataBytesFor(header.settings, header.subFilterCount));
  context.budget.spend(header.subFilterCount * stepsPerSubFilter);
  return new CuckooFilter(header);
}
