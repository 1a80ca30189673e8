// Commands over several sorted sets at once: ZUNION, ZINTER, ZDIFF, their STORE forms, and ZINTERCARD.

import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { countedKeys, oneKey } from "../../engine/key-specs.ts";
import { storeCollection } from "../typed-entry.ts";
import {
  countedIntersection,
  scoredDifference,
  scoredIntersection,
  scoredUnion,
  storedScoredDifference,
  storedScoredIntersection,
  storedScoredUnion,
} from "../costs/combinations.ts";
import { type CombinationForm, type CombinationQuery, readCombination } from "./combination-query.ts";
import {
  differenceOf,
  intersectionOf,
  intersectionSize,
  type Scores,
  sortedSetOf,
  unionOf,
} from "./combining.ts";
import { answerMembers, formOf } from "./results.ts";

const destination: ArgumentSpec = { name: "destination", type: "key", keySpecIndex: 0 };
const keyCount: ArgumentSpec = { name: "numkeys", type: "integer" };
const keys: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0, multiple: true };
const sources: ArgumentSpec = { ...keys, keySpecIndex: 1 };
const weights: ArgumentSpec = {
  name: "weight",
  type: "integer",
  token: "WEIGHTS",
  optional: true,
  multiple: true,
};
const aggregation: ArgumentSpec = {
  name: "aggregate",
  type: "oneof",
  token: "AGGREGATE",
  optional: true,
  arguments: [
    { name: "sum", type: "pure-token", token: "SUM" },
    { name: "min", type: "pure-token", token: "MIN" },
    { name: "max", type: "pure-token", token: "MAX" },
    { name: "count", type: "pure-token", token: "COUNT", since: "8.8.0" },
  ],
};
const withScores: ArgumentSpec = {
  name: "withscores",
  type: "pure-token",
  token: "WITHSCORES",
  optional: true,
};

/** What tells the three from each other. */
interface Combination {
  readonly options: CombinationForm["options"];
  readonly combine: (query: CombinationQuery) => Scores;
}

const union: Combination = {
  options: ["weights", "aggregate"],
  combine: ({ inputs, aggregate }) => unionOf(inputs, aggregate),
};
const inter: Combination = {
  options: ["weights", "aggregate"],
  combine: ({ inputs, aggregate }) => intersectionOf(inputs, aggregate),
};
const diff: Combination = { options: [], combine: ({ inputs }) => differenceOf(inputs) };

const zunion = {
  name: "zunion",
  scope: "data",
  summary: "Returns the members of any of the sorted sets.",
  since: "6.2.0",
  history: [["8.8.0", "Takes `AGGREGATE COUNT`."]],
  group: "sorted-set",
  complexity: "O(N+M*log(M)) with N members of all sets and M of the result",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  work: scoredUnion,
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [keyCount, keys, weights, aggregation, withScores],
  run(context, args) {
    answerCombination(context, args, union);
  },
} as const satisfies DataCommand;

const zinter = {
  name: "zinter",
  scope: "data",
  summary: "Returns the members that all of the sorted sets have.",
  since: "6.2.0",
  history: [["8.8.0", "Takes `AGGREGATE COUNT`."]],
  group: "sorted-set",
  complexity: "O(N*K+M*log(M)) with N members of the smallest set, K sets and M members of the result",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  work: scoredIntersection,
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [keyCount, keys, weights, aggregation, withScores],
  run(context, args) {
    answerCombination(context, args, inter);
  },
} as const satisfies DataCommand;

const zdiff = {
  name: "zdiff",
  scope: "data",
  summary: "Returns the members of the first sorted set that no other has.",
  since: "6.2.0",
  group: "sorted-set",
  complexity: "O(L+M*log(M)) with L members of all sets and M of the result",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  work: scoredDifference,
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [keyCount, keys, withScores],
  run(context, args) {
    answerCombination(context, args, diff);
  },
} as const satisfies DataCommand;

const zunionstore = {
  name: "zunionstore",
  scope: "data",
  summary: "Stores the members of any of the sorted sets in a key.",
  since: "2.0.0",
  history: [["8.8.0", "Takes `AGGREGATE COUNT`."]],
  group: "sorted-set",
  complexity: "O(N+M*log(M)) with N members of all sets and M of the result",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  effects: "result",
  work: storedScoredUnion,
  keySpecs: [oneKey(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [destination, keyCount, sources, weights, aggregation],
  stores: "copy",
  run(context, args) {
    storeCombination(context, args, union);
  },
} as const satisfies DataCommand;

const zinterstore = {
  name: "zinterstore",
  scope: "data",
  summary: "Stores the members that all of the sorted sets have in a key.",
  since: "2.0.0",
  history: [["8.8.0", "Takes `AGGREGATE COUNT`."]],
  group: "sorted-set",
  complexity: "O(N*K+M*log(M)) with N members of the smallest set, K sets and M members of the result",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  effects: "result",
  work: storedScoredIntersection,
  keySpecs: [oneKey(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [destination, keyCount, sources, weights, aggregation],
  stores: "copy",
  run(context, args) {
    storeCombination(context, args, inter);
  },
} as const satisfies DataCommand;

const zdiffstore = {
  name: "zdiffstore",
  scope: "data",
  summary: "Stores the members of the first sorted set that no other has in a key.",
  since: "6.2.0",
  group: "sorted-set",
  complexity: "O(L+M*log(M)) with L members of all sets and M of the result",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  effects: "as-called",
  work: storedScoredDifference,
  keySpecs: [oneKey(1, "OW", "update"), countedKeys(2, "RO", "access")],
  arguments: [destination, keyCount, sources],
  stores: "copy",
  run(context, args) {
    storeCombination(context, args, diff);
  },
} as const satisfies DataCommand;

const zintercard = {
  name: "zintercard",
  scope: "data",
  summary: "Returns how many members all of the sorted sets have, counted up to a limit.",
  since: "7.0.0",
  group: "sorted-set",
  complexity: "O(N*K) with N members of the smallest set and K sets",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  work: countedIntersection,
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [keyCount, keys, { name: "limit", type: "integer", token: "LIMIT", optional: true }],
  run(context, args) {
    const query = readCombination(context, args, { countAt: 1, options: ["limit"] });
    if (typeof query === "string") return context.reply.error(query);
    context.reply.integer(intersectionSize(query.inputs, query.limit));
  },
} as const satisfies DataCommand;

export const sortedSetCombinationCommands: readonly Command[] = [
  zunion,
  zinter,
  zdiff,
  zunionstore,
  zinterstore,
  zdiffstore,
  zintercard,
];

function answerCombination(
  context: DataContext,
  args: readonly string[],
  { options, combine }: Combination,
): void {
  const query = readCombination(context, args, { countAt: 1, options: [...options, "withscores"] });
  const { reply } = context;
  if (typeof query === "string") return reply.error(query);
  const set = sortedSetOf(combine(query), "answered", context.keyspace.level);
  answerMembers(reply, set, { from: 0, to: set.size, isReversed: false }, formOf(reply, query.withScores));
}

function storeCombination(
  context: DataContext,
  args: readonly string[],
  { options, combine }: Combination,
): void {
  const query = readCombination(context, args, { countAt: 2, options });
  if (typeof query === "string") return context.reply.error(query);
  storeCollection(context, args[1] ?? "", sortedSetOf(combine(query), "stored", context.keyspace.level));
}
