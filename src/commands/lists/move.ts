// An element that goes from one list to another, or to the other end of the same: LMOVE and RPOPLPUSH, and BLMOVE and
// BRPOPLPUSH, which wait for it.

import { chargePop } from "./pop-charge.ts";
import { lacksFirstKey } from "../../engine/slots/pops.ts";
import { asString, equalsString } from "../../base/byte-range.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import {
  type Command,
  dataCommand,
  type DataCommand,
  type Declaration,
  onBytes,
} from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { findCollection, holds, keepCollectionAs, valueOrNew } from "../typed-entry.ts";
import { blocksForSeconds, readDeadline, waitOrAnswerNull } from "../waiting/timeout.ts";
import { popsElements } from "../costs/lists.ts";
import { moveFacts, popAndPush } from "./across-shards.ts";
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

const lmoveFacts = {
  name: "lmove",
  summary: "Moves an element from an end of one list to an end of another, or of the same, and returns it.",
  since: "6.2.0",
  group: "list",
  flags: ["write", "denyoom"],
  effects: "from-handler",
  work: popsElements,
  keys: ["RW access delete", "RW insert"],
  syntax: "source:key destination:key wherefrom=<LEFT | RIGHT> whereto=<LEFT | RIGHT>",
  findsNothing: lacksFirstKey,
  ...moveFacts((args) => args.slice(3, 5)),
  removalAndInsertion: popAndPush,
} as const satisfies Partial<Declaration<DataCommand>>;

const lmove = dataCommand({
  ...lmoveFacts,
  ...onBytes((context, args) => {
    const from = parseEnd(args[3] ?? "");
    const to = parseEnd(args[4] ?? "");
    if (from === null || to === null) return context.reply.error(errors.syntax);
    if (!moveElement(context, args, from, to)) context.reply.nil();
  }),
});

const blmove = dataCommand({
  ...lmoveFacts,
  name: "blmove",
  summary:
    "Moves an element from an end of one list to an end of another, or of the same, and waits for it if there is none.",
  flags: ["write", "denyoom", "blocking"],
  syntax: "source:key destination:key wherefrom=<LEFT | RIGHT> whereto=<LEFT | RIGHT> timeout:double",
  ...blocksForSeconds(-1),
  run(context, args) {
    const from = parseEnd(args[3] ?? "");
    const to = parseEnd(args[4] ?? "");
    if (from === null || to === null) return context.reply.error(errors.syntax);
    moveOrWait(context, args, from, to);
  },
  requeue(context, args, [element]) {
    const from = parseEnd(args[3] ?? "");
    const to = parseEnd(args[4] ?? "");
    if (from !== null && to !== null) moveBack(context, args, { element, from, to });
  },
});

const rpoplpushFacts = {
  name: "rpoplpush",
  summary: "Moves the last element of a list to the front of another, or of the same, and returns it.",
  since: "1.2.0",
  deprecated: { since: "6.2.0", replacedBy: "`LMOVE` with `RIGHT` and `LEFT`" },
  group: "list",
  flags: ["write", "denyoom"],
  effects: "from-handler",
  work: popsElements,
  keys: ["RW access delete", "RW insert"],
  syntax: "source:key destination:key",
  findsNothing: lacksFirstKey,
  ...moveFacts(() => ["right", "left"]),
} as const satisfies Partial<Declaration<DataCommand>>;

const rpoplpush = dataCommand({
  ...rpoplpushFacts,
  ...onBytes((context, args) => {
    if (!moveElement(context, args, "right", "left")) context.reply.nil();
  }),
});

const brpoplpush = dataCommand({
  ...rpoplpushFacts,
  name: "brpoplpush",
  summary:
    "Moves the last element of a list to the front of another, or of the same, and waits for it if there is none.",
  since: "2.2.0",
  history: [["6.0.0", "`timeout` may have a fraction."]],
  deprecated: { since: "6.2.0", replacedBy: "`BLMOVE` with `RIGHT` and `LEFT`" },
  flags: ["write", "denyoom", "blocking"],
  syntax: "source:key destination:key timeout:double",
  ...blocksForSeconds(-1),
  run(context, args) {
    moveOrWait(context, args, "right", "left");
  },
  requeue(context, args, [element]) {
    moveBack(context, args, { element, from: "right", to: "left" });
  },
});

export const listMoveCommands: readonly Command[] = [lmove, blmove, rpoplpush, brpoplpush];

/** What an element takes beside its text. */
const rotatedBytes = 4;

function moveOrWait(context: DataContext, args: readonly string[], from: ListEnd, to: ListEnd): void {
  const deadlineMs = readDeadline(args[args.length - 1] ?? "", context.nowMs);
  if (typeof deadlineMs === "string") return context.reply.error(deadlineMs);
  if (moveElement(context, args, from, to)) return;
  if (context.mayWait) waitOrAnswerNull(context, { type: "list", keys: [args[1] ?? ""], deadlineMs, args });
  else context.reply.nil();
}

/** Moves an element from the list that `args[1]` names to that of `args[2]`; false, without an answer, when there is none. */
function moveElement(context: DataContext, args: Arguments, from: ListEnd, to: ListEnd): boolean {
  // As a string, because the database has only one entry for keys that are ranges.
  const sourceKey = asString(args[1]!);
  const sourceEntry = findCollection(context, sourceKey, ListValue);
  if (sourceEntry === null) return true;
  if (sourceEntry === undefined) return false;
  const destinationKey = args[2] ?? "";
  const destinationEntry = findCollection(context, destinationKey, ListValue);
  if (destinationEntry === null) return true;
  chargePop(context, sourceEntry.value, from, 1);
  const text = popFrom(sourceEntry.value, from);
  // The size of a list that rotates does not show what it has lost.
  if (equalsString(destinationKey, sourceKey)) context.db.willChange(sourceEntry, text.length + rotatedBytes);
  const list = valueOrNew(context, destinationEntry, ListValue);
  list.expect(text.length);
  pushTo(list, to, text);
  const { db } = context;
  keepCollectionAs(pushEvents[to], db, destinationKey, { entry: destinationEntry, value: list });
  if (!equalsString(destinationKey, sourceKey)) db.changed(sourceEntry, popEvents[from]);
  else db.notice(sourceKey, popEvents[from]);
  if (context.effects.isOn) addMove(context, args.map(asString), { element: text, from, to });
  context.reply.bulk(text);
  return true;
}

/** Undoes a move, if the element is still where it went. */
function moveBack(
  context: DataContext,
  [, sourceKey = "", destinationKey = ""]: readonly string[],
  moved: { readonly element: string | undefined; readonly from: ListEnd; readonly to: ListEnd },
): void {
  const entry = context.db.find(destinationKey);
  if (entry === undefined || !holds(entry, ListValue)) return;
  const list = entry.value;
  if (list.placeAt(moved.to === "left" ? 0 : list.size - 1).text !== moved.element) return;
  context.execute(
    lmove,
    [lmove.name, destinationKey, sourceKey, moved.to, moved.from],
    context.dbIndex,
    noReply,
  );
}

/** Between shards it is two effects, each for its shard: otherwise a whole list would be rebuilt. */
function addMove(
  { effects, dbIndex }: DataContext,
  [, sourceKey = "", destinationKey = ""]: readonly string[],
  { element, from, to }: { readonly element: string; readonly from: ListEnd; readonly to: ListEnd },
): void {
  if (effects.isForeign === null || sourceKey === destinationKey)
    return effects.add(dbIndex, ["LMOVE", sourceKey, destinationKey, from.toUpperCase(), to.toUpperCase()]);
  effects.add(dbIndex, [popNames[from], sourceKey]);
  effects.add(dbIndex, [pushNames[to], destinationKey, element]);
}
