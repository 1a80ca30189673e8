// Ranges of members taken out of a sorted set: ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX.

import { announceRemoval } from "../costs/elements.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { type Command, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { findCollection } from "../typed-entry.ts";
import { removesRange } from "../costs/elements.ts";
import { parseRange, type RangeOrder, ranksOf } from "./member-range.ts";
import { commandFamily } from "../family.ts";

export const sortedSetRemovalCommands: readonly Command[] = commandFamily(
  {
    group: "sorted-set",
    complexity: "O(log(N)+M) with N members of the set and M to remove",
    flags: ["write"],
    effects: "from-handler",
    work: removesRange,
    keys: ["RW delete"],
  },
  [
    {
      name: "zremrangebyrank",
      summary: "Removes the members of a sorted set between two ranks and returns how many.",
      since: "2.0.0",
      syntax: "key start:int stop:int",
      ...onBytes((context, args) => removeRange(context, args, "rank")),
    },
    {
      name: "zremrangebyscore",
      summary: "Removes the members of a sorted set between two scores and returns how many.",
      since: "1.2.0",
      syntax: "key min:double max:double",
      ...onBytes((context, args) => removeRange(context, args, "score")),
    },
    {
      name: "zremrangebylex",
      summary: "Removes the members between two texts from a sorted set in which all have one score.",
      since: "2.8.9",
      syntax: "key min max",
      ...onBytes((context, args) => removeRange(context, args, "text")),
    },
  ],
);

function removeRange(context: DataContext, args: Arguments, by: RangeOrder): void {
  const { reply } = context;
  const range = parseRange(by, args[2] ?? "", args[3] ?? "");
  if (typeof range === "string") return reply.error(range);
  const entry = findCollection(context, args[1] ?? "", SortedSetValue);
  if (entry === null) return;
  if (entry === undefined) return reply.integer(0);
  const { from, to } = ranksOf(entry.value, range);
  if (from < to) {
    announceRemoval(context, entry, to - from);
    entry.value.deleteRange(from, to);
    context.db.changed(entry);
    // By rank: a range by name in a set of unequal scores depends on the encoding.
    if (context.effects.isOn)
      context.effects.add(context.dbIndex, ["ZREMRANGEBYRANK", entry.key, String(from), String(to - 1)]);
  }
  reply.integer(to - from);
}
