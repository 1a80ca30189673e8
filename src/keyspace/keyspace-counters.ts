// What a node's keyspace counts for INFO. Each node counts for itself: none of this is replicated state, none of it is
// in the digest.

import { PrefixUse } from "./prefix-use.ts";

export class KeyspaceCounters {
  /** Lookups by reading commands that found their key. */
  hits = 0;
  /** Those that did not. */
  misses = 0;
  /** Uses of existing keys by any command, and those that needed a cold value. */
  accesses = 0;
  coldAccesses = 0;
  /** Keys freed because their deadline had passed. */
  expired = 0;
  /** Keys removed to make room. */
  evicted = 0;
  /** How long keys had to be removed for that, milliseconds, and since when they have to now; 0 while they need not. */
  shortMs = 0;
  shortSinceMs = 0;
  readonly prefixes = new PrefixUse();

  /** There has to be room, or there is at `nowMs`. */
  recordShortage(isShort: boolean, nowMs: number): void {
    if (isShort === this.shortSinceMs > 0) return;
    if (!isShort) this.shortMs += Math.max(0, nowMs - this.shortSinceMs);
    this.shortSinceMs = isShort ? nowMs : 0;
  }

  /** Goes on from what another keyspace of this node has counted. */
  takeOver({ accesses, coldAccesses, hits, misses, expired, evicted, shortMs }: KeyspaceCounters): void {
    this.hits += hits;
    this.misses += misses;
    this.accesses += accesses;
    this.coldAccesses += coldAccesses;
    this.expired += expired;
    this.evicted += evicted;
    this.shortMs += shortMs;
  }

  reset(): void {
    this.hits = 0;
    this.misses = 0;
    this.accesses = 0;
    this.coldAccesses = 0;
    this.expired = 0;
    this.evicted = 0;
    this.shortMs = 0;
    this.prefixes.clear();
  }
}
