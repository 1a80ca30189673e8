// `SEED=42` replays one history, `SEEDS=20000` runs more.

import { expect, test } from "bun:test";
import { messageOf } from "../../src/base/message-of.ts";
import { runRandomMoves } from "./random-moves.ts";
import { sized } from "../support/long-tests.ts";

const only = process.env["SEED"];
const count = Number(process.env["SEEDS"] ?? sized({ quick: 8, long: 40 }));

test("slots that move lose, double and revive no key, whatever becomes of leaders and messages", () => {
  const total = { accepted: 0, refused: 0, answered: 0 };
  const first = only === undefined ? 1 : Number(only);
  for (let seed = first; seed < first + (only === undefined ? count : 1); seed++) {
    try {
      const { accepted, refused, answered } = runRandomMoves(seed);
      total.accepted += accepted;
      total.refused += refused;
      total.answered += answered;
    } catch (error) {
      throw new Error(`seed ${seed}: ${messageOf(error)}`, { cause: error });
    }
  }
  if (process.env["TRACE"] !== undefined) console.log(total);
  if (only === undefined) expect(total.accepted).toBeGreaterThan(count);
});
