// How long a shard's slot migrations pause after working on some keys. Clients lose about twice the share of time that copying takes on this
// node, because the target has its part to do and both shards have entries to sync.

/** Copying runs while the keys' clients are served. Freeing is not urgent. */
export type MigrationWork = "copying" | "freeing";

/** A pause is this many times as long as the work before it. */
const pauseFactors = { min: 4, max: 9 } as const;
/**
 * With clients, one piece in this interval is fast enough: a million small keys in about 20 s. A fast machine's spare time goes to the
 * clients.
 */
const pieceEveryMs = 18;

/** Milliseconds to pause after `work` that took `tookMs`. `hasClients`: keys were read or written since the previous work. */
export function pauseMsAfter(work: MigrationWork, tookMs: number, hasClients: boolean): number {
  const minMs = pauseFactors.min * tookMs;
  const maxMs = pauseFactors.max * tookMs;
  if (work === "freeing") return maxMs;
  return hasClients ? Math.max(minMs, Math.min(maxMs, pieceEveryMs - tookMs)) : minMs;
}
