// What all Bloom filter commands have in common: their facts, their charge in scripts, and the check of a filter's size.

import { BudgetError } from "../../base/budget.ts";
import { copiedByte, scannedByte } from "../../base/step-costs.ts";
import { guaranteesLevel } from "../../base/version.ts";
import { type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { checkMemoryFor } from "../../engine/limits/memory-guard.ts";
import { plainWith, type Work } from "../../engine/limits/work.ts";
import { BloomFilter, dataBytesFor, stepsPerSubFilter } from "../../values/bloom/bloom-filter.ts";
import { bitBytesOf, filterBytesMax, type Header } from "../../values/bloom/sizing.ts";
import { readCollection } from "../typed-entry.ts";
import { bloomErrors } from "./errors.ts";

/** The facts that each Bloom filter command declares for itself. */
type BloomCommand = Pick<Declaration<DataCommand>, "name" | "run" | "summary"> &
  Partial<Declaration<DataCommand>>;

/** An item is hashed twice, and the bits that it visits are counted by the budget. New bits are charged as if they were allocated at once. */
const work: Work = plainWith({
  perCall: 200,
  perArgument: 20,
  perArgumentByte: 2 * scannedByte,
  // BF.INFO has more values in RESP3, and the charge in a transaction must be the same.
  perReplyValue: 0,
  perReplyByte: 2 * copiedByte,
  before(call) {
    call.saved = call.db.dataBytes;
    return 0;
  },
  after: (call) => call.context.budget.spentSteps + Math.max(0, call.db.dataBytes - call.saved) * copiedByte,
});

/** Declares a Bloom filter command. Writes are replicated as called: one that exceeds vlot's own limits is refused before it changes anything. */
export function bloomCommand(facts: BloomCommand): DataCommand {
  const isWrite = facts.flags?.includes("write");
  return dataCommand({
    group: "bf",
    since: "1.0.0",
    level: guaranteesLevel,
    keys: [isWrite ? "RW insert" : "RO access"],
    work,
    ...(isWrite && { effects: "as-called" }),
    ...facts,
  });
}

/** The filter, for a read. Replies with an error and returns null if the key is missing or has another type. */
export function existingFilter(context: DataContext, name: string): BloomFilter | null {
  const entry = readCollection(context, name, BloomFilter);
  if (entry === undefined) context.reply.error(bloomErrors.notFound);
  return entry?.value ?? null;
}

/** A filter that is not stored yet. Throws BudgetError if it would be too large. */
export function newFilter(context: DataContext, header: Header): BloomFilter {
  checkSize(context, header, dataBytesFor(header));
  context.budget.spend(stepsPerSubFilter);
  return BloomFilter.of(header);
}

/** Throws BudgetError unless a filter with this header, which adds `addedBytes` to the data, is within its limit and maxmemory. */
export function checkSize(context: DataContext, header: Header, addedBytes: number): void {
  if (bitBytesOf(header) > filterBytesMax) throw new BudgetError(bloomErrors.tooLarge);
  checkMemoryFor(context, addedBytes, dataBytesFor(header));
}
