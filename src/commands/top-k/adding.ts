// TOPK.RESERVE, TOPK.ADD and TOPK.INCRBY: creating a sketch and counting items.

import type { Arguments } from "../../base/argument-views.ts";
import { BudgetError } from "../../base/budget.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { type DataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { bytesOfArguments } from "../../engine/limits/work.ts";
import { errorFor } from "../../resp/errors.ts";
import { sketchBytesMax } from "../../values/sketches/rows.ts";
import { incrementMax } from "../../values/top-k/decay.ts";
import { dataBytesFor, type Increment, type Settings, TopK } from "../../values/top-k/top-k.ts";
import { bytesUnlessRefused, checkSketchSize, existing, integerOf } from "../sketches/definition.ts";
import { findCollection } from "../typed-entry.ts";
import { topKCommand, topKErrors } from "./definition.ts";

const defaults = { width: 8, depth: 7, decay: 0.9 };
const sizeMax = 0xffff_ffff;
/** The most that an item adds to `dataBytes` beside its text. */
const itemOverheadBytesMax = 100;

const counting = {
  complexity: "O(D+log(K)) per item, with a depth of D",
  flags: ["write", "denyoom"],
  keys: ["RW access update"],
  drawsRandom: true,
} as const;

const reserve = topKCommand({
  name: "topk.reserve",
  summary: "Creates an empty Top-K sketch.",
  flags: ["write", "denyoom"],
  categories: ["fast"],
  syntax: "key topk:int params=[width:int depth:int decay:double]",
  addedBytes(args) {
    const settings = readSettings(args);
    return typeof settings === "string" ? 0 : bytesUnlessRefused(dataBytesFor(settings));
  },
  run(context, args) {
    const { db, reply } = context;
    if (args.length !== 3 && args.length !== 6) return reply.error(errorFor.wrongArity("topk.reserve"));
    if (db.find(args[1]!) !== undefined) return reply.error(topKErrors.exists);
    const settings = readSettings(args);
    if (typeof settings === "string") return reply.error(settings);
    checkSketchSize(context, topKErrors.tooLarge, dataBytesFor(settings));
    db.set(args[1]!, new TopK(settings));
    reply.ok();
  },
});

const add = topKCommand({
  ...counting,
  name: "topk.add",
  summary: "Counts items in a Top-K sketch, and returns for each the item that it has expelled from the top.",
  syntax: "key item...",
  ...onBytes((context, args) => {
    const increments = args.slice(2).map((item): Increment => [item, 1]);
    addAll(context, args, increments, increments.length);
  }),
});

const increase = topKCommand({
  ...counting,
  name: "topk.incrby",
  summary: "As TOPK.ADD, with a count for each item.",
  syntax: "key items=<item increment:int>...",
  ...onBytes((context, args) => {
    if (args.length % 2 === 1) return context.reply.error(errorFor.wrongArity("topk.incrby"));
    const increments: Increment[] = [];
    for (let at = 2; at < args.length; at += 2) {
      const increment = integerOf(args[at + 1]!);
      if (!(increment >= 0 && increment <= incrementMax)) break;
      increments.push([args[at]!, increment]);
    }
    addAll(context, args, increments, args.length / 2 - 1);
  }),
});

export const topKAddingCommands: readonly DataCommand[] = [reserve, add, increase];

/** Parses TOPK.RESERVE, or returns the error reply. */
function readSettings(args: readonly string[]): Settings | string {
  const settings = { k: 0, ...defaults };
  for (const [at, name] of (["k", "width", "depth"] as const).entries()) {
    if (2 + at >= args.length) break;
    settings[name] = integerOf(args[2 + at]!);
    if (!(settings[name] >= 1 && settings[name] <= sizeMax)) return topKErrors.badSize(name);
  }
  if (args[5] !== undefined) settings.decay = parseDouble(args[5]) ?? 0;
  return settings.decay > 0 && settings.decay <= 1 ? settings : topKErrors.badDecay;
}

/** The call has `itemCount` items. As in RedisBloom, those before the first bad increment are counted; each of the others gets an error. */
function addAll(
  context: DataContext,
  args: Arguments,
  increments: readonly Increment[],
  itemCount: number,
): void {
  const { db, reply } = context;
  const entry = existing(reply, findCollection(context, args[1]!, TopK), topKErrors.notFound);
  if (entry === null) return;
  const sketch = entry.value;
  const addedBytesMax = bytesOfArguments(args, 2) + itemCount * itemOverheadBytesMax;
  if (sketch.dataBytes + addedBytesMax > sketchBytesMax) throw new BudgetError(topKErrors.tooLarge);
  const expelled = sketch.addAll(increments, context);
  if (increments.length > 0) db.changed(entry);
  reply.array(itemCount);
  for (const item of expelled) {
    if (item === null) reply.nil();
    else reply.bulk(item);
  }
  for (let at = expelled.length; at < itemCount; at++) reply.error(topKErrors.badIncrement);
}
