// A few histories with faults that are never repaired; proofs.ts runs more.

import { expect, test } from "bun:test";
import { runUntilSeen } from "../histories.ts";
import { runLivenessSeed } from "./liveness-history.ts";
import { long } from "../../support/long-tests.ts";

long(test)("commands are answered while the faults last", () =>
  runUntilSeen(["one-way-cut"], async (seed) => {
    const result = await runLivenessSeed(seed);
    if (result.failure === null) expect(result.workload.acknowledged).toBeGreaterThan(100);
    return result;
  }),
);
