// Eviction while an entry is applied, for data that grow faster than the leader's evictions (eviction.ts) can get through the log:
// one entry may hold hundreds of commands that each create megabytes.
//
// Every replica must remove the same keys, so the choice uses replicated state only and knows nothing of reads. Expired keys go
// first. Then, of all keys, the least recently written of a sample; of the keys with a TTL, the one that expires first.

import { SeededRandom } from "../base/random.ts";
import type { Database } from "./database.ts";
import { isEarliestLocked } from "./expiry-pause.ts";
import { isFenced } from "./fenced-keys.ts";
import type { KeyEntry } from "./key-entry.ts";
import type { Keyspace } from "./keyspace.ts";

const sampleSize = 5;
/** A sample is complete after this many draws, even if they found spared keys only. */
const drawsMax = 64;

const random = new SeededRandom(0);
/** Draws the top of the heap of TTLs. The rest of the heap is ordered differently on each replica. */
const first = { below: (): number => 0 };

interface Victim {
  readonly database: Database;
  readonly entry: KeyEntry;
}

/**
 * Evicts keys until `keyspace.dataBytes` is at most `targetBytes` or the policy allows no more. `spared` names the keys that are in use:
 * where keys are sampled, those go last. O(bytes evicted).
 */
export function evictDownTo(keyspace: Keyspace, targetBytes: number, spared: ReadonlySet<string>): void {
  random.reseed(keyspace.revision);
  while (keyspace.dataBytes > targetBytes) {
    const expiring = keyspace.databases.find(({ nextDeadlineMs }) => nextDeadlineMs <= keyspace.dueMs);
    if (expiring !== undefined && !isEarliestLocked(keyspace, expiring)) {
      expiring.dropEarliest();
      keyspace.counters.expired++;
      continue;
    }
    const victim =
      keyspace.limits.evicts === "all" ? leastRecentlyWritten(keyspace, spared) : firstToExpire(keyspace);
    if (victim === null || keyspace.shard?.transactions.locks.has(victim.entry.key) === true) return;
    if (isFenced(keyspace, victim.database.index, victim.entry.key)) return;
    victim.database.evict(victim.entry.key, Infinity);
  }
}

function leastRecentlyWritten(keyspace: Keyspace, spared: ReadonlySet<string>): Victim | null {
  const { databases, feeds } = keyspace;
  const total = databases.reduce((sum, { size }) => sum + size, 0);
  let best: Victim | null = null;
  let lastResort: Victim | null = null;
  for (let draws = 0, sampled = 0; total > 0 && draws < drawsMax && sampled < sampleSize; draws++) {
    let place = random.below(total);
    const database = databases.find(({ size }) => (place -= size) < 0)!;
    const entry = database.listing.sample(random, false)!;
    if (feeds.isSpared(database.index, entry) || isFenced(keyspace, database.index, entry.key)) continue;
    if (spared.has(entry.key)) lastResort = { database, entry };
    else {
      sampled++;
      if (best === null || entry.version < best.entry.version) best = { database, entry };
    }
  }
  return best ?? lastResort;
}

function firstToExpire({ databases }: Keyspace): Victim | null {
  let best: Victim | null = null;
  for (const database of databases) {
    const entry = database.listing.sample(first, true);
    if (entry !== undefined && (best === null || entry.expireAtMs < best.entry.expireAtMs))
      best = { database, entry };
  }
  return best;
}
