// Members of a sorted set in order: ZRANGE in all its forms, and ZRANGESTORE. The commands that ZRANGE has replaced are in
// older-ranges.ts.

import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import { findsRange, storesRange } from "../costs/elements.ts";
import { answerRange, type RangeForm, storeRange } from "./range-query.ts";

const answered: RangeForm = { by: null, isReversed: null, takesScores: true };
const stored: RangeForm = { by: null, isReversed: null, takesScores: false };

const zrange = dataCommand({
  name: "zrange",
  summary:
    "Returns the members of a sorted set between two ranks, scores or texts, with their scores if asked for.",
  since: "1.2.0",
  history: [["6.2.0", "Takes `REV`, `BYSCORE`, `BYLEX` and `LIMIT`."]],
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to return",
  flags: ["readonly"],
  work: findsRange,
  keys: ["RO access"],
  syntax: `key start stop sortby=[BYSCORE | BYLEX]@6.2.0 [REV]@6.2.0 [LIMIT <offset:int count:int>]@6.2.0
    [WITHSCORES]`,
  ...onBytes((context, args) => answerRange(context, args, answered)),
});

const zrangestore = dataCommand({
  name: "zrangestore",
  summary: "Stores the members of a sorted set between two ranks, scores or texts in another key.",
  since: "6.2.0",
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to store",
  flags: ["write", "denyoom"],
  effects: "result",
  work: storesRange,
  keys: ["OW update", "RO access"],
  syntax: "dst:key src:key min max sortby=[BYSCORE | BYLEX] [REV] [LIMIT <offset:int count:int>]",
  stores: "copy",
  run(context, args) {
    storeRange(context, args, stored);
  },
});

export const sortedSetRangeCommands: readonly Command[] = [zrange, zrangestore];
