// The writes that this process has forwarded for clients with NOLOOP. A change of a key names the request that has made it, and may arrive
// before or after that request's reply. So the newest requests are kept. The change of a forgotten one counts as another client's.

/** A write of a client with NOLOOP. */
export interface OwnWrite {
  /** The client's `ClientTracking`. */
  readonly author: object;
  /** As `RecentChanges.now`. The reads that were answered before this moment precede the write. */
  readonly moment: number;
}

/** At least so many are kept, and at most twice as many. */
const keptCountMin = 32_768;

/** One for each process. */
export class OwnWrites {
  #newer = new Map<number, OwnWrite>();
  #older = new Map<number, OwnWrite>();

  add(requestId: number, write: OwnWrite): void {
    if (this.#newer.set(requestId, write).size < keptCountMin) return;
    this.#older = this.#newer;
    this.#newer = new Map();
  }

  get(requestId: number): OwnWrite | null {
    return this.#newer.get(requestId) ?? this.#older.get(requestId) ?? null;
  }

  clear(): void {
    this.#newer.clear();
    this.#older.clear();
  }
}
