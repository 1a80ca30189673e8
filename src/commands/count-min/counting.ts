// CMS.INCRBY, CMS.QUERY, CMS.MERGE and CMS.INFO: the counts of a sketch.

import { parseInt64, parseInteger } from "../../base/numbers/parse-integer.ts";
import { signedOf } from "../../base/numbers/uint64.ts";
import { type DataCommand, onBytes } from "../../engine/command.ts";
import { errorFor } from "../../resp/errors.ts";
import { CountMinSketch } from "../../values/count-min/count-min-sketch.ts";
import { mergeInto, type Term } from "../../values/count-min/merging.ts";
import { announceCells, mapItems } from "../../values/sketches/cells.ts";
import { countMax, stepsPerItem } from "../../values/sketches/grid.ts";
import {
  existing,
  integerOf,
  positionOfKeyword,
  writeFigures,
  rewritesSketch,
} from "../sketches/definition.ts";
import { findCollection, readCollection } from "../typed-entry.ts";
import { countMinCommand, countMinErrors } from "./definition.ts";

const { notFound } = countMinErrors;
const perItem = "O(D) per item, with a depth of D";
const firstSource = 3;

const increase = countMinCommand({
  name: "cms.incrby",
  summary: "Adds to the counts of items in a count-min sketch, and returns their new estimates.",
  complexity: perItem,
  flags: ["write", "denyoom"],
  keys: ["RW access update"],
  syntax: "key items=<item increment:int>...",
  ...onBytes((context, args) => {
    const { budget, db, reply } = context;
    if (args.length % 2 === 1) return reply.error(errorFor.wrongArity("cms.incrby"));
    const entry = existing(reply, findCollection(context, args[1]!, CountMinSketch), notFound);
    if (entry === null) return;
    const sketch = entry.value;
    for (let at = 2; at < args.length; at += 2) {
      const increment = parseInteger(args[at + 1]!);
      if (increment === null) return reply.error(countMinErrors.badIncrement);
      if (increment < 0) return reply.error(countMinErrors.negativeIncrement);
      budget.spend(stepsPerItem(sketch, args[at]!));
    }
    const items = args.filter((_, at) => at >= 2 && at % 2 === 0);
    announceCells(sketch, items, budget);
    const estimates = mapItems(sketch, items, (item, at) =>
      sketch.increase(item, parseInteger(args[2 * at + 3]!)!),
    );
    reply.array(estimates.length);
    for (const estimate of estimates) {
      if (estimate === countMax) reply.error(countMinErrors.incrementOverflow);
      else reply.integer(estimate);
    }
    db.changed(entry);
  }),
});

const query = countMinCommand({
  name: "cms.query",
  summary: "Returns an upper bound for the count of each item in a count-min sketch.",
  complexity: perItem,
  flags: ["readonly"],
  syntax: "key item...",
  ...onBytes((context, args) => {
    const { budget, reply } = context;
    const sketch = existing(reply, readCollection(context, args[1]!, CountMinSketch), notFound)?.value;
    if (sketch === undefined) return;
    for (let at = 2; at < args.length; at++) budget.spend(stepsPerItem(sketch, args[at]!));
    const estimates = mapItems(sketch, args.slice(2), (item) => sketch.estimate(item));
    reply.array(estimates.length);
    for (const estimate of estimates) reply.integer(estimate);
  }),
});

const merge = countMinCommand({
  name: "cms.merge",
  work: rewritesSketch,
  summary: "Replaces the counts of a count-min sketch by a weighted sum of sketches of its size.",
  complexity: "O(N*K) with N counters and K sources",
  flags: ["write", "denyoom"],
  effects: "result",
  keys: ["RW update", "RO access"],
  syntax: "destination:key numkeys:int source:key... [WEIGHTS weight:int...]",
  run(context, args) {
    const { budget, db, reply } = context;
    // Before any key is read: without a valid count the call names no keys, so neither permissions nor slots have been checked.
    const count = readSourceCount(args);
    if (typeof count === "string") return reply.error(count);
    const entry = existing(reply, findCollection(context, args[1]!, CountMinSketch), notFound);
    if (entry === null) return;
    const { depth, width } = entry.value;
    const terms: Term[] = [];
    for (let at = firstSource; at < firstSource + count; at++) {
      const weight = parseInt64(args[at + count + 1] ?? "1");
      if (weight === null) return reply.error(countMinErrors.badWeight);
      const sketch = existing(reply, readCollection(context, args[at]!, CountMinSketch), notFound)?.value;
      if (sketch === undefined) return;
      if (sketch.width !== width || sketch.depth !== depth) return reply.error(countMinErrors.otherSize);
      terms.push({ sketch, weight });
    }
    if (!mergeInto(entry.value, terms, budget)) return reply.error(countMinErrors.mergeOverflow);
    db.changed(entry);
    reply.ok();
  },
});

const info = countMinCommand({
  name: "cms.info",
  summary: "Returns the dimensions of a count-min sketch and the sum of its increments.",
  flags: ["readonly"],
  categories: ["fast"],
  syntax: "key",
  run(context, args) {
    const { reply } = context;
    const sketch = existing(reply, readCollection(context, args[1]!, CountMinSketch), notFound)?.value;
    if (sketch === undefined) return;
    writeFigures(reply, { width: sketch.width, depth: sketch.depth, count: signedOf(sketch.total) });
  },
});

export const countMinCountingCommands: readonly DataCommand[] = [increase, query, merge, info];

/** The count of the sources of CMS.MERGE, if its other arguments fit that; or the error reply. */
function readSourceCount(args: readonly string[]): number | string {
  const count = integerOf(args[2]!);
  if (Number.isNaN(count)) return countMinErrors.badKeyCount;
  if (count <= 0) return countMinErrors.keyCountRange;
  const end = firstSource + count;
  const weightsAt = positionOfKeyword(args, "weights", firstSource);
  if (weightsAt < 0) return args.length === end ? count : countMinErrors.wrongKeyCount;
  return weightsAt === end && args.length === end + 1 + count ? count : countMinErrors.wrongWeightCount;
}
