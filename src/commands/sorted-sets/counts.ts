// Where members of a sorted set stand and how many there are: ZCARD, ZCOUNT, ZLEXCOUNT, ZRANK, ZREVRANK.

import type { Arguments } from "../../base/argument-views.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { readCollection } from "../typed-entry.ts";
import { findsRange } from "../costs/elements.ts";
import { plain } from "../../engine/limits/work.ts";
import { parseRange, ranksOf } from "./member-range.ts";
import { countsElements } from "../elements.ts";
import { commandFamily } from "../family.ts";

const zcard = dataCommand({
  name: "zcard",
  summary: "Returns how many members a sorted set has.",
  since: "1.2.0",
  group: "sorted-set",
  flags: ["readonly", "fast"],
  work: plain,
  keys: ["RO"],
  syntax: "key",
  ...countsElements(SortedSetValue),
});

const rangeCounts = commandFamily(
  {
    group: "sorted-set",
    complexity: "O(log(N)) with N members of the set",
    flags: ["readonly", "fast"],
    work: findsRange,
    keys: ["RO access"],
  },
  [
    {
      name: "zcount",
      summary: "Returns how many members of a sorted set are between two scores.",
      since: "2.0.0",
      syntax: "key min:double max:double",
      ...onBytes((context, args) => countRange(context, args, "score")),
    },
    {
      name: "zlexcount",
      summary: "Returns how many members are between two texts of a sorted set in which all have one score.",
      since: "2.8.9",
      syntax: "key min max",
      ...onBytes((context, args) => countRange(context, args, "text")),
    },
  ],
);

const ranks = commandFamily(
  {
    since: "2.0.0",
    history: [["7.2.0", "Takes `WITHSCORE`."]],
    group: "sorted-set",
    complexity: "O(log(N)) with N members of the set",
    flags: ["readonly", "fast"],
    work: findsRange,
    keys: ["RO access"],
    syntax: "key member [WITHSCORE]",
  },
  [
    {
      name: "zrank",
      summary: "Returns how many members of a sorted set come before a member, and its score if asked for.",
      run: (context, args) => answerRank(context, args, false),
    },
    {
      name: "zrevrank",
      summary: "Returns how many members of a sorted set come behind a member, and its score if asked for.",
      run: (context, args) => answerRank(context, args, true),
    },
  ],
);

export const sortedSetCountCommands: readonly Command[] = [zcard, ...rangeCounts, ...ranks];

function countRange(context: DataContext, args: Arguments, by: "score" | "text"): void {
  const { reply } = context;
  const range = parseRange(by, args[2] ?? "", args[3] ?? "");
  if (typeof range === "string") return reply.error(range);
  const entry = readCollection(context, args[1] ?? "", SortedSetValue);
  if (entry === null) return;
  if (entry === undefined) return reply.integer(0);
  const { from, to } = ranksOf(entry.value, range);
  reply.integer(to - from);
}

function answerRank(context: DataContext, args: readonly string[], isReversed: boolean): void {
  const { reply } = context;
  if (args.length > 4) return reply.error(errorFor.wrongArity(isReversed ? "zrevrank" : "zrank"));
  const scoreIsWanted = args.length === 4;
  if (scoreIsWanted && args[3]?.toLowerCase() !== "withscore") return reply.error(errors.syntax);
  const entry = readCollection(context, args[1] ?? "", SortedSetValue);
  if (entry === null) return;
  const name = args[2] ?? "";
  const score = entry?.value.scoreOf(name);
  if (entry === undefined || score === undefined) return scoreIsWanted ? reply.nilArray() : reply.nil();
  const rank = entry.value.countBefore(score, name);
  if (scoreIsWanted) reply.array(2);
  reply.integer(isReversed ? entry.value.size - 1 - rank : rank);
  if (scoreIsWanted) reply.double(score);
}
