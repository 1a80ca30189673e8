// A few histories of several shards; proofs.ts runs more.

import { expect, test } from "bun:test";
import { runCrossShardSeed } from "./sharded-history.ts";

test.each([
  [2, "search-query"],
  [4, "pinned-script"],
])("cross-shard transactions under faults, seed %d", (seed, feature) => {
  const { failure, faults } = runCrossShardSeed(seed);
  expect(failure).toBeNull();
  expect(faults[feature]).toBeGreaterThan(0);
  expect(faults["cross-shard-commit"]).toBeGreaterThan(0);
});
