// CF.EXISTS, CF.MEXISTS, CF.COUNT, CF.INFO and CF.DEBUG: what a filter holds.

import type { ByteString } from "../../base/byte-range.ts";
import { type DataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { CuckooFilter } from "../../values/cuckoo/cuckoo-filter.ts";
import { mapItems } from "../../values/sketches/cells.ts";
import { existing, writeFigures } from "../sketches/definition.ts";
import { holds, readCollection } from "../typed-entry.ts";
import { cuckooCommand, cuckooErrors, perItem } from "./definition.ts";

const flags = ["readonly", "fast"] as const;

/** CF.INFO counts the sizes of RedisBloom's structures, so that it answers as RedisBloom does. */
const chainBytes = 40;
const linkBytes = 16;

const exists = cuckooCommand({
  name: "cf.exists",
  summary: "Returns whether a cuckoo filter may hold an item.",
  complexity: perItem,
  flags,
  syntax: "key item",
  ...onBytes((context, args) =>
    context.reply.boolean(filterIn(context, args[1]!)?.has(args[2]!, context.budget) === true),
  ),
});

const existMany = cuckooCommand({
  name: "cf.mexists",
  summary: "Returns for each item whether a cuckoo filter may hold it.",
  complexity: perItem,
  flags,
  syntax: "key item...",
  ...onBytes((context, args) => {
    const filter = filterIn(context, args[1]!);
    const items = args.slice(2);
    const found =
      filter === undefined
        ? items.map(() => false)
        : mapItems(filter, items, (item) => filter.has(item, context.budget));
    context.reply.array(found.length);
    for (const isFound of found) context.reply.boolean(isFound);
  }),
});

const count = cuckooCommand({
  name: "cf.count",
  summary: "Returns an upper bound for the copies of an item in a cuckoo filter.",
  complexity: perItem,
  flags,
  syntax: "key item",
  ...onBytes((context, args) =>
    context.reply.integer(filterIn(context, args[1]!)?.count(args[2]!, context.budget) ?? 0),
  ),
});

const info = cuckooCommand({
  name: "cf.info",
  summary: "Returns the size, the counts and the parameters of a cuckoo filter.",
  flags,
  syntax: "key",
  run(context, args) {
    const filter = existingFilter(context, args[1]!);
    if (filter === undefined) return;
    const { settings, subFilterCount } = filter;
    writeFigures(context.reply, {
      Size: chainBytes + subFilterCount * linkBytes + filter.pagedBytes,
      "Number of buckets": settings.bucketCount,
      "Number of filters": subFilterCount,
      "Number of items inserted": filter.itemCount,
      "Number of items deleted": filter.deletionCount,
      "Bucket size": settings.bucketSize,
      "Expansion rate": settings.expansion,
      "Max iterations": settings.kickLimit,
    });
  },
});

const debug = cuckooCommand({
  name: "cf.debug",
  summary: "Describes a cuckoo filter in one line.",
  flags,
  syntax: "key",
  run(context, args) {
    const filter = existingFilter(context, args[1]!);
    if (filter === undefined) return;
    const { bucketCount, bucketSize, expansion, kickLimit } = filter.settings;
    const counts = `items:${filter.itemCount} deletes:${filter.deletionCount} filters:${filter.subFilterCount}`;
    context.reply.bulk(
      `bktsize:${bucketSize} buckets:${bucketCount} ${counts} max_iterations:${kickLimit} expansion:${expansion}`,
    );
  },
});

export const cuckooReadingCommands: readonly DataCommand[] = [exists, existMany, count, info, debug];

/** The filter, for a read. Replies with an error and returns undefined if the key is missing or has another type. */
export function existingFilter(context: DataContext, key: string): CuckooFilter | undefined {
  return existing(context.reply, readCollection(context, key, CuckooFilter), cuckooErrors.notFound)?.value;
}

/** As in RedisBloom, a key of another type has no items. */
function filterIn({ db }: DataContext, key: ByteString): CuckooFilter | undefined {
  const entry = db.read(key);
  return entry !== undefined && holds(entry, CuckooFilter) ? entry.value : undefined;
}
