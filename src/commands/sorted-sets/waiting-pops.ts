// Members that leave a sorted set as soon as there is one: BZPOPMIN, BZPOPMAX and BZMPOP.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { popFacts } from "../../engine/slots/pops.ts";
import { readPopArguments } from "../../engine/pop-arguments.ts";
import { findFirstCollection, holds, keepCollectionAs } from "../typed-entry.ts";
import { blocksForSeconds, readDeadline, waitOrAnswerNull } from "../waiting/timeout.ts";
import { popsMembers } from "../costs/elements.ts";
import { announcePop, parseScoreEnd, popFromFirst, type ScoreEnd } from "./pops.ts";
import { formatDouble } from "../../base/numbers/format-double.ts";
import { commandFamily } from "../family.ts";

const singlePops = commandFamily(
  {
    since: "5.0.0",
    history: [["6.0.0", "`timeout` may have a fraction."]],
    group: "sorted-set",
    complexity: "O(log(N)) with N members of the set",
    flags: ["write", "blocking", "fast"],
    effects: "from-handler",
    work: popsMembers,
    keys: ["RW access delete"],
    syntax: "key... timeout:double",
    ...blocksForSeconds(-1),
    ...popFacts("zset", 0),
    requeue: putBack,
  },
  [
    {
      name: "bzpopmin",
      summary:
        "As ZPOPMIN on the first of several sorted sets that is not empty; waits for a member if all are empty.",
      run: (context, args) => popOne(context, args, "min"),
    },
    {
      name: "bzpopmax",
      summary:
        "As ZPOPMAX on the first of several sorted sets that is not empty; waits for a member if all are empty.",
      run: (context, args) => popOne(context, args, "max"),
    },
  ],
);

const bzmpop = dataCommand({
  name: "bzmpop",
  summary:
    "Removes members with the lowest or highest scores from the first of several sorted sets that has some, and waits for them if none does.",
  since: "7.0.0",
  group: "sorted-set",
  complexity: "O(K+log(N)+M) with K keys, N members of the set and M to remove",
  flags: ["write", "blocking"],
  effects: "from-handler",
  work: popsMembers,
  keys: ["RW access delete"],
  syntax: "timeout:double numkeys:int key... where=<MIN | MAX> [COUNT count:int]",
  ...blocksForSeconds(1),
  ...popFacts("zset", 2),
  run(context, args) {
    const { reply } = context;
    const wanted = readPopArguments(args, 2, parseScoreEnd);
    if (typeof wanted === "string") return reply.error(wanted);
    const deadlineMs = readDeadline(args[1] ?? "", context.nowMs);
    if (typeof deadlineMs === "string") return reply.error(deadlineMs);
    if (!popFromFirst(context, wanted))
      waitOrAnswerNull(context, { type: "zset", keys: wanted.keys, deadlineMs, args }, 1);
  },
  requeue: putBack,
});

export const sortedSetWaitingPopCommands: readonly Command[] = [...singlePops, bzmpop];

function popOne(context: DataContext, args: readonly string[], end: ScoreEnd): void {
  const { reply } = context;
  const deadlineMs = readDeadline(args[args.length - 1] ?? "", context.nowMs);
  if (typeof deadlineMs === "string") return reply.error(deadlineMs);
  const keys = args.slice(1, -1);
  const entry = findFirstCollection(context, keys, SortedSetValue);
  if (entry === null) return;
  if (entry === undefined) return waitOrAnswerNull(context, { type: "zset", keys, deadlineMs, args });
  announcePop(context, entry, end, 1);
  const set = entry.value;
  const rank = end === "min" ? 0 : set.size - 1;
  const { member, score } = set.placeAt(rank);
  reply.array(3);
  reply.bulk(entry.key);
  reply.bulk(member);
  reply.double(score);
  set.deleteRange(rank, rank + 1);
  if (context.effects.isOn) context.effects.add(context.dbIndex, [`ZPOP${end.toUpperCase()}`, entry.key]);
  context.db.changed(entry, `zpop${end}`);
}

/** Members come back with their scores, but for those that somebody has added meanwhile. */
function putBack(
  { db, effects }: DataContext,
  _args: readonly string[],
  [key = "", ...membersAndScores]: readonly string[],
): void {
  const entry = db.find(key);
  if (entry !== undefined && !holds(entry, SortedSetValue)) return;
  const set = entry?.value ?? new SortedSetValue();
  const sizeBefore = set.size;
  set.expect(membersAndScores.length / 2);
  for (let at = 0; at + 1 < membersAndScores.length; at += 2) {
    const member = membersAndScores[at] ?? "";
    const score = parseDouble(membersAndScores[at + 1] ?? "");
    if (score === null || set.positionOf(member) >= 0) continue;
    set.add(member, score);
    if (effects.isOn) effects.add(db.index, ["ZADD", key, formatDouble(score), member]);
  }
  if (set.size > sizeBefore) keepCollectionAs("zadd", db, key, { entry, value: set });
}
