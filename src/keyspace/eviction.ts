// Chooses the keys to evict. As in Redis, it samples a number of keys for each key to evict and takes the worst, so the time does
// not depend on the number of keys. Keys are compared in groups rather than one by one, so every evicted key is among the worst of
// a large sample.
//
// Only the leader chooses, by the access times that it knows. It writes the names of the chosen keys to the log, and every replica
// removes them.

import type { Random } from "../base/random.ts";
import type { AccessFrequency } from "./access-frequency.ts";
import { isFenced } from "./fenced-keys.ts";
import type { KeyEntry } from "./key-entry.ts";
import { sizeOfKey } from "./key-memory.ts";
import type { Keyspace } from "./keyspace.ts";

/** The policies, as Redis names them. */
export type EvictionPolicy =
  | "volatile-lru"
  | "volatile-lfu"
  | "volatile-random"
  | "volatile-ttl"
  | "allkeys-lru"
  | "allkeys-lfu"
  | "allkeys-random";

export interface EvictionRequest {
  readonly policy: EvictionPolicy;
  /** The keys sampled for each evicted key, at least 1. */
  readonly samples: number;
  readonly random: Random;
  /** Wall clock, for access frequencies. */
  readonly nowMs: number;
  /** The memory to free, by evicting at most `countMax` keys. */
  readonly bytes: number;
  readonly countMax: number;
}

/** The keys to evict from one database. */
export interface Victims {
  readonly dbIndex: number;
  readonly keys: string[];
}

interface Candidate {
  readonly dbIndex: number;
  readonly entry: KeyEntry;
  /** The key with the lowest worth is evicted first. */
  readonly worth: number;
}

/** The most keys that are chosen from one sample. */
const groupSize = 32;
/** Above any time in milliseconds that a clock will show. */
const frequencyWeight = 2 ** 42;

/** The keys to evict, by database; none if the policy allows none. 6 µs a key with a million keys, on two busy cores. */
export function chooseVictims(keyspace: Keyspace, request: EvictionRequest): Victims[] {
  const isVolatile = request.policy.startsWith("volatile");
  const sizes = keyspace.databases.map((database) => (isVolatile ? database.volatileSize : database.size));
  const total = sizes.reduce((sum, size) => sum + size, 0);
  const groupMax = Math.min(groupSize, Math.ceil(total / request.samples));
  const chosen = new Set<number>();
  const victims = new Map<number, Victims>();
  let bytes = 0;
  for (let before = -1; before < chosen.size && bytes < request.bytes;) {
    before = chosen.size;
    const candidates = drawCandidates(keyspace, request, sizes);
    candidates.sort((a, b) => a.worth - b.worth);
    const countMax = Math.min(request.countMax, before + groupMax);
    for (let at = 0; at < candidates.length && chosen.size < countMax && bytes < request.bytes; at++) {
      const { dbIndex, entry } = candidates[at]!;
      // Already chosen from this sample or an earlier one.
      if (chosen.has(entry.id)) continue;
      chosen.add(entry.id);
      bytes += sizeOfKey(entry);
      const own = victims.get(dbIndex);
      if (own === undefined) victims.set(dbIndex, { dbIndex, keys: [entry.key] });
      else own.keys.push(entry.key);
    }
  }
  return [...victims.values()];
}

/** A uniform sample of the keys that the policy may evict; `sizes` has their count in each database. */
function drawCandidates(keyspace: Keyspace, request: EvictionRequest, sizes: readonly number[]): Candidate[] {
  const { databases, feeds, frequency } = keyspace;
  const isVolatile = request.policy.startsWith("volatile");
  const total = sizes.reduce((sum, size) => sum + size, 0);
  const candidates: Candidate[] = [];
  for (let draws = total === 0 ? 0 : groupSize * request.samples; draws > 0; draws--) {
    let place = request.random.below(total);
    let dbIndex = 0;
    while (place >= sizes[dbIndex]!) place -= sizes[dbIndex++]!;
    const entry = databases[dbIndex]!.listing.sample(request.random, isVolatile);
    if (entry !== undefined && !feeds.isSpared(dbIndex, entry) && !isFenced(keyspace, dbIndex, entry.key))
      candidates.push({ dbIndex, entry, worth: worthOf(entry, request, frequency) });
  }
  return candidates;
}

function worthOf(
  { accessedMs, expireAtMs }: KeyEntry,
  { policy, nowMs }: EvictionRequest,
  frequency: AccessFrequency | null,
): number {
  if (policy.endsWith("lru")) return accessedMs;
  if (policy.endsWith("ttl")) return expireAtMs;
  if (policy.endsWith("random") || frequency === null) return 0;
  // Among keys with the same frequency, the least recently used is evicted first.
  return frequency.at(accessedMs, nowMs) * frequencyWeight + accessedMs;
}
