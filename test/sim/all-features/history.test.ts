// A few histories with all features; proofs.ts runs more.

import { expect, test } from "bun:test";
import { resultWithout } from "../history.ts";
import { runAllFeaturesSeed } from "./history.ts";
import { Parts } from "./parts.ts";
import { reduce } from "./reduce.ts";

/** It has a short history. */
const seed = 3;

test("a history with all features passes, and its seed repeats it", async () => {
  const { failure, hash, workload } = await runAllFeaturesSeed(seed);
  expect(failure).toBeNull();
  expect(workload.acknowledged).toBeGreaterThan(50);
  expect((await runAllFeaturesSeed(seed)).hash).toBe(hash);
});

test("a client that is left out sends nothing", async () => {
  const parts = new Parts(new Set(["client 1"]));
  expect((await runAllFeaturesSeed(seed, { parts })).failure).toBeNull();
  const clients = new Set(parts.used.keys().map((name) => name.split(" #")[0]));
  expect([clients.has("client 1"), clients.has("client 2")]).toEqual([false, true]);
});

/** It fails if two of its 300 operations run, and in another way if only the second one does. */
function runWithTwoCauses(parts) {
  const sent = ["a", "b", "c"].flatMap((client) =>
    parts.has(client)
      ? Array.from({ length: 100 }, (_, at) => parts.hasNext(client) && `${client}${at + 1}`)
      : [],
  );
  const failure = sent.includes("a17") ? "the data differ" : "a reply is wrong";
  return resultWithout(1, sent.includes("c60") ? failure : null);
}

test("reduce() keeps only the parts that the same failure needs", async () => {
  const { parts, partsAtFirst, result } = await reduce(runWithTwoCauses);
  expect([partsAtFirst, result.failure]).toEqual([303, "the data differ"]);
  expect(parts).toEqual(["a", "a #17", "c", "c #60"]);
});
