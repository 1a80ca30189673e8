// What all Bloom filter commands have in common: their facts, and the check of a filter's size.

import { BudgetError } from "../../base/budget.ts";
import { guaranteesLevel } from "../../base/version.ts";
import type { DataContext } from "../../engine/context.ts";
import { checkMemoryFor } from "../../engine/limits/memory-guard.ts";
import { BloomFilter, dataBytesFor, stepsPerSubFilter } from "../../values/bloom/bloom-filter.ts";
import { bitBytesOf, type Header } from "../../values/bloom/sizing.ts";
import { sketchBytesMax } from "../../values/sketches/rows.ts";
import { existing, sketchCommands } from "../sketches/definition.ts";
import { readCollection } from "../typed-entry.ts";
import { bloomErrors } from "./errors.ts";

export const bloomCommand = sketchCommands({ group: "bf", since: "1.0.0", level: guaranteesLevel });

/** The filter, for a read. Replies with an error and returns null if the key is missing or has another type. */
export function existingFilter(context: DataContext, name: string): BloomFilter | null {
  return (
    existing(context.reply, readCollection(context, name, BloomFilter), bloomErrors.notFound)?.value ?? null
  );
}

/** A filter that is not stored yet. Throws BudgetError if it would be too large. */
export function newFilter(context: DataContext, header: Header): BloomFilter {
  checkSize(context, header, dataBytesFor(header));
  context.budget.spend(stepsPerSubFilter);
  return BloomFilter.of(header);
}

/** Throws BudgetError unless a filter with this header, which adds `addedBytes` to the data, is within its limit and maxmemory. */
export function checkSize(context: DataContext, header: Header, addedBytes: number): void {
  if (bitBytesOf(header) > sketchBytesMax) throw new BudgetError(bloomErrors.tooLarge);
  checkMemoryFor(context, addedBytes, dataBytesFor(header));
}
