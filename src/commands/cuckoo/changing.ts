// CF.RESERVE, CF.ADD, CF.ADDNX, CF.INSERT, CF.INSERTNX, CF.DEL and CF.COMPACT: creating a filter, and adding and removing items.

import type { Arguments } from "../../base/argument-views.ts";
import { type DataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Growth } from "../../engine/shard-facts.ts";
import { CuckooFilter, type Outcome } from "../../values/cuckoo/cuckoo-filter.ts";
import { dataBytesFor, type Header } from "../../values/cuckoo/header.ts";
import { bytesUnlessRefused, checkSketchSize, rewritesSketch } from "../sketches/definition.ts";
import { findCollection, holds, keepCollection } from "../typed-entry.ts";
import { defaultHeader, type Insertion, readInsertion, readReservation } from "./creation-options.ts";
import { cuckooCommand, cuckooErrors, newFilter, perItem } from "./definition.ts";

/** The default of RedisBloom's option cf-max-expansions. A filter with so many sub-filters refuses commands that add items. */
const subFiltersForAddingMax = 32;
const flags = ["write", "denyoom"] as const;
const integerOfOutcome = { added: 1, present: 0, full: -1 } as const;

const reserve = cuckooCommand({
  name: "cf.reserve",
  summary: "Creates an empty cuckoo filter.",
  flags,
  categories: ["fast"],
  syntax: `key capacity:int [BUCKETSIZE bucketsize:int] [MAXITERATIONS maxiterations:int]
    [EXPANSION expansion:int]`,
  addedBytes(args) {
    const header = readReservation(args);
    return typeof header === "string" ? 0 : bytesUnlessRefused(dataBytesFor(header.settings, 1));
  },
  run(context, args) {
    const { db, reply } = context;
    const header = readReservation(args);
    if (typeof header === "string") return reply.error(header);
    const entry = findCollection(context, args[1]!, CuckooFilter);
    if (entry === null) return;
    if (entry !== undefined) return reply.error(cuckooErrors.exists);
    db.set(args[1]!, newFilter(context, header));
    reply.ok();
  },
});

const adding = [
  {
    name: "cf.add",
    summary: "Puts one more copy of an item into a cuckoo filter; creates the key if need be.",
    isUnique: false,
  },
  {
    name: "cf.addnx",
    summary: "Puts an item into a cuckoo filter unless it may be there already; creates the key if need be.",
    isUnique: true,
  },
].map(({ isUnique, ...facts }) =>
  cuckooCommand({
    ...facts,
    complexity: perItem,
    flags,
    syntax: "key item",
    addedBytes: (_args, _argumentBytes, growth) => bytesAddedTo(growth, defaultHeader),
    ...onBytes((context, args) => addOne(context, args, isUnique)),
  }),
);

const inserting = [
  {
    name: "cf.insert",
    summary: "Puts items into a cuckoo filter; creates the key with the given capacity if need be.",
    isUnique: false,
  },
  {
    name: "cf.insertnx",
    summary: "As CF.INSERT, but leaves out the items that may be there already.",
    isUnique: true,
  },
].map(({ isUnique, ...facts }) =>
  cuckooCommand({
    ...facts,
    complexity: perItem,
    flags,
    syntax: "key [CAPACITY capacity:int] [NOCREATE] items=ITEMS item...",
    addedBytes(args, _argumentBytes, growth) {
      const insertion = readInsertion(args);
      return typeof insertion === "string" ? 0 : bytesAddedTo(growth, insertion.creation);
    },
    run(context, args) {
      const { reply } = context;
      const insertion = readInsertion(args);
      if (typeof insertion === "string") return reply.error(insertion);
      const outcomes = addItems(context, args, insertion, isUnique);
      if (outcomes === null) return;
      reply.array(outcomes.length);
      for (const outcome of outcomes) {
        if (isUnique || reply.protocol === 2) reply.integer(integerOfOutcome[outcome]);
        else reply.boolean(outcome === "added");
      }
    },
  }),
);

const remove = cuckooCommand({
  name: "cf.del",
  summary: "Removes one copy of an item from a cuckoo filter.",
  complexity: "O(S) with S sub-filters, and now and then a compaction",
  flags: ["write", "fast"],
  keys: ["RW delete"],
  syntax: "key item",
  ...onBytes(({ budget, db, reply }, args) => {
    const entry = db.find(args[1]!);
    if (entry === undefined || !holds(entry, CuckooFilter)) return reply.error(cuckooErrors.notFoundToDelete);
    if (entry.value.mayCompactSoon) db.willChange(entry, Infinity);
    const isDeleted = entry.value.delete(args[2]!, budget);
    if (isDeleted) db.changed(entry);
    reply.boolean(isDeleted);
  }),
});

const compact = cuckooCommand({
  name: "cf.compact",
  work: rewritesSketch,
  summary: "Moves the items of a cuckoo filter to its older sub-filters, and drops the emptied ones.",
  complexity: "O(N*S) with N slots and S sub-filters",
  // RedisBloom declares it as a read.
  flags: ["write"],
  keys: ["RW update"],
  syntax: "key",
  run({ budget, db, reply }, args) {
    const entry = db.find(args[1]!);
    if (entry === undefined || !holds(entry, CuckooFilter))
      return reply.error(cuckooErrors.notFoundToCompact);
    entry.value.compact(true, budget);
    db.changed(entry);
    reply.ok();
  },
});

export const cuckooChangingCommands: readonly DataCommand[] = [
  reserve,
  ...adding,
  ...inserting,
  remove,
  compact,
];

function addOne(context: DataContext, args: Arguments, isUnique: boolean): void {
  const { budget, db, reply } = context;
  const item = args[2]!;
  const entry = findCollection(context, args[1]!, CuckooFilter);
  if (entry === null) return;
  if (entry !== undefined && entry.value.subFilterCount < subFiltersForAddingMax) {
    if (isUnique && entry.value.has(item, budget)) return reply.boolean(false);
    if (entry.value.addToEmptySlot(item, budget)) {
      db.changed(entry);
      return reply.boolean(true);
    }
  }
  const outcome = addItems(context, args, { creation: defaultHeader, items: [item] }, false)?.[0];
  if (outcome === "full") reply.error(cuckooErrors.full);
  else if (outcome !== undefined) reply.boolean(true);
}

/** Null after an error reply. */
function addItems(
  context: DataContext,
  args: Arguments,
  { creation, items }: Insertion,
  isUnique: boolean,
): readonly Outcome[] | null {
  const { budget, reply } = context;
  const entry = findCollection(context, args[1]!, CuckooFilter);
  if (entry === null) return null;
  const filter = entry?.value ?? (creation === null ? null : newFilter(context, creation));
  if (filter === null || filter.subFilterCount >= subFiltersForAddingMax) {
    reply.error(filter === null ? cuckooErrors.notFound : cuckooErrors.tooManySubFilters);
    return null;
  }
  const storedBytes = entry === undefined ? 0 : filter.dataBytes;
  const checkGrowth = (dataBytes: number): void =>
    checkSketchSize(context, cuckooErrors.tooLarge, dataBytes, dataBytes - storedBytes);
  const outcomes = filter.addAll(items, { isUnique, budget, checkGrowth });
  if (outcomes.includes("added")) keepCollection(context, args[1]!, entry, filter);
  return outcomes;
}

/** The bytes of a new filter, or of the next sub-filter: any item may need that. */
function bytesAddedTo(growth: Growth, creation: Header | null): number {
  const value = growth.value();
  if (!(value instanceof CuckooFilter))
    return creation === null ? 0 : bytesUnlessRefused(dataBytesFor(creation.settings, 1));
  return bytesUnlessRefused(dataBytesFor(value.settings, value.subFilterCount + 1) - value.dataBytes);
}
