// Members of a sorted set in order: ZRANGE in all its forms, ZRANGESTORE, and the commands that ZRANGE has replaced.

import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import { findsRange, storesRange } from "../costs/elements.ts";
import { answerRange, type RangeForm, storeRange } from "./range-query.ts";
import { commandFamily } from "../family.ts";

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

const byRankReversed: RangeForm = { by: "rank", isReversed: true, takesScores: true };
const byScore: RangeForm = { by: "score", isReversed: false, takesScores: true };
const byScoreReversed: RangeForm = { by: "score", isReversed: true, takesScores: true };
const byText: RangeForm = { by: "text", isReversed: false, takesScores: true };
const byTextReversed: RangeForm = { by: "text", isReversed: true, takesScores: true };

export const sortedSetOlderRangeCommands: readonly Command[] = commandFamily(
  {
    group: "sorted-set",
    complexity: "O(log(N)+M) with N members of the set and M to return",
    flags: ["readonly"],
    work: findsRange,
    keys: ["RO access"],
  },
  [
    {
      name: "zrevrange",
      summary: "Returns the members of a sorted set between two ranks, the highest score first.",
      since: "1.2.0",
      deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `REV`" },
      syntax: "key start:int stop:int [WITHSCORES]",
      ...onBytes((context, args) => answerRange(context, args, byRankReversed)),
    },
    {
      name: "zrangebyscore",
      summary: "Returns the members of a sorted set between two scores.",
      since: "1.0.5",
      history: [["2.0.0", "Takes `WITHSCORES`."]],
      deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `BYSCORE`" },
      syntax: "key min:double max:double [WITHSCORES]@2.0.0 [LIMIT <offset:int count:int>]",
      ...onBytes((context, args) => answerRange(context, args, byScore)),
    },
    {
      name: "zrevrangebyscore",
      summary: "Returns the members of a sorted set between two scores, the highest first.",
      since: "2.2.0",
      history: [["2.1.6", "`min` and `max` may be exclusive."]],
      deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `REV` and `BYSCORE`" },
      syntax: "key max:double min:double [WITHSCORES] [LIMIT <offset:int count:int>]",
      ...onBytes((context, args) => answerRange(context, args, byScoreReversed)),
    },
    {
      name: "zrangebylex",
      summary: "Returns the members between two texts of a sorted set in which all have one score.",
      since: "2.8.9",
      deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `BYLEX`" },
      syntax: "key min max [LIMIT <offset:int count:int>]",
      ...onBytes((context, args) => answerRange(context, args, byText)),
    },
    {
      name: "zrevrangebylex",
      summary:
        "Returns the members between two texts of a sorted set in which all have one score, the last first.",
      since: "2.8.9",
      deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `REV` and `BYLEX`" },
      syntax: "key max min [LIMIT <offset:int count:int>]",
      ...onBytes((context, args) => answerRange(context, args, byTextReversed)),
    },
  ],
);
