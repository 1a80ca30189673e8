// The random histories whose lines coverage.ts counts. Bun measures coverage only in its test runner.

import { expect, test } from "bun:test";
import { historyKinds } from "../history-kinds.ts";
import { runTakeoverSeed } from "../shards/takeover-history.ts";

const seedCount = Number(process.env["SEEDS"] ?? 12);
/** One history has many features that exclude each other. */
const allFeaturesFactor = 3;
/** Several processes share the histories. */
const [part, partCount] = (process.env["PART"] ?? "0/1").split("/").map(Number);

const runs = Object.entries(historyKinds).flatMap(([kind, { flags }]) => {
  const length = flags === null ? 0 : seedCount * (kind === "allFeatures" ? allFeaturesFactor : 1);
  return Array.from({ length }, (_, at) => [kind, at + 1]);
});

test.each(runs.filter((_, at) => at % partCount === part))("%s, seed %d", async (kind, seed) => {
  expect((await historyKinds[kind].run(seed)).failure).toBeNull();
});

// This history throws when it fails.
test.each([1, 2, 3, 4].filter((seed) => seed % partCount === part))("takeover, seed %d", async (seed) => {
  await runTakeoverSeed(seed);
});
