// Members taken from either end of a sorted set: ZPOPMIN, ZPOPMAX, ZMPOP.

import { encodedBytes } from "../../engine/limits/counting-reply.ts";
import { announceRemoval } from "../costs/elements.ts";
import { chargeElements, mustChargeRemoved } from "../../engine/limits/reply-charge.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { lacksFirstKey, popFacts } from "../../engine/slots/pops.ts";
import { type PopArguments, readPopArguments } from "../../engine/pop-arguments.ts";
import { findCollection, findFirstCollection, type TypedEntry } from "../typed-entry.ts";
import { popsMembers } from "../costs/elements.ts";
import { answerMembers, formOf, type MemberForm } from "./results.ts";
import { commandFamily } from "../family.ts";

/** From which end of the scores. */
export type ScoreEnd = "min" | "max";

const singleKeyPops = commandFamily(
  {
    since: "5.0.0",
    group: "sorted-set",
    complexity: "O(log(N)+M) with N members of the set and M to remove",
    flags: ["write", "fast"],
    effects: "as-called",
    findsNothing: lacksFirstKey,
    work: popsMembers,
    keys: ["RW access delete"],
    syntax: "key [count:int]",
  },
  [
    {
      name: "zpopmin",
      summary: "Removes the members with the lowest scores from a sorted set and returns them.",
      ...onBytes((context, args) => popFromOne(context, args, "min")),
    },
    {
      name: "zpopmax",
      summary: "Removes the members with the highest scores from a sorted set and returns them.",
      ...onBytes((context, args) => popFromOne(context, args, "max")),
    },
  ],
);

const zmpop = dataCommand({
  name: "zmpop",
  summary:
    "Removes members with the lowest or highest scores from the first sorted set that there is, and returns them.",
  since: "7.0.0",
  group: "sorted-set",
  complexity: "O(K+log(N)+M) with K keys, N members of the set and M to remove",
  flags: ["write"],
  effects: "from-handler",
  work: popsMembers,
  keys: ["RW access delete"],
  syntax: "numkeys:int key... where=<MIN | MAX> [COUNT count:int]",
  ...popFacts("zset", 1),
  run(context, args) {
    const wanted = readPopArguments(args, 1, parseScoreEnd);
    if (typeof wanted === "string") context.reply.error(wanted);
    else if (!popFromFirst(context, wanted)) context.reply.nilArray();
  },
});

export const sortedSetPopCommands: readonly Command[] = [...singleKeyPops, zmpop];

/** Null for any other word. */
export function parseScoreEnd(word: string): ScoreEnd | null {
  const end = word.toLowerCase();
  return end === "min" || end === "max" ? end : null;
}

function popFromOne(context: DataContext, args: Arguments, end: ScoreEnd): void {
  const { reply } = context;
  if (args.length > 3) return reply.error(errors.syntax);
  const isCounted = args.length === 3;
  const count = isCounted ? parseInteger(args[2] ?? "") : 1;
  if (count === null || count < 0) return reply.error(errors.notPositive);
  const entry = findCollection(context, args[1] ?? "", SortedSetValue);
  if (entry === null) return;
  if (entry === undefined) return reply.array(0);
  announcePop(context, entry, end, Number(count));
  // A single member comes without an array of its own.
  pop(context, entry, { end, count: Number(count), form: isCounted ? formOf(reply, true) : "flat" });
}

/** Answers members of the first sorted set that there is; true when something was answered, an error too. */
export function popFromFirst(context: DataContext, { keys, end, count }: PopArguments<ScoreEnd>): boolean {
  const entry = findFirstCollection(context, keys, SortedSetValue);
  if (entry === null || entry === undefined) return entry === null;
  announcePop(context, entry, end, count);
  context.reply.array(2);
  context.reply.bulk(entry.key);
  if (context.effects.isOn)
    context.effects.add(context.dbIndex, [
      `ZPOP${end.toUpperCase()}`,
      entry.key,
      String(Math.min(count, entry.value.size)),
    ]);
  pop(context, entry, { end, count, form: "pairs" });
  return true;
}

/** To be called before up to `count` members are popped. Throws BudgetError. */
export function announcePop(
  context: DataContext,
  entry: TypedEntry<SortedSetValue>,
  end: ScoreEnd,
  count: number,
): void {
  const set = entry.value;
  const taken = Math.min(count, set.size);
  announceRemoval(context, entry, taken);
  if (taken === 0 || !mustChargeRemoved(context, set)) return;
  chargeElements(
    context,
    (output) => {
      const place = set.placeAt(end === "min" ? 0 : set.size - taken);
      for (let left = taken; left > 0; left--, place.forward()) place.writeMember(output);
    },
    encodedBytes.array + encodedBytes.other,
  );
}

/** Answers up to `count` members from one end and removes them. */
function pop(
  context: DataContext,
  entry: TypedEntry<SortedSetValue>,
  { end, count, form }: { readonly end: ScoreEnd; readonly count: number; readonly form: MemberForm },
): void {
  const set = entry.value;
  const taken = Math.min(count, set.size);
  const from = end === "min" ? 0 : set.size - taken;
  answerMembers(context.reply, set, { from, to: from + taken, isReversed: end === "max" }, form);
  if (taken === 0) return;
  set.deleteRange(from, from + taken);
  context.db.changed(entry, end === "min" ? "zpopmin" : "zpopmax");
}
