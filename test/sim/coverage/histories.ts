// The random histories whose lines coverage.ts counts. Bun measures coverage only in its test runner.

import { expect, test } from "bun:test";
import { historyKinds } from "../history-kinds.ts";

const seedCount = Number(process.env["SEEDS"] ?? 12);
/** One history has many features that exclude each other. */
const allFeaturesFactor = 5;

const runs = Object.entries(historyKinds).flatMap(([kind, { flags }]) => {
  const length = flags === null ? 0 : seedCount * (kind === "allFeatures" ? allFeaturesFactor : 1);
  return Array.from({ length }, (_, at) => [kind, at + 1]);
});

test.each(runs)("%s, seed %d", async (kind, seed) => {
  expect((await historyKinds[kind].run(seed)).failure).toBeNull();
});
