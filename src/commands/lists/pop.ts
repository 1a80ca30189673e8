// Elements that leave a list at one of its ends: LPOP, RPOP, and LMPOP, which takes the first list that there is.

import { chargePop } from "./pop-charge.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { lacksFirstKey, popFacts } from "../../engine/slots/pops.ts";
import { type PopArguments, readPopArguments } from "../../engine/pop-arguments.ts";
import { findCollection, findFirstCollection, type TypedEntry } from "../typed-entry.ts";
import { popsElements } from "../costs/lists.ts";
import { type ListEnd, parseEnd, popEvents, popNames } from "./ends.ts";
import { commandFamily } from "../family.ts";

const singleKeyPops = commandFamily(
  {
    since: "1.0.0",
    history: [["6.2.0", "Takes a `count`."]],
    group: "list",
    complexity: "O(N) with N elements returned",
    flags: ["write", "fast"],
    effects: "as-called",
    findsNothing: lacksFirstKey,
    work: popsElements,
    keys: ["RW access delete"],
    syntax: "key [count:int]@6.2.0",
  },
  [
    {
      name: "lpop",
      summary:
        "Removes the first element of a list, or the first `count` of them, and returns what it removed.",
      ...onBytes((context, args) => pop(context, args, "left")),
    },
    {
      name: "rpop",
      summary:
        "Removes the last element of a list, or the last `count` of them, and returns what it removed, the last one first.",
      ...onBytes((context, args) => pop(context, args, "right")),
    },
  ],
);

const lmpop = dataCommand({
  name: "lmpop",
  summary: "Removes elements of the first of several lists that exists, and returns its key and them.",
  since: "7.0.0",
  group: "list",
  complexity: "O(N+M) with N keys to look up and M elements returned",
  flags: ["write"],
  effects: "from-handler",
  work: popsElements,
  keys: ["RW access delete"],
  syntax: "numkeys:int key... where=<LEFT | RIGHT> [COUNT count:int]",
  ...popFacts("list", 1),
  run(context, args) {
    const wanted = readPopArguments(args, 1, parseEnd);
    if (typeof wanted === "string") context.reply.error(wanted);
    else if (!popFirstList(context, wanted)) context.reply.nilArray();
  },
});

export const listPopCommands: readonly Command[] = [...singleKeyPops, lmpop];

function pop(context: DataContext, args: Arguments, end: ListEnd): void {
  if (args.length > 2) return popCounted(context, args, end);
  const entry = findCollection(context, args[1] ?? "", ListValue);
  if (entry === null) return;
  if (entry === undefined) return context.reply.nil();
  chargePop(context, entry.value, end, 1);
  entry.value.popTo(context.reply, end === "right");
  context.db.changed(entry, popEvents[end]);
}

function popCounted(context: DataContext, args: Arguments, end: ListEnd): void {
  const { reply } = context;
  if (args.length > 3) return reply.error(errorFor.wrongArity(end === "left" ? "lpop" : "rpop"));
  const wanted = parseInteger(args[2] ?? "");
  if (wanted === null || wanted < 0) return reply.error(errors.notPositive);
  const entry = findCollection(context, args[1] ?? "", ListValue);
  if (entry === null) return;
  if (entry === undefined) return reply.nilArray();
  if (wanted === 0) return reply.array(0);
  chargePop(context, entry.value, end, Number(wanted));
  popMany(context, entry, end, Number(wanted));
}

/** Answers elements of the first list that there is; true when something was answered, an error too. */
export function popFirstList(context: DataContext, { keys, end, count }: PopArguments<ListEnd>): boolean {
  const entry = findFirstCollection(context, keys, ListValue);
  if (entry === null || entry === undefined) return entry === null;
  chargePop(context, entry.value, end, count);
  context.reply.array(2);
  context.reply.bulk(entry.key);
  if (context.effects.isOn)
    context.effects.add(context.dbIndex, [
      popNames[end],
      entry.key,
      String(Math.min(count, entry.value.size)),
    ]);
  popMany(context, entry, end, count);
  return true;
}

/** Answers up to `wanted` elements from `end` on, and removes them. */
function popMany(context: DataContext, entry: TypedEntry<ListValue>, end: ListEnd, wanted: number): void {
  const { reply } = context;
  const list = entry.value;
  const popped = Math.min(wanted, list.size);
  reply.array(popped);
  if (end === "left") {
    list.writeTo(reply, 0, popped);
    list.remove(0, popped);
  } else {
    for (let left = popped; left > 0; left--) list.popTo(reply, true);
  }
  context.db.changed(entry, popEvents[end]);
}
