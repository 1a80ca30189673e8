// How long the log's syncs take, for INFO raft and for recognizing a failing disk.

/** Microseconds; each step counts the syncs that took no longer. A healthy disk takes 100 to 5,000. */
const stepsMicros = [100, 250, 500, 1000, 2500, 5000, 10_000, 25_000, 50_000, 100_000, 250_000, 1_000_000];

/** A sync that takes longer is logged, and shown in INFO. */
export const slowSyncMs = 100;
/** An older sync says nothing of how the disk is now. */
const recentMsMax = 60_000;

/** The latest syncs, of the log or of term and vote, when they were slow. */
export interface SlowSyncs {
  /** How long the latest one took, or has taken so far. */
  readonly tookMs: number;
  /** How many in a row were slow. */
  readonly count: number;
}

export class SyncStatistics {
  count = 0;
  maxMicros = 0;
  totalMicros = 0;
  /** The longest since `takeLongestMs` was last called. */
  #longestMs = 0;
  /** The count of syncs in each bucket; the last is for those above all bounds. */
  readonly #counts = new Float64Array(stepsMicros.length + 1);
  /** Times that applying was cut short so that other work got its turn. */
  applyThrottled = 0;
  #recentMs = 0;
  #recentAtMs = 0;
  #slowInARow = 0;

  note(tookMs: number): void {
    const micros = Math.round(tookMs * 1000);
    this.count++;
    this.totalMicros += micros;
    if (micros > this.maxMicros) this.maxMicros = micros;
    if (tookMs > this.#longestMs) this.#longestMs = tookMs;
    let step = 0;
    while (step < stepsMicros.length && micros > stepsMicros[step]!) step++;
    this.#counts[step]!++;
  }

  /** Counts a sync, which has ended at `nowMs`, for `slowSyncs`. */
  recordRecent(tookMs: number, nowMs: number): void {
    this.#recentAtMs = nowMs;
    this.#recentMs = tookMs;
    this.#slowInARow = tookMs > slowSyncMs ? this.#slowInARow + 1 : 0;
  }

  /** Null when the latest sync was not slow, or is long past. `pendingMs`: for how long one has been under way. */
  slowSyncs(pendingMs: number, nowMs: number): SlowSyncs | null {
    if (pendingMs > slowSyncMs) {
      const tookMs = Math.max(pendingMs, this.#recentMs);
      return { tookMs, count: this.#slowInARow + 1 };
    }
    if (this.#slowInARow === 0 || nowMs - this.#recentAtMs > recentMsMax) return null;
    return { tookMs: this.#recentMs, count: this.#slowInARow };
  }

  /** How long the longest sync since the last call took; 0 when there was none. */
  takeLongestMs(): number {
    const longestMs = this.#longestMs;
    this.#longestMs = 0;
    return longestMs;
  }

  /** How many syncs took no longer than each step. */
  steps(): readonly (readonly [micros: number, count: number])[] {
    let count = 0;
    return stepsMicros.map((micros, step) => [micros, (count += this.#counts[step]!)] as const);
  }

  get averageMicros(): number {
    return this.count === 0 ? 0 : Math.round(this.totalMicros / this.count);
  }
}
