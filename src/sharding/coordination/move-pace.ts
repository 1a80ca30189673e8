// How long the moves of a shard rest after work on some keys. Clients have work for this node as well, and lose about twice the share of the
// time that copying takes here: the target has its part to do, and both have entries to sync.

/** Copying, while the clients of the keys are served; or freeing, which has time. */
export type MoveWork = "copying" | "freeing";

/** A rest is so many times as long as the work before it. */
const restFactors = { brisk: 4, easy: 9 } as const;
/** Beside clients a piece this often is quick enough, a million small keys in little over 20 s: what a quick machine has to spare is theirs. */
const pieceEveryMs = 18;

/** Milliseconds to rest after `work` that took `tookMs`. `hasClients`: keys were read or written since the work before. */
export function restMsAfter(work: MoveWork, tookMs: number, hasClients: boolean): number {
  const briskMs = restFactors.brisk * tookMs;
  const easyMs = restFactors.easy * tookMs;
  if (work === "freeing") return easyMs;
  return hasClients ? Math.max(briskMs, Math.min(easyMs, pieceEveryMs - tookMs)) : briskMs;
}
