// TOPK.QUERY, TOPK.COUNT, TOPK.LIST and TOPK.INFO: what a sketch holds.

import type { ByteString } from "../../base/byte-range.ts";
import { depthOf, lookup } from "../../base/step-costs.ts";
import { type DataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { errorFor } from "../../resp/errors.ts";
import { mapItems } from "../../values/sketches/cells.ts";
import { stepsPerItem } from "../../values/sketches/grid.ts";
import { TopK } from "../../values/top-k/top-k.ts";
import { existing } from "../sketches/definition.ts";
import { readCollection } from "../typed-entry.ts";
import { topKCommand, topKErrors } from "./definition.ts";

const flags = ["readonly"] as const;
const stepsPerListedItem = 40;
const stepsPerComparison = 3;

const query = topKCommand({
  name: "topk.query",
  summary: "Returns for each item whether a Top-K sketch has it among its top items.",
  complexity: "O(1) per item",
  flags,
  syntax: "key item...",
  ...onBytes((context, args) => {
    const { budget, reply } = context;
    const sketch = existingSketch(context, args[1]!);
    if (sketch === undefined) return;
    budget.spend(args.length * lookup);
    reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++) reply.boolean(sketch.heap.has(args[at]!));
  }),
});

const count = topKCommand({
  name: "topk.count",
  summary: "Returns an estimate of each item's count in a Top-K sketch, which may be too low.",
  complexity: "O(D) per item, with a depth of D",
  flags,
  syntax: "key item...",
  ...onBytes((context, args) => {
    const { budget, reply } = context;
    const sketch = existingSketch(context, args[1]!);
    if (sketch === undefined) return;
    for (let at = 2; at < args.length; at++) budget.spend(lookup + stepsPerItem(sketch.settings, args[at]!));
    const estimates = mapItems(sketch, args.slice(2), (item) => sketch.estimate(item));
    reply.array(estimates.length);
    for (const estimate of estimates) reply.integer(estimate);
  }),
});

const list = topKCommand({
  name: "topk.list",
  summary: "Returns the top items of a Top-K sketch, the most frequent first.",
  complexity: "O(K*log(K))",
  flags,
  syntax: "key [WITHCOUNT]",
  run(context, args) {
    const { budget, reply } = context;
    if (args.length > 3) return reply.error(errorFor.wrongArity("topk.list"));
    const hasCounts = args.length === 3;
    // RedisBloom takes any beginning of the word.
    if (hasCounts && !"withcount".startsWith(args[2]!.toLowerCase()))
      return reply.error(topKErrors.listArgument);
    const heap = existingSketch(context, args[1]!)?.heap;
    if (heap === undefined) return;
    budget.spend(heap.size * (stepsPerListedItem + depthOf(heap.size) * stepsPerComparison));
    const entries = [...heap.entries()].filter((entry) => entry.count > 0).sort((a, b) => b.count - a.count);
    reply.array(hasCounts ? 2 * entries.length : entries.length);
    for (const entry of entries) {
      reply.bulk(entry.item);
      if (hasCounts) reply.integer(entry.count);
    }
  },
});

const info = topKCommand({
  name: "topk.info",
  summary: "Returns the parameters of a Top-K sketch.",
  flags,
  categories: ["fast"],
  syntax: "key",
  run(context, args) {
    const { reply } = context;
    const settings = existingSketch(context, args[1]!)?.settings;
    if (settings === undefined) return;
    reply.map(4);
    for (const name of ["k", "width", "depth"] as const) {
      reply.simple(name);
      reply.integer(settings[name]);
    }
    reply.simple("decay");
    reply.double(settings.decay);
  },
});

export const topKReadingCommands: readonly DataCommand[] = [query, count, list, info];

/** Replies with an error and returns undefined if the key is missing or has another type. */
function existingSketch(context: DataContext, key: ByteString): TopK | undefined {
  return existing(context.reply, readCollection(context, key, TopK), topKErrors.notFound)?.value;
}
