// Ranges of members taken out of a sorted set: ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX.

import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { findCollection } from "../typed-entry.ts";
import { removesRange } from "../costs/elements.ts";
import { parseRange, type RangeOrder, ranksOf } from "./member-range.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };

const zremrangebyrank = {
  name: "zremrangebyrank",
  scope: "data",
  summary: "Removes the members of a sorted set between two ranks and returns how many.",
  since: "2.0.0",
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to remove",
  arity: 4,
  flags: ["write"],
  effects: "from-handler",
  work: removesRange,
  keySpecs: [oneKey(1, "RW", "delete")],
  arguments: [key, { name: "start", type: "integer" }, { name: "stop", type: "integer" }],
  run(context, args) {
    removeRange(context, args, "rank");
  },
} as const satisfies DataCommand;

const zremrangebyscore = {
  name: "zremrangebyscore",
  scope: "data",
  summary: "Removes the members of a sorted set between two scores and returns how many.",
  since: "1.2.0",
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to remove",
  arity: 4,
  flags: ["write"],
  effects: "from-handler",
  work: removesRange,
  keySpecs: [oneKey(1, "RW", "delete")],
  arguments: [key, { name: "min", type: "double" }, { name: "max", type: "double" }],
  run(context, args) {
    removeRange(context, args, "score");
  },
} as const satisfies DataCommand;

const zremrangebylex = {
  name: "zremrangebylex",
  scope: "data",
  summary: "Removes the members between two texts from a sorted set in which all have one score.",
  since: "2.8.9",
  group: "sorted-set",
  complexity: "O(log(N)+M) with N members of the set and M to remove",
  arity: 4,
  flags: ["write"],
  effects: "from-handler",
  work: removesRange,
  keySpecs: [oneKey(1, "RW", "delete")],
  arguments: [key, { name: "min", type: "string" }, { name: "max", type: "string" }],
  run(context, args) {
    removeRange(context, args, "text");
  },
} as const satisfies DataCommand;

export const sortedSetRemovalCommands: readonly Command[] = [
  zremrangebyrank,
  zremrangebyscore,
  zremrangebylex,
];

function removeRange(context: DataContext, args: readonly string[], by: RangeOrder): void {
  const { reply } = context;
  const range = parseRange(by, args[2] ?? "", args[3] ?? "");
  if (typeof range === "string") return reply.error(range);
  const entry = findCollection(context, args[1] ?? "", SortedSetValue);
  if (entry === null) return;
  if (entry === undefined) return reply.integer(0);
  const { from, to } = ranksOf(entry.value, range);
  if (from < to) {
    entry.value.deleteRange(from, to);
    context.db.changed(entry);
    // By rank: a range by name in a set of unequal scores depends on the encoding.
    if (context.effects.isOn)
      context.effects.add(context.dbIndex, ["ZREMRANGEBYRANK", entry.key, String(from), String(to - 1)]);
  }
  reply.integer(to - from);
}
