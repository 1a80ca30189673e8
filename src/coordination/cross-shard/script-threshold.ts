// How long a series with scripts has to be for a transaction. A transaction saves its connections round trips, but makes them wait for other
// transactions, and makes other clients wait for its locks. So a node doubles its threshold after each transaction that has cost more than it
// has saved, and lets it fall again with time.

/** A transaction with scripts takes four round trips, and as many again if it has to wait for another. */
export const scriptRoundsMin = 8;
/** The locks are held for so many round trips. */
const lockedRounds = 4;
/** Each time that the threshold falls, a few transactions may lose again. */
const halfLifeMs = 20_000;

/** What one transaction has done for all its series together. */
export interface Balance {
  /** The round trips that their commands would have taken one by one. */
  readonly roundCount: number;
  /** The time that they have taken instead, in round trips. */
  readonly tookRounds: number;
  /** The other clients that have waited for the locks. */
  readonly waitingCount: number;
}

/** One for each node. Times are on the monotonic clock. */
export class ScriptThreshold {
  #rounds = scriptRoundsMin;
  #raisedMs = 0;

  /** The round trips that a series must take one by one. */
  roundsAt(nowMs: number): number {
    return Math.max(scriptRoundsMin, this.#rounds / 2 ** Math.floor((nowMs - this.#raisedMs) / halfLifeMs));
  }

  record({ roundCount, tookRounds, waitingCount }: Balance, nowMs: number): void {
    if (tookRounds + lockedRounds * waitingCount > roundCount) this.raise(nowMs);
  }

  /** A transaction has cost more than it has saved. */
  raise(nowMs: number): void {
    this.#rounds = 2 * this.roundsAt(nowMs);
    this.#raisedMs = nowMs;
  }
}
