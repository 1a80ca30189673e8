// Random histories of reads by lease. `SEED=42 bun test lease-history` replays one, and `SEEDS=2000` runs more.

import { expect, test } from "bun:test";
import { messageOf } from "../../src/base/message-of.ts";
import { allowedRates, type ClockRates, LeaseHistory } from "./lease-history.ts";
import { sized } from "../support/long-tests.ts";

const only = process.env["SEED"];
const seedCount = Number(process.env["SEEDS"] ?? sized({ quick: 8, long: 20 }));
const historyMs = 10_000;
/** Faster than others by more than a lease allows for. */
const wildRates: ClockRates = [0.4, 2.5];

function run(seed: number, rates: ClockRates): LeaseHistory {
  const history = new LeaseHistory(seed, rates);
  try {
    history.run(historyMs);
  } catch (error) {
    throw new Error(`seed ${seed}: ${messageOf(error)}`, { cause: error });
  }
  return history;
}

test("no lease outlives the election of another leader, whatever happens to processes, links and clocks", () => {
  const seeds = only === undefined ? Array.from({ length: seedCount }, (_, at) => at + 1) : [Number(only)];
  for (const seed of seeds) {
    const { elections, leasedReads } = run(seed, allowedRates);
    expect(elections).toBeGreaterThan(1);
    expect(leasedReads).toBeGreaterThan(100);
  }
});

test("clocks whose rates differ by more than is allowed let one outlive it", () => {
  expect(() => {
    // This seed shows it at present; the others take over when a change of the core alters its history.
    run(27, wildRates);
    for (let seed = 1; seed <= 60; seed++) run(seed, wildRates);
  }).toThrow(/no lease in term \d+ that ends in .* has a leader/);
});
