import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { AccessFrequency } from "../../src/keyspace/access-frequency.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { chooseVictims, type EvictionPolicy, type EvictionRequest } from "../../src/keyspace/eviction.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";

const nowMs = 1_790_000_000_000;
const keyCount = 10_000;

/**
 * Keys `0`, `1`, … over two databases, each used later and more often than the one before. Those with odd numbers have deadlines, the
 * later ones sooner.
 */
function filled(): Keyspace {
  const keyspace = new Keyspace(databaseCount);
  keyspace.frequency = new AccessFrequency({ logFactor: () => 10, decayMinutes: () => 0 });
  keyspace.beginEntry(nowMs);
  for (let at = 0; at < keyCount; at++) {
    const db = keyspace.db(at % 4 === 0 ? 3 : 0);
    const entry = db.set(String(at), "v");
    if (at % 2 === 1) db.setExpiry(entry, nowMs + 1_000_000 - at);
    entry.accessedMs = keyspace.frequency.with(nowMs + at, Math.floor((at * 256) / keyCount));
  }
  return keyspace;
}

function numbersOf(
  keyspace: Keyspace,
  policy: EvictionPolicy,
  wish: Partial<EvictionRequest> = {},
): number[] {
  const random = new SeededRandom(7);
  const usual = { policy, samples: 5, random, nowMs, bytes: Infinity, countMax: 200 };
  return chooseVictims(keyspace, { ...usual, ...wish }).flatMap(({ dbIndex, keys }) => {
    for (const key of keys) expect(keyspace.db(dbIndex).peek(key)).toBeDefined();
    return keys.map(Number);
  });
}

function mean(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0) / numbers.length / keyCount;
}

test.each([
  ["allkeys-lru", 0.1],
  ["allkeys-lfu", 0.1],
  ["allkeys-random", 0.5],
  ["volatile-lru", 0.1],
  ["volatile-lfu", 0.1],
  ["volatile-random", 0.5],
  ["volatile-ttl", 0.9],
] as const)("%s takes the worst fifth of those that it looks at, from all databases", (policy, expected) => {
  const numbers = numbersOf(filled(), policy);
  expect(new Set(numbers).size).toBe(200);
  expect(mean(numbers)).toBeWithin(expected - 0.06, expected + 0.06);
  const volatiles = numbers.filter((number) => number % 2 === 1).length;
  if (policy.startsWith("volatile")) expect(volatiles).toBe(200);
  else expect(volatiles).toBeWithin(70, 130);
});

test("more samples choose better", () => {
  expect(mean(numbersOf(filled(), "allkeys-lru", { samples: 50 }))).toBeLessThan(0.02);
});

test("no more goes than has to: large keys count as such", () => {
  const keyspace = filled();
  const small = numbersOf(keyspace, "allkeys-lru", { bytes: 700 });
  expect(small.length).toBeWithin(5, 15);
  const large = "v".repeat(100_000);
  for (const database of keyspace.databases)
    for (const entry of database.listing.entries()) database.replaceValue(entry, large);
  expect(numbersOf(keyspace, "allkeys-lru", { bytes: 150_000 }).length).toBe(2);
});

test("few keys go in the order of their use, until none is left", () => {
  const keyspace = new Keyspace(databaseCount);
  keyspace.beginEntry(nowMs);
  for (let at = 0; at < 8; at++) keyspace.db(0).set(String(at), "v").accessedMs = nowMs + at;
  expect(numbersOf(keyspace, "allkeys-lru")).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
  expect(numbersOf(keyspace, "volatile-ttl")).toEqual([]);
  expect(numbersOf(new Keyspace(databaseCount), "allkeys-random")).toEqual([]);
});
