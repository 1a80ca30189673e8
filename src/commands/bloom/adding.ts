// BF.RESERVE, BF.ADD, BF.MADD and BF.INSERT: creating a filter and adding items.

import type { DataCommand, Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Growth } from "../../engine/shard-facts.ts";
import { BloomFilter } from "../../values/bloom/bloom-filter.ts";
import { bitBytesOf, nextShape, optionBits, type Shape } from "../../values/bloom/sizing.ts";
import { sketchBytesMax } from "../../values/sketches/rows.ts";
import { findCollection, keepCollection } from "../typed-entry.ts";
import { defaults, headerOf, type Insertion, readInsertion, readReservation } from "./creation-options.ts";
import { bloomCommand, checkSize, newFilter } from "./definition.ts";
import { bloomErrors } from "./errors.ts";

const flags = ["write", "denyoom"] as const;
const complexity = "O(K) per item, with K bit positions in all sub-filters";

const reserve = bloomCommand({
  name: "bf.reserve",
  summary: "Creates an empty Bloom filter.",
  flags,
  categories: ["fast"],
  syntax: "key error_rate:double capacity:int [EXPANSION expansion:int] [NONSCALING]",
  addedBytes(args, _argumentBytes, growth) {
    const creation = readReservation(args);
    return typeof creation === "string" ? 0 : bytesAddedBy({ creation, items: [] }, growth);
  },
  run(context, args) {
    const { db, reply } = context;
    const creation = readReservation(args);
    if (typeof creation === "string") return reply.error(creation);
    const entry = findCollection(context, args[1]!, BloomFilter);
    if (entry === null) return;
    if (entry !== undefined) return reply.error(bloomErrors.exists);
    const header = headerOf(creation);
    if (header === null) return reply.error(bloomErrors.notCreated);
    db.set(args[1]!, newFilter(context, header));
    reply.ok();
  },
});

const add = bloomCommand({
  name: "bf.add",
  summary:
    "Records one item in a Bloom filter, and tells whether it was new. A missing key gets a filter with the default parameters.",
  syntax: "key item",
  ...adding(withDefaults, false),
});

const addMany = bloomCommand({
  name: "bf.madd",
  summary: "Adds items to a Bloom filter; creates the key if need be.",
  syntax: "key item...",
  ...adding(withDefaults, true),
});

const insert = bloomCommand({
  name: "bf.insert",
  summary: "Adds items to a Bloom filter; creates the key with the given parameters if need be.",
  syntax: `key [CAPACITY capacity:int] [ERROR error:double] [EXPANSION expansion:int] [NOCREATE]
    [NONSCALING] items=ITEMS item...`,
  ...adding(readInsertion, true),
});

export const bloomAddingCommands: readonly DataCommand[] = [reserve, add, addMany, insert];

function withDefaults(args: readonly string[]): Insertion {
  return { creation: defaults, items: args.slice(2) };
}

function adding(
  read: (args: readonly string[]) => Insertion | string,
  repliesWithArray: boolean,
): Required<Pick<Declaration<DataCommand>, "addedBytes" | "complexity" | "flags" | "run">> {
  return {
    flags,
    complexity,
    addedBytes(args, _argumentBytes, growth) {
      const insertion = read(args);
      return typeof insertion === "string" ? 0 : bytesAddedBy(insertion, growth);
    },
    run(context, args) {
      const insertion = read(args);
      if (typeof insertion === "string") context.reply.error(insertion);
      else addItems(context, args[1]!, insertion, repliesWithArray);
    },
  };
}

function addItems(
  context: DataContext,
  name: string,
  { creation, items }: Insertion,
  repliesWithArray: boolean,
): void {
  const { budget, reply } = context;
  const entry = findCollection(context, name, BloomFilter);
  if (entry === null) return;
  let filter = entry?.value;
  if (filter === undefined) {
    if (creation === null) return reply.error(bloomErrors.notFound);
    const header = headerOf(creation);
    if (header === null) return reply.error(bloomErrors.notCreated);
    filter = newFilter(context, header);
  }
  const unstoredBytes = entry === undefined ? filter.dataBytes : 0;
  const outcomes = filter.addAll(items, budget, (header, addedBytes) =>
    checkSize(context, header, unstoredBytes + addedBytes),
  );
  if (outcomes.includes("added")) keepCollection(context, name, entry, filter);
  if (repliesWithArray) reply.array(outcomes.length);
  for (const outcome of outcomes) {
    if (outcome === "added" || outcome === "present") reply.boolean(outcome === "added");
    else reply.error(bloomErrors[outcome]);
  }
}

/** The bits that are allocated if all items are new. */
function bytesAddedBy({ creation, items }: Insertion, growth: Growth): number {
  const value = growth.value();
  const header = value instanceof BloomFilter ? value : creation === null ? null : headerOf(creation);
  if (header === null) return 0;
  let bytes = value instanceof BloomFilter ? 0 : bitBytesOf(header);
  if ((header.options & optionBits.nonScaling) !== 0) return bytes;
  const last = header.subFilters.at(-1)!;
  let left = items.length - Math.max(0, last.shape.capacity - last.count);
  for (let shape: Shape | null = last.shape; left > 0 && bytes <= sketchBytesMax; left -= shape.capacity) {
    shape = nextShape(shape, header);
    if (shape === null) break;
    bytes += shape.bytes;
  }
  return bytes;
}
