// Elements of a list by what they are: LPOS, LREM, LINSERT.

import { copiedPageBytes } from "../../keyspace/savepoint/kept-sizes.ts";
import { asString } from "../../base/byte-range.ts";
import { int64Max, int64Min, parseInteger } from "../../base/numbers/parse-integer.ts";
import { soughtText } from "../../values/collections/listpack-entry.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { WorkingMemory } from "../../values/working-memory.ts";
import { findCollection, readCollection } from "../typed-entry.ts";
import { removesFromList, walksList } from "../costs/lists.ts";

const lpos = dataCommand({
  name: "lpos",
  summary:
    "Returns the index of an element in a list, nil when it is not there; with COUNT the indexes of several.",
  since: "6.0.6",
  group: "list",
  complexity: "O(N) with N elements to look at",
  flags: ["readonly"],
  work: walksList,
  keys: ["RO access"],
  syntax: "key element [RANK rank:int] [COUNT num-matches:int] [MAXLEN len:int]",
  run(context, args) {
    const { reply } = context;
    const options = readOptions(args);
    if (typeof options === "string") return reply.error(options);
    const entry = readCollection(context, args[1] ?? "", ListValue);
    if (entry === null) return;
    const { skipped, fromBack, count, lookedMax } = options;
    const sought = soughtText(args[2] ?? "");
    const foundMax = skipped + (count ?? 1);
    const search = { sought, fromBack, lookedMax, foundMax, memory: new WorkingMemory(context.budget) };
    const found = entry?.value.indexesOf(search) ?? [];
    if (count !== null) {
      reply.array(Math.max(0, found.length - skipped));
      for (let at = skipped; at < found.length; at++) reply.integer(found[at]!);
    } else if (found[skipped] === undefined) {
      reply.nil();
    } else {
      reply.integer(found[skipped]);
    }
  },
});

const lrem = dataCommand({
  name: "lrem",
  summary:
    "Removes the first `count` elements of a list that are equal to one, the last -`count`, or with 0 all, and returns how many there were.",
  since: "1.0.0",
  group: "list",
  complexity: "O(N) with N elements of the list",
  flags: ["write"],
  effects: "as-called",
  work: removesFromList,
  keys: ["RW delete"],
  syntax: "key count:int element",
  ...onBytes((context, args) => {
    const { reply } = context;
    const count = parseInteger(args[2] ?? "");
    if (count === null) return reply.error(errors.notAnInteger);
    const entry = findCollection(context, args[1] ?? "", ListValue);
    if (entry === null) return;
    if (entry === undefined) return reply.integer(0);
    const limit = count === 0 ? Infinity : Math.abs(Number(count));
    const text = asString(args[3]!);
    // Each match may be in a page of its own. They are counted in advance only if that may not fit.
    const mayNotFit = context.attempts.isLimited && !context.room.hasPlentyFor(entry.value.dataBytes);
    if (mayNotFit) {
      const search = { sought: soughtText(text), fromBack: count < 0, lookedMax: Infinity };
      const foundMax = Math.min(limit, Math.ceil(entry.value.dataBytes / copiedPageBytes));
      context.db.willChange(
        entry,
        entry.value.indexesOf({ ...search, foundMax }).length * (copiedPageBytes + text.length),
      );
    }
    const removed = entry.value.removeEqual(text, limit, count < 0);
    if (!mayNotFit) context.db.willChange(entry, removed * copiedPageBytes);
    if (removed > 0) context.db.changed(entry);
    reply.integer(removed);
  }),
});

const linsert = dataCommand({
  name: "linsert",
  summary:
    "Inserts an element before or behind the first that is equal to another, and returns the length of the list, or -1 without such an element.",
  since: "2.2.0",
  group: "list",
  complexity: "O(N) with N elements before the place",
  flags: ["write", "denyoom"],
  effects: "as-called",
  work: walksList,
  keys: ["RW insert"],
  syntax: "key where=<BEFORE | AFTER> pivot element",
  run: insertBeside,
});

export const listSearchCommands: readonly Command[] = [lpos, lrem, linsert];

interface PositionOptions {
  /** How many matches to pass by. */
  skipped: number;
  fromBack: boolean;
  /** How many matches to return; null without COUNT. */
  count: number | null;
  /** How many elements to look at. */
  lookedMax: number;
}

/** The options of LPOS, or the text of the error to answer. */
function readOptions(args: readonly string[]): PositionOptions | string {
  const options: PositionOptions = { skipped: 0, fromBack: false, count: null, lookedMax: Infinity };
  for (let at = 3; at < args.length; at += 2) {
    const value = args[at + 1];
    if (value === undefined) return errors.syntax;
    const option = args[at]?.toLowerCase();
    const number = parseInteger(value);
    if (option === "rank") {
      if (number === null) return errors.notAnInteger;
      if (number === int64Min) return errorFor.outOfRangeBetween(-int64Max, int64Max);
      if (number === 0) return errors.rankZero;
      options.fromBack = number < 0;
      options.skipped = Math.abs(Number(number)) - 1;
    } else if (option === "count") {
      if (number === null || number < 0) return errors.matchCountNegative;
      options.count = number === 0 ? Infinity : Number(number);
    } else if (option === "maxlen") {
      if (number === null || number < 0) return errors.lookedMaxNegative;
      options.lookedMax = number === 0 ? Infinity : Number(number);
    } else {
      return errors.syntax;
    }
  }
  return options;
}

function insertBeside(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const where = args[2]?.toLowerCase();
  if (where !== "before" && where !== "after") return reply.error(errors.syntax);
  const entry = findCollection(context, args[1] ?? "", ListValue);
  if (entry === null) return;
  if (entry === undefined) return reply.integer(0);
  const list = entry.value;
  const sought = soughtText(args[3] ?? "");
  const [pivot] = list.indexesOf({ sought, fromBack: false, lookedMax: Infinity, foundMax: 1 });
  if (pivot === undefined) return reply.integer(-1);
  const text = args[4] ?? "";
  list.expect(text.length);
  list.insertAt(where === "before" ? pivot : pivot + 1, text);
  context.db.changed(entry);
  reply.integer(list.size);
}
