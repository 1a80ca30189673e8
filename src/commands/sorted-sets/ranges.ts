// Members of a sorted set in order: ZRANGE in all its forms, and ZRANGESTORE. The commands that ZRANGE has replaced are in
// older-ranges.ts.

import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { findsRange, storesRange } from "../costs/elements.ts";
import { answerRange, type RangeForm, storeRange } from "./range-query.ts";

const order: ArgumentSpec = {
  name: "sortby",
  type: "oneof",
  optional: true,
  arguments: [
    { name: "byscore", type: "pure-token", token: "BYSCORE" },
    { name: "bylex", type: "pure-token", token: "BYLEX" },
  ],
};
const reversed: ArgumentSpec = { name: "rev", type: "pure-token", token: "REV", optional: true };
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

const answered: RangeForm = { by: null, isReversed: null, takesScores: true };
const stored: RangeForm = { by: null, isReversed: null, takesScores: false };

const zrange = {
  name: "zrange",
  scope: "data",
  summary:
    "Returns the members of a sorted set between two ranks, scores or texts, with their scores if asked for.",
  since: "1.2.0",
  history: [["6.2.0", "Takes `REV`, `BYSCORE`, `BYLEX` and `LIMIT`."]],
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to return",
  arity: -4,
  flags: ["readonly"],
  work: findsRange,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0 },
    { name: "start", type: "string" },
    { name: "stop", type: "string" },
    { ...order, since: "6.2.0" },
    { ...reversed, since: "6.2.0" },
    { ...limit, since: "6.2.0" },
    { name: "withscores", type: "pure-token", token: "WITHSCORES", optional: true },
  ],
  run(context, args) {
    answerRange(context, args, answered);
  },
} as const satisfies DataCommand;

const zrangestore = {
  name: "zrangestore",
  scope: "data",
  summary: "Stores the members of a sorted set between two ranks, scores or texts in another key.",
  since: "6.2.0",
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to store",
  arity: -5,
  flags: ["write", "denyoom"],
  effects: "result",
  work: storesRange,
  keySpecs: [oneKey(1, "OW", "update"), oneKey(2, "RO", "access")],
  arguments: [
    { name: "dst", type: "key", keySpecIndex: 0 },
    { name: "src", type: "key", keySpecIndex: 1 },
    { name: "min", type: "string" },
    { name: "max", type: "string" },
    order,
    reversed,
    limit,
  ],
  stores: "copy",
  run(context, args) {
    storeRange(context, args, stored);
  },
} as const satisfies DataCommand;

export const sortedSetRangeCommands: readonly Command[] = [zrange, zrangestore];
