// The problems that a node reports about itself, in `raft_problems` of INFO.

/** Beyond this difference between clocks, people notice: keys live too long, certificates are not valid yet. */
export const clockSkewMsMax = 5000;
/** A clock that is so far behind the log's time is wrong, or that time is. */
export const wrongTimeMs: number = 5 * 60_000;

/** Each with its text for people, and whether clients may still be sent to the node. */
export const problems = {
  diverged: { text: "has writes that the cluster has lost", isReady: false },
  replacing: { text: "is waiting to be replaced", isReady: false },
  "two-clusters": { text: "is a second cluster at a member's address", isReady: false },
  // If it is in the minority, it stalls.
  "other-history": { text: "has another history than a member", isReady: true },
  "address-taken": { text: "announces another member's address", isReady: true },
  bootstrapping: { text: "waits for more of the nodes of bootstrap-expect", isReady: false },
  stalled: { text: "applies no new entries", isReady: false },
  "time-ahead": { text: "has a cluster time in the future", isReady: false },
  "wrong-clock": { text: "has a wrong clock", isReady: true },
} as const;

export type Problem = keyof typeof problems;

/** For a name from INFO, which may be a newer version's. */
export function problemText(name: string): string {
  return Object.hasOwn(problems, name) ? problems[name as Problem].text : `has the problem ${name}`;
}
