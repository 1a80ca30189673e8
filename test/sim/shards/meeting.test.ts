import { expect, test } from "bun:test";
import { faultKinds } from "../faults/fault-kinds.ts";
import { runShardedSeed } from "./sharded-history.ts";

test("CLUSTER MEET says OK when the new shard gets slots before the last step of the meeting", () => {
  expect(runShardedSeed(51_026, { traceLinesMax: 0, kinds: faultKinds }).failure).toBeNull();
});
