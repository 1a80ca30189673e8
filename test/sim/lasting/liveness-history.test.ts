// Two histories with faults that are never repaired; proofs.ts runs more.

import { expect, test } from "bun:test";
import { runLivenessSeed } from "./liveness-history.ts";
import { long } from "../../support/long-tests.ts";

long(test.each([8, 13]))("commands are answered while the faults last, seed %d", async (seed) => {
  const { failure, faults, workload } = await runLivenessSeed(seed);
  expect(failure).toBeNull();
  expect(workload.acknowledged).toBeGreaterThan(100);
  expect(faults["one-way-cut"]).toBeGreaterThan(0);
});
