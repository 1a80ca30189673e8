// A fork can be released in the middle of a command, but only just before a key, a page or a part of a JSON document is copied for it.
// Anywhere else the tier, or the fork itself, may be working on what it keeps.

import type { MemoryBudget } from "../../base/memory-budget.ts";

/** For the whole process, as a page does not know its keyspace. */
const waiting = new Set<() => void>();
let memory: Pick<MemoryBudget, "expect"> | null = null;

/** Has `release` called once, before the next copy for any fork. */
export function beforeNextCopy(release: () => void): void {
  waiting.add(release);
}

/** Takes back `beforeNextCopy`. */
export function cancelBeforeNextCopy(release: () => void): void {
  waiting.delete(release);
}

/** To be called before something shared changes, or between commands. What was shared may no longer be shared afterwards. */
export function announceCopy(): void {
  if (waiting.size === 0) return;
  const due = [...waiting];
  waiting.clear();
  for (const release of due) release();
}

/** As `announceCopy`, for a copy that may be much larger than a page. */
export function announceCopyOf(bytes: number): void {
  memory?.expect(bytes);
  announceCopy();
}

/** Sets the budget that gets the sizes of `announceCopyOf`. */
export function reportCopiesTo(budget: Pick<MemoryBudget, "expect"> | null): void {
  memory = budget;
}
