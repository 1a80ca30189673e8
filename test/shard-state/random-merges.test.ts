// `SEED=42` replays one history, `SEEDS=20000` runs more.

import { test } from "bun:test";
import { messageOf } from "../../src/base/message-of.ts";
import { runRandomMerges } from "./random-merges.ts";
import { sized } from "../support/long-tests.ts";

const only = process.env["SEED"];
const count = Number(process.env["SEEDS"] ?? sized({ quick: 10, long: 60 }));

test("clusters that meet have no slot twice, whoever meets whom and whatever becomes of messages", () => {
  const first = only === undefined ? 1 : Number(only);
  for (let seed = first; seed < first + (only === undefined ? count : 1); seed++) {
    try {
      runRandomMerges(seed);
    } catch (error) {
      throw new Error(`seed ${seed}: ${messageOf(error)}`, { cause: error });
    }
  }
});
