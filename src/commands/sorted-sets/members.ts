// Members of a sorted set one by one: ZADD, ZINCRBY, ZREM, and their scores.

import type { ByteString } from "../../base/byte-range.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { deleteElements } from "../elements.ts";
import { readCollection } from "../typed-entry.ts";
import { findsScores, removesMembers, setsScores } from "../costs/elements.ts";
import { changeScores } from "./score-changes.ts";

const zadd = dataCommand({
  name: "zadd",
  summary: "Adds members to a sorted set, or gives those that are there other scores.",
  since: "1.2.0",
  history: [
    ["2.4.0", "Takes several members."],
    ["3.0.2", "Takes `XX`, `NX`, `CH` and `INCR`."],
    ["6.2.0", "Takes `GT` and `LT`."],
  ],
  group: "sorted-set",
  complexity: "O(log(N)) a member with N members of the set",
  flags: ["write", "denyoom", "fast"],
  effects: "from-handler",
  work: setsScores,
  keys: ["RW update"],
  syntax: `key condition=[NX | XX]@3.0.2 comparison=[GT | LT]@6.2.0 [change=CH]@3.0.2
    [increment=INCR]@3.0.2 data=<score:double member>...`,
  ...onBytes((context, args) => {
    changeScores(context, args, false);
  }),
});

const zincrby = dataCommand({
  name: "zincrby",
  event: "zincr",
  summary: "Adds a number to the score of a member, which counts as 0 before it is there.",
  since: "1.2.0",
  group: "sorted-set",
  complexity: "O(log(N)) with N members of the set",
  flags: ["write", "denyoom", "fast"],
  effects: "from-handler",
  work: setsScores,
  keys: ["RW access update"],
  syntax: "key increment:int member",
  ...onBytes((context, args) => {
    changeScores(context, args, true);
  }),
});

const zrem = dataCommand({
  name: "zrem",
  summary:
    "Removes members from a sorted set and returns how many there were; the key goes with the last one.",
  since: "1.2.0",
  history: [["2.4.0", "Takes several members."]],
  group: "sorted-set",
  complexity: "O(M*log(N)) with N members of the set and M to remove",
  flags: ["write", "fast"],
  effects: "as-called",
  work: removesMembers,
  keys: ["RW delete"],
  syntax: "key member...",
  ...onBytes((context, args) => deleteElements(context, args, SortedSetValue)),
});

const zscore = dataCommand({
  name: "zscore",
  summary: "Returns the score of a member of a sorted set.",
  since: "1.2.0",
  group: "sorted-set",
  flags: ["readonly", "fast"],
  work: findsScores,
  keys: ["RO access"],
  syntax: "key member",
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", SortedSetValue);
    if (entry !== null) answerScore(context, entry?.value, args[2] ?? "");
  }),
});

const zmscore = dataCommand({
  name: "zmscore",
  summary: "Returns the scores of members of a sorted set, nil for those that are not there.",
  since: "6.2.0",
  group: "sorted-set",
  complexity: "O(N) with N members to look up",
  flags: ["readonly", "fast"],
  work: findsScores,
  keys: ["RO access"],
  syntax: "key member...",
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", SortedSetValue);
    if (entry === null) return;
    context.reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++) answerScore(context, entry?.value, args[at] ?? "");
  }),
});

export const sortedSetMemberCommands: readonly Command[] = [zadd, zincrby, zrem, zscore, zmscore];

function answerScore({ reply }: DataContext, set: SortedSetValue | undefined, memberName: ByteString): void {
  const score = set?.scoreOf(memberName);
  if (score === undefined) reply.nil();
  else reply.double(score);
}
