// Equal seeds give equal histories, to the byte: in one process, in another, and whether or not anybody reads the text.

import { expect, test } from "bun:test";
import { runSeed, type SeedResult } from "./history.ts";
import { runSeeds } from "./seed-pool.ts";
import { long, sized } from "../support/long-tests.ts";

/** Seed 52 has a short history of two nodes and one client. */
const seeds = sized({ quick: [1, 52], long: [1, 2] });

/** Of histories that ran once, nobody reading along: all others are held against them. */
const hashes = new Map<number, string>();

function hashOf(seed: number): string {
  const known = hashes.get(seed);
  if (known !== undefined) return known;
  const { hash } = runSeed(seed);
  hashes.set(seed, hash);
  return hash;
}

test("equal seeds give equal histories, other seeds other ones", () => {
  expect(runSeed(1).hash).toBe(hashOf(1));
  expect(new Set(seeds.map(hashOf)).size).toBe(seeds.length);
});

test("reading along changes nothing", () => {
  const [seed = 1] = seeds;
  const result = runSeed(seed, { traceLinesMax: 50 });
  expect(result.lines.length).toBe(50);
  expect(result.hash).toBe(hashOf(seed));
});

long(test)("another process runs the same history", async () => {
  const repeated = seeds.slice(0, sized({ quick: 1, long: seeds.length }));
  const results: SeedResult[] = [];
  await runSeeds({
    ranges: [{ histories: "cluster", from: 1, count: repeated.length }],
    jobs: 1,
    minutesMax: Infinity,
    traceLinesMax: 0,
    done: (result) => results.push(result),
  });
  expect(results.map(({ seed, hash }) => [seed, hash])).toEqual(repeated.map((seed) => [seed, hashOf(seed)]));
});
