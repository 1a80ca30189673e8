// A fork can be released in the middle of a command, but only just before a key or a page is copied for it. Anywhere else the tier, or the fork
// itself, may be working on what it keeps.

/** For the whole process, as a page does not know its keyspace. */
const waiting = new Set<() => void>();

/** Has `release` called once, before the next copy for any fork. */
export function beforeNextCopy(release: () => void): void {
  waiting.add(release);
}

/** Takes back `beforeNextCopy`. */
export function cancelBeforeNextCopy(release: () => void): void {
  waiting.delete(release);
}

/** To be called before something shared changes. It may no longer be shared afterwards. */
export function announceCopy(): void {
  if (waiting.size === 0) return;
  const due = [...waiting];
  waiting.clear();
  for (const release of due) release();
}
