// Compaction of a cuckoo filter: fingerprints move to empty slots of older sub-filters, so that the newest ones can be dropped. Each move
// leaves a correct filter, so a compaction can stop anywhere.

import type { Budget } from "../../base/budget.ts";
import { emptySlot, Probe, stepsPerSearch, type SubFilter } from "./sub-filter.ts";

/** Where a compaction stops: below the least budget of a command. Changing it needs a new feature level. */
const stepsMax = 100_000_000;

const probe = new Probe();

/**
 * Returns how many sub-filters are still needed; the later ones are empty. Unless `isThorough`, it ends with the first sub-filter that
 * cannot be emptied. The work is charged to `budget`, which cannot run out here.
 */
export function compact(
  subFilters: readonly SubFilter[],
  bucketSize: number,
  isThorough: boolean,
  budget: Budget,
): number {
  const searchSteps = stepsPerSearch(bucketSize);
  let neededCount = subFilters.length;
  let steps = 0;
  for (let source = neededCount - 1; source > 0 && steps < stepsMax; source--) {
    const { slots } = subFilters[source]!;
    let isEmptied = true;
    let slot = 0;
    for (; slot < slots.length && steps < stepsMax; slot++, steps++) {
      probe.fingerprint = slots.byteAt(slot);
      if (probe.fingerprint === emptySlot) continue;
      // No older sub-filter has more buckets, so the number of this bucket has all bits of the hash that it needs.
      probe.hash = Math.floor(slot / bucketSize);
      const target = placeBefore(subFilters, source);
      steps += (target + 1) * searchSteps;
      if (target < source) slots.setByte(slot, emptySlot);
      else isEmptied = false;
    }
    if (isEmptied && slot === slots.length && source === neededCount - 1) neededCount--;
    else if (!isThorough) break;
  }
  budget.allowSteps(budget.spentSteps + steps);
  budget.spend(steps);
  return neededCount;
}

/** Puts the fingerprint of `probe` into the oldest sub-filter with an empty slot, and returns its index; `end` if there is none before that. */
function placeBefore(subFilters: readonly SubFilter[], end: number): number {
  for (let index = 0; index < end; index++) {
    const slot = subFilters[index]!.find(probe, emptySlot);
    if (slot < 0) continue;
    subFilters[index]!.slots.setByte(slot, probe.fingerprint);
    return index;
  }
  return end;
}
