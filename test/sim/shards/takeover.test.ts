// Lost shards are replaced. `SEED=42` replays one history, and `SEEDS=500` runs more.

import { expect, test } from "bun:test";
import { messageOf } from "../../../src/base/message-of.ts";
import { runTakeoverSeed } from "./takeover-history.ts";
import { long } from "../../support/long-tests.ts";

const only = process.env["SEED"];
const count = Number(process.env["SEEDS"] ?? 0);
/** Between them they have every kind of event. */
const gateSeeds = [6, 8];
const sweep = count > 0 ? Array.from({ length: count }, (_, at) => at + 1) : gateSeeds;
const seeds = only === undefined ? sweep : [Number(only)];

long(test)("after a takeover every slot has one owner, and the old shard serves nothing", async () => {
  const seen = new Set<string>();
  for (const seed of seeds) {
    const counts = await runTakeoverSeed(seed).catch((error: unknown) => {
      throw new Error(`seed ${seed}: ${messageOf(error)}`, { cause: error });
    });
    for (const name of Object.keys(counts)) seen.add(name);
  }
  if (only === undefined)
    expect([...seen].sort()).toEqual([
      "cut off",
      "fence lifted",
      "interrupted",
      "killed",
      "passed on",
      "two lost",
    ]);
});
