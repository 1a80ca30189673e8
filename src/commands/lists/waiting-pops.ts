// Elements that leave a list as soon as there is one: BLPOP, BRPOP and BLMPOP.

import { chargePop } from "./pop-charge.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { popFacts } from "../../engine/slots/pops.ts";
import { readPopArguments } from "../../engine/pop-arguments.ts";
import { findFirstCollection, holds, keepCollectionAs } from "../typed-entry.ts";
import { blocksForSeconds, readDeadline, waitOrAnswerNull } from "../waiting/timeout.ts";
import { popsElements } from "../costs/lists.ts";
import {
  type ListEnd,
  parseEnd,
  popEvents,
  popFrom,
  popNames,
  pushEvents,
  pushNames,
  pushTo,
} from "./ends.ts";
import { popFirstList } from "./pop.ts";
import { commandFamily } from "../family.ts";

const singlePops = commandFamily(
  {
    since: "2.0.0",
    history: [["6.0.0", "`timeout` may have a fraction."]],
    group: "list",
    complexity: "O(N) with N keys",
    flags: ["write", "blocking"],
    effects: "from-handler",
    work: popsElements,
    keys: ["RW access delete"],
    syntax: "key... timeout:double",
    ...blocksForSeconds(-1),
    ...popFacts("list", 0),
  },
  [
    {
      name: "blpop",
      summary:
        "Removes the first element of the first of several lists that has one, and waits for it if none does.",
      run: (context, args) => popOne(context, args, "left"),
      requeue(context, _args, taken) {
        putBack(context, "left", taken);
      },
    },
    {
      name: "brpop",
      summary:
        "Removes the last element of the first of several lists that has one, and waits for it if none does.",
      run: (context, args) => popOne(context, args, "right"),
      requeue(context, _args, taken) {
        putBack(context, "right", taken);
      },
    },
  ],
);

const blmpop = dataCommand({
  name: "blmpop",
  summary: "Removes elements of the first of several lists that has some, and waits for them if none does.",
  since: "7.0.0",
  group: "list",
  complexity: "O(N+M) with N keys to look up and M elements returned",
  flags: ["write", "blocking"],
  effects: "from-handler",
  work: popsElements,
  keys: ["RW access delete"],
  syntax: "timeout:double numkeys:int key... where=<LEFT | RIGHT> [COUNT count:int]",
  ...blocksForSeconds(1),
  ...popFacts("list", 2),
  run(context, args) {
    const { reply } = context;
    const wanted = readPopArguments(args, 2, parseEnd);
    if (typeof wanted === "string") return reply.error(wanted);
    const deadlineMs = readDeadline(args[1] ?? "", context.nowMs);
    if (typeof deadlineMs === "string") return reply.error(deadlineMs);
    if (!popFirstList(context, wanted))
      waitOrAnswerNull(context, { type: "list", keys: wanted.keys, deadlineMs, args }, 1);
  },
  requeue(context, args, taken) {
    const wanted = readPopArguments(args, 2, parseEnd);
    if (typeof wanted !== "string") putBack(context, wanted.end, taken);
  },
});

export const listWaitingPopCommands: readonly Command[] = [...singlePops, blmpop];

function popOne(context: DataContext, args: readonly string[], end: ListEnd): void {
  const { reply } = context;
  const deadlineMs = readDeadline(args[args.length - 1] ?? "", context.nowMs);
  if (typeof deadlineMs === "string") return reply.error(deadlineMs);
  const keys = args.slice(1, -1);
  const entry = findFirstCollection(context, keys, ListValue);
  if (entry === null) return;
  if (entry === undefined) return waitOrAnswerNull(context, { type: "list", keys, deadlineMs, args });
  chargePop(context, entry.value, end, 1);
  const text = popFrom(entry.value, end);
  context.db.changed(entry, popEvents[end]);
  if (context.effects.isOn) context.effects.add(context.dbIndex, [popNames[end], entry.key]);
  reply.array(2);
  reply.bulk(entry.key);
  reply.bulk(text);
}

/** Elements come back to the end that they were taken from, in their old order. */
function putBack(
  { db, effects }: DataContext,
  end: ListEnd,
  [key = "", ...elements]: readonly string[],
): void {
  const entry = db.find(key);
  if (elements.length === 0 || (entry !== undefined && !holds(entry, ListValue))) return;
  const list = entry?.value ?? new ListValue();
  list.expect(elements.reduce((bytes, element) => bytes + element.length, 0));
  // The first was the outermost.
  for (const element of elements.toReversed()) pushTo(list, end, element);
  keepCollectionAs(pushEvents[end], db, key, { entry, value: list });
  if (effects.isOn) effects.add(db.index, [pushNames[end], key, ...elements.toReversed()]);
}
