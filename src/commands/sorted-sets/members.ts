// Members of a sorted set one by one: ZADD, ZINCRBY, ZREM, and their scores.

import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { type ArgumentSpec, type Command, type DataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { deleteElements } from "../elements.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { readCollection } from "../typed-entry.ts";
import { findsScores, removesMembers, setsScores } from "../costs/elements.ts";
import { changeScores } from "./score-changes.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };
const member: ArgumentSpec = { name: "member", type: "string" };

const zadd = {
  name: "zadd",
  scope: "data",
  summary: "Adds members to a sorted set, or gives those that are there other scores.",
  since: "1.2.0",
  history: [
    ["2.4.0", "Takes several members."],
    ["3.0.2", "Takes `XX`, `NX`, `CH` and `INCR`."],
    ["6.2.0", "Takes `GT` and `LT`."],
  ],
  group: "sorted-set",
  complexity: "O(log(N)) a member with N members of the set",
  arity: -4,
  flags: ["write", "denyoom", "fast"],
  effects: "from-handler",
  work: setsScores,
  keySpecs: [oneKey(1, "RW", "update")],
  arguments: [
    key,
    {
      name: "condition",
      type: "oneof",
      since: "3.0.2",
      optional: true,
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
      ],
    },
    {
      name: "comparison",
      type: "oneof",
      since: "6.2.0",
      optional: true,
      arguments: [
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
    { name: "change", type: "pure-token", token: "CH", since: "3.0.2", optional: true },
    { name: "increment", type: "pure-token", token: "INCR", since: "3.0.2", optional: true },
    { name: "data", type: "block", multiple: true, arguments: [{ name: "score", type: "double" }, member] },
  ],
  ...onBytes((context, args) => {
    changeScores(context, args, false);
  }),
} as const satisfies DataCommand;

const zincrby = {
  name: "zincrby",
  scope: "data",
  event: "zincr",
  summary: "Adds a number to the score of a member, which counts as 0 before it is there.",
  since: "1.2.0",
  group: "sorted-set",
  complexity: "O(log(N)) with N members of the set",
  arity: 4,
  flags: ["write", "denyoom", "fast"],
  effects: "from-handler",
  work: setsScores,
  keySpecs: [oneKey(1, "RW", "access", "update")],
  arguments: [key, { name: "increment", type: "integer" }, member],
  ...onBytes((context, args) => {
    changeScores(context, args, true);
  }),
} as const satisfies DataCommand;

const zrem = {
  name: "zrem",
  scope: "data",
  summary:
    "Removes members from a sorted set and returns how many there were; the key goes with the last one.",
  since: "1.2.0",
  history: [["2.4.0", "Takes several members."]],
  group: "sorted-set",
  complexity: "O(M*log(N)) with N members of the set and M to remove",
  arity: -3,
  flags: ["write", "fast"],
  effects: "as-called",
  work: removesMembers,
  keySpecs: [oneKey(1, "RW", "delete")],
  arguments: [key, { ...member, multiple: true }],
  run: (context, args) => deleteElements(context, args, SortedSetValue),
} as const satisfies DataCommand;

const zscore = {
  name: "zscore",
  scope: "data",
  summary: "Returns the score of a member of a sorted set.",
  since: "1.2.0",
  group: "sorted-set",
  complexity: "O(1)",
  arity: 3,
  flags: ["readonly", "fast"],
  work: findsScores,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, member],
  run(context, args) {
    const entry = readCollection(context, args[1] ?? "", SortedSetValue);
    if (entry !== null) answerScore(context, entry?.value, args[2] ?? "");
  },
} as const satisfies DataCommand;

const zmscore = {
  name: "zmscore",
  scope: "data",
  summary: "Returns the scores of members of a sorted set, nil for those that are not there.",
  since: "6.2.0",
  group: "sorted-set",
  complexity: "O(N) with N members to look up",
  arity: -3,
  flags: ["readonly", "fast"],
  work: findsScores,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, { ...member, multiple: true }],
  run(context, args) {
    const entry = readCollection(context, args[1] ?? "", SortedSetValue);
    if (entry === null) return;
    context.reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++) answerScore(context, entry?.value, args[at] ?? "");
  },
} as const satisfies DataCommand;

export const sortedSetMemberCommands: readonly Command[] = [zadd, zincrby, zrem, zscore, zmscore];

function answerScore({ reply }: DataContext, set: SortedSetValue | undefined, memberName: string): void {
  const score = set?.scoreOf(memberName);
  if (score === undefined) reply.nil();
  else reply.double(score);
}
