import { expect, test } from "bun:test";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keptMax, LargestKeys } from "../../src/server/metrics/largest-keys.ts";

/** Memory is taken in steps: the largest have to differ by more than one. */
function lengthOf(at: number): number {
  return at < 997 ? at : at * 2 * (at - 996);
}

test("LargestKeys finds them a little at a time, and forgets those that are gone", () => {
  const keyspace = new Keyspace(16);
  for (let at = 0; at < 1000; at++) keyspace.db(at % 2).set(`key ${at}`, "x".repeat(lengthOf(at)));
  let nowMs = 0;
  // Each glance at the clock finds that a millisecond has passed.
  const search = new LargestKeys({ monotonicMs: () => nowMs++ }, () => keyspace);
  search.poll();
  const first = search.seen;
  expect(first).toBeGreaterThan(0);
  expect(first).toBeLessThan(0.2);
  let looks = 1;
  for (; search.seen < 1; looks++) search.poll();
  expect(looks).toBeGreaterThan(10);
  const keys = (): string[] => search.largest.map(({ key }) => key);
  expect(keys().slice(0, 3)).toEqual(["key 999", "key 998", "key 997"]);
  expect(keys()).toHaveLength(keptMax);

  keyspace.db(1).remove("key 999");
  keyspace.db(0).set("key 998", "");
  keyspace.db(3).set("new", "x".repeat(50_000));
  expect(keys()[0]).toBe("key 997");
  for (let more = 0; more <= looks; more++) search.poll();
  expect(keys()[0]).toBe("new");
  expect(keys()).toHaveLength(keptMax);
});

test("LargestKeys has nothing to say before there are data", () => {
  const search = new LargestKeys({ monotonicMs: () => 0 }, () => null);
  search.poll();
  expect([search.largest, search.seen]).toEqual([[], 1]);
});
