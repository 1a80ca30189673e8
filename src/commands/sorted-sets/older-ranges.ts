// The ranges of sorted sets that had commands of their own before ZRANGE learned all of them.

import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { findsRange } from "../costs/elements.ts";
import { answerRange, type RangeForm } from "./range-query.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };
const withScores: ArgumentSpec = {
  name: "withscores",
  type: "pure-token",
  token: "WITHSCORES",
  optional: true,
};
const limit: ArgumentSpec = {
  name: "limit",
  type: "block",
  token: "LIMIT",
  optional: true,
  arguments: [
    { name: "offset", type: "integer" },
    { name: "count", type: "integer" },
  ],
};

const byRankReversed: RangeForm = { by: "rank", isReversed: true, takesScores: true };
const byScore: RangeForm = { by: "score", isReversed: false, takesScores: true };
const byScoreReversed: RangeForm = { by: "score", isReversed: true, takesScores: true };
const byText: RangeForm = { by: "text", isReversed: false, takesScores: true };
const byTextReversed: RangeForm = { by: "text", isReversed: true, takesScores: true };

const zrevrange = {
  name: "zrevrange",
  scope: "data",
  summary: "Returns the members of a sorted set between two ranks, the highest score first.",
  since: "1.2.0",
  deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `REV`" },
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to return",
  arity: -4,
  flags: ["readonly"],
  work: findsRange,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, { name: "start", type: "integer" }, { name: "stop", type: "integer" }, withScores],
  run(context, args) {
    answerRange(context, args, byRankReversed);
  },
} as const satisfies DataCommand;

const zrangebyscore = {
  name: "zrangebyscore",
  scope: "data",
  summary: "Returns the members of a sorted set between two scores.",
  since: "1.0.5",
  history: [["2.0.0", "Takes `WITHSCORES`."]],
  deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `BYSCORE`" },
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to return",
  arity: -4,
  flags: ["readonly"],
  work: findsRange,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [
    key,
    { name: "min", type: "double" },
    { name: "max", type: "double" },
    { ...withScores, since: "2.0.0" },
    limit,
  ],
  run(context, args) {
    answerRange(context, args, byScore);
  },
} as const satisfies DataCommand;

const zrevrangebyscore = {
  name: "zrevrangebyscore",
  scope: "data",
  summary: "Returns the members of a sorted set between two scores, the highest first.",
  since: "2.2.0",
  history: [["2.1.6", "`min` and `max` may be exclusive."]],
  deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `REV` and `BYSCORE`" },
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to return",
  arity: -4,
  flags: ["readonly"],
  work: findsRange,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, { name: "max", type: "double" }, { name: "min", type: "double" }, withScores, limit],
  run(context, args) {
    answerRange(context, args, byScoreReversed);
  },
} as const satisfies DataCommand;

const zrangebylex = {
  name: "zrangebylex",
  scope: "data",
  summary: "Returns the members between two texts of a sorted set in which all have one score.",
  since: "2.8.9",
  deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `BYLEX`" },
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to return",
  arity: -4,
  flags: ["readonly"],
  work: findsRange,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, { name: "min", type: "string" }, { name: "max", type: "string" }, limit],
  run(context, args) {
    answerRange(context, args, byText);
  },
} as const satisfies DataCommand;

const zrevrangebylex = {
  name: "zrevrangebylex",
  scope: "data",
  summary:
    "Returns the members between two texts of a sorted set in which all have one score, the last first.",
  since: "2.8.9",
  deprecated: { since: "6.2.0", replacedBy: "`ZRANGE` with `REV` and `BYLEX`" },
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to return",
  arity: -4,
  flags: ["readonly"],
  work: findsRange,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, { name: "max", type: "string" }, { name: "min", type: "string" }, limit],
  run(context, args) {
    answerRange(context, args, byTextReversed);
  },
} as const satisfies DataCommand;

export const sortedSetOlderRangeCommands: readonly Command[] = [
  zrevrange,
  zrangebyscore,
  zrevrangebyscore,
  zrangebylex,
  zrevrangebylex,
];
