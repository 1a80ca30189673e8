// Lost shards are replaced. `SEED=42` replays one history, and `SEEDS=500` runs more.

import { expect, test } from "bun:test";
import { describeFailure } from "../history.ts";
import { runUntilSeen } from "../histories.ts";
import { runTakeoverSeed } from "./takeover-history.ts";
import { long } from "../../support/long-tests.ts";

const only = process.env["SEED"];
const count = Number(process.env["SEEDS"] ?? 0);
const seeds = only === undefined ? Array.from({ length: count }, (_, at) => at + 1) : [Number(only)];
const events = ["cut off", "fence lifted", "interrupted", "killed", "passed on", "two lost"];

const history = (seed) =>
  runTakeoverSeed(seed).then(
    (faults) => ({ failure: null, faults }),
    (error) => ({ failure: describeFailure(error), faults: {} }),
  );

long(test)("after a takeover every slot has one owner, and the old shard serves nothing", async () => {
  if (seeds.length === 0) await runUntilSeen(events, history);
  for (const seed of seeds) expect((await history(seed)).failure, `seed ${seed}`).toBeNull();
});
