// BF.EXISTS, BF.MEXISTS, BF.CARD, BF.INFO and BF.DEBUG: what a filter holds.

import { formatLongDigits } from "../../base/numbers/format-double.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { errorFor } from "../../resp/errors.ts";
import { BloomFilter } from "../../values/bloom/bloom-filter.ts";
import { itemCountOf } from "../../values/bloom/header.ts";
import { bitBytesOf, optionBits } from "../../values/bloom/sizing.ts";
import { mapItems } from "../../values/sketches/cells.ts";
import { holds, readCollection } from "../typed-entry.ts";
import { bloomCommand, existingFilter } from "./definition.ts";
import { bloomErrors } from "./errors.ts";

const flags = ["readonly", "fast"] as const;
const perItem = "O(K) per item, with K bit positions in all sub-filters";
const perSubFilter = "O(N) with N sub-filters";
const stepsPerSummedSubFilter = 5;
const stepsPerDescribedSubFilter = 1000;

/** BF.INFO counts the sizes of RedisBloom's structures, so that it answers as RedisBloom does. */
const chainBytes = 32;
const linkBytes = 64;

const infoFields: readonly (readonly [
  word: string,
  name: string,
  of: (filter: BloomFilter) => number | null,
])[] = [
  [
    "CAPACITY",
    "Capacity",
    ({ subFilters }) => subFilters.reduce((sum, { shape }) => sum + shape.capacity, 0),
  ],
  ["SIZE", "Size", (filter) => chainBytes + filter.subFilters.length * linkBytes + bitBytesOf(filter)],
  ["FILTERS", "Number of filters", ({ subFilters }) => subFilters.length],
  ["ITEMS", "Number of items inserted", itemCountOf],
  ["EXPANSION", "Expansion rate", ({ expansion, isScaling }) => (isScaling ? expansion : null)],
];

const exists = bloomCommand({
  name: "bf.exists",
  summary: "Returns whether an item may have been added to a Bloom filter.",
  complexity: perItem,
  flags,
  syntax: "key item",
  run: (context, args) => context.reply.boolean(lookUp(context, args)[0]!),
});

const existMany = bloomCommand({
  name: "bf.mexists",
  summary: "Returns for each item whether it may have been added to a Bloom filter.",
  complexity: perItem,
  flags,
  syntax: "key item...",
  run(context, args) {
    const found = lookUp(context, args);
    context.reply.array(found.length);
    for (const isFound of found) context.reply.boolean(isFound);
  },
});

const card = bloomCommand({
  name: "bf.card",
  summary: "Returns how many items a Bloom filter has taken as new.",
  since: "2.4.4",
  complexity: perSubFilter,
  flags,
  syntax: "key",
  run(context, args) {
    const entry = readCollection(context, args[1]!, BloomFilter);
    if (entry === null) return;
    context.budget.spend((entry?.value.subFilters.length ?? 0) * stepsPerSummedSubFilter);
    context.reply.integer(entry === undefined ? 0 : itemCountOf(entry.value));
  },
});

const info = bloomCommand({
  name: "bf.info",
  summary: "Returns the capacity, size and other figures of a Bloom filter.",
  complexity: perSubFilter,
  flags,
  syntax: "key single_value=[CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]",
  run(context, args) {
    const { budget, reply } = context;
    if (args.length > 3) return reply.error(errorFor.wrongArity("bf.info"));
    const filter = existingFilter(context, args[1]!);
    if (filter === null) return;
    const wanted = args[2]?.toLowerCase();
    const fields = infoFields.filter(([word]) => wanted === undefined || word.toLowerCase() === wanted);
    if (fields.length === 0) return reply.error(bloomErrors.infoField);
    budget.spend(filter.subFilters.length * stepsPerSummedSubFilter);
    const hasNames = wanted === undefined || reply.protocol === 3;
    if (hasNames) reply.map(fields.length);
    else reply.array(1);
    for (const [, name, of] of fields) {
      const figure = of(filter);
      if (hasNames) reply.simple(name);
      if (figure === null) reply.nil();
      else reply.integer(figure);
    }
  },
});

const debug = bloomCommand({
  name: "bf.debug",
  summary: "Describes each sub-filter of a Bloom filter.",
  complexity: perSubFilter,
  flags,
  syntax: "key",
  run(context, args) {
    const { budget, reply } = context;
    const filter = existingFilter(context, args[1]!);
    if (filter === null) return;
    budget.spend(filter.subFilters.length * stepsPerDescribedSubFilter);
    const width = (filter.options & optionBits.wideHash) === 0 ? 32 : 64;
    reply.array(1 + filter.subFilters.length);
    reply.bulk(`size:${itemCountOf(filter)}`);
    for (const { count, shape } of filter.subFilters) {
      const { bytes, capacity, errorRate, hashes } = shape;
      const fill = `capacity:${capacity} size:${count} ratio:${formatLongDigits(errorRate, 6)}`;
      reply.bulk(`bytes:${bytes} bits:${8 * bytes} hashes:${hashes} hashwidth:${width} ${fill}`);
    }
  },
});

export const bloomReadingCommands: readonly DataCommand[] = [exists, existMany, card, info, debug];

/** As in RedisBloom, a key of another type has no items. */
function lookUp({ budget, db }: DataContext, args: readonly string[]): readonly boolean[] {
  const entry = db.read(args[1]!);
  const filter = entry !== undefined && holds(entry, BloomFilter) ? entry.value : undefined;
  const items = args.slice(2);
  return filter === undefined
    ? items.map(() => false)
    : mapItems(filter, items, (item) => filter.has(item, budget));
}
