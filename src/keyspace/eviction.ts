// Which keys are to go when memory runs out. As in Redis a sample decides: of so many keys drawn for each that has to go, the
// worst ones go, which takes the same time however many there are. They are judged in groups and not one by one:
// so no key goes that is not among the worst of a fair number.
//
// Only the leader chooses, by the times of access that it knows. What it has chosen it writes to the log by name, and every
// replica removes that.

import type { Random } from "../base/random.ts";
import type { AccessFrequency } from "./access-frequency.ts";
import type { KeyEntry } from "./key-entry.ts";
import { sizeOfKey } from "./key-memory.ts";
import type { Keyspace } from "./keyspace.ts";

/** Redis' words. */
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
  /** Keys looked at for each that goes, at least 1. */
  readonly samples: number;
  readonly random: Random;
  /** Wall clock, for access frequencies. */
  readonly nowMs: number;
  /** So much memory is to become free, at the cost of `countMax` keys at most. */
  readonly bytes: number;
  readonly countMax: number;
}

/** Keys of one database that are to go. */
export interface Victims {
  readonly dbIndex: number;
  readonly keys: string[];
}

interface Candidate {
  readonly dbIndex: number;
  readonly entry: KeyEntry;
  /** The lowest goes first. */
  readonly worth: number;
}

/** How many keys go at most after one comparison. */
const groupSize = 32;
/** Above any time in milliseconds that a clock will show. */
const frequencyWeight = 2 ** 42;

/** The keys that are to go, by database; none when the policy leaves nothing to evict. 6 µs a key with a million of them, on two busy cores. */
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
      // Drawn twice, or before.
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

/** Keys drawn evenly from those that the policy is about, of which each database has as many as `sizes` says. */
function drawCandidates(
  { databases, feeds, frequency }: Keyspace,
  request: EvictionRequest,
  sizes: readonly number[],
): Candidate[] {
  const isVolatile = request.policy.startsWith("volatile");
  const total = sizes.reduce((sum, size) => sum + size, 0);
  const candidates: Candidate[] = [];
  for (let draws = total === 0 ? 0 : groupSize * request.samples; draws > 0; draws--) {
    let place = request.random.below(total);
    let dbIndex = 0;
    while (place >= sizes[dbIndex]!) place -= sizes[dbIndex++]!;
    const entry = databases[dbIndex]!.listing.sample(request.random, isVolatile);
    if (entry !== undefined && !feeds.isSpared(dbIndex, entry))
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
  // Of those that are used as rarely, the one that was used longer ago.
  return frequency.at(accessedMs, nowMs) * frequencyWeight + accessedMs;
}
