// How each command that reads an index is divided among shards: what a shard sends for some slots, and how the parts become one reply.

import type { Budget } from "../../base/budget.ts";
import type { Random } from "../../base/random.ts";
import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { mergeParts, type Part } from "../../search/aggregation/pipeline.ts";
import { Resources } from "../../search/aggregation/resources.ts";
import { bytesOf, type Cell, compareCells, type Row } from "../../search/aggregation/values.ts";
import type { SlotFlags, SortKey } from "../../search/index-view.ts";
import { limitQueryTime, resultBytesMax, resultCountMax, SearchError } from "../../search/limits.ts";
import { schemaOf } from "../../search/schema.ts";
import type { DataContext } from "../../engine/context.ts";
import { findIndex } from "./access.ts";
import { findPart, writeResult } from "./aggregate.ts";
import { parseAggregate } from "./aggregate-request.ts";
import {
  figuresOf,
  type IndexFigures,
  indexNamesFor,
  tagValuesOf,
  writeIndexInfo,
  writeSet,
} from "./inspection.ts";
import { writeSearchReply } from "./search.ts";
import { parseSearch, type SearchRequest } from "./search-request.ts";
import { compareRanks, findRows, type SearchRow } from "./search-rows.ts";

/** One shard's answer. Where the command has a head, such as a total, that is the first record. */
export type Records = readonly (readonly Cell[])[];

export interface MergeContext {
  readonly reply: Reply;
  readonly random: Random;
  readonly budget: Budget;
  readonly monotonicMs: () => number;
}

/** `args` are the client's. Both methods throw SearchError, JsonError or BudgetError, and `merge` only before it writes. */
export interface ShardRead {
  part(context: DataContext, args: readonly string[], slots: SlotFlags): Records;
  /** There is at least one part. */
  merge(context: MergeContext, args: readonly string[], parts: readonly Records[]): void;
}

const search: ShardRead = {
  part(context, args, slots) {
    const request = parseSearch(args);
    const { total, rows } = findRows(context, { ...request, offset: 0, count: neededRowsOf(request) }, slots);
    return [[total], ...rows.map((row) => [row.key, row.score, row.sortKey, row.distance, row.fields])];
  },
  merge({ budget, monotonicMs, reply }, args, parts) {
    const request = parseSearch(args);
    limitQueryTime(budget, monotonicMs, request.timeoutMs);
    const sortBy = (rows: SearchRow[], compare: (one: SearchRow, other: SearchRow) => number): SearchRow[] =>
      rows.sort((one, other) => {
        budget.spend(5);
        return compare(one, other) || compareCells(one.key, other.key);
      });
    const nearestCount = request.query.knn?.count ?? Infinity;
    const all = parts.flatMap((records) => records.slice(1).map(searchRowOf));
    if (all.length > nearestCount)
      sortBy(all, (one, other) => compareCells(one.distance, other.distance)).splice(nearestCount);
    const { count, offset } = request;
    const rows = sortBy(all, (one, other) => compareRanks(request, one, other)).slice(offset, offset + count);
    if (rows.reduce((bytes, { key, fields }) => bytes + key.length + bytesOf(fields), 0) > resultBytesMax)
      throw new SearchError(searchErrors.resultTooLarge(resultBytesMax));
    const total = parts.reduce((sum, [head]) => sum + (head![0] as number), 0);
    writeSearchReply(reply, request, { total: Math.min(total, nearestCount), rows });
  },
};

const aggregate: ShardRead = {
  part(context, args, slots) {
    const { total, rows } = findPart(context, parseAggregate(args), slots).part;
    return [[total], ...rows.map(({ order, cells }) => cells.toSpliced(0, 0, order))];
  },
  merge({ budget, monotonicMs, random, reply }, args, parts) {
    const request = parseAggregate(args);
    const resources = new Resources(limitQueryTime(budget, monotonicMs, request.timeoutMs), random);
    writeResult(reply, request, mergeParts(request.plan, parts.map(aggregatePartOf), resources));
  },
};

const info: ShardRead = {
  part(context, args, slots) {
    const index = findIndex(context, args, searchErrors.unknownIndex);
    const figures = figuresOf(context, index, slots);
    const { key, message } = index.contents.lastFailure ?? {};
    return [[index.name, index.definition, key, message], ...Object.entries<number>({ ...figures })];
  },
  merge({ reply }, _args, parts) {
    const heads = parts.map(([head]) => head as readonly [string, string, string?, string?]);
    const [name, definition, key, message = ""] = heads.find((head) => head[2] !== undefined) ?? heads[0]!;
    const sums: Partial<IndexFigures> = {};
    for (const [figure, value] of parts.flatMap((records) => records.slice(1)) as [
      keyof IndexFigures,
      number,
    ][])
      sums[figure] = (sums[figure] ?? 0) + value;
    const contents = { lastFailure: key === undefined ? null : { key, message } };
    writeIndexInfo(reply, { name, schema: schemaOf(definition)!, contents }, sums as IndexFigures);
  },
};

/** By the command's name. */
export const shardReads: ReadonlyMap<string, ShardRead> = new Map([
  ["ft.search", search],
  ["ft.aggregate", aggregate],
  ["ft.info", info],
  ["ft._list", { part: (context) => [indexNamesFor(context)], merge: writeUnion }],
  ["ft.tagvals", { part: (context, args, slots) => [tagValuesOf(context, args, slots)], merge: writeUnion }],
]);

/** A shard's first rows. Unless a KNN query is sorted by its distance, any of a shard's nearest documents may be among the first of all. */
function neededRowsOf({ count, offset, query: { knn }, sortBy }: SearchRequest): number {
  if (count === 0) return 0;
  return knn === null || (sortBy?.name === knn.distanceName && !sortBy.isDescending)
    ? offset + count
    : knn.count;
}

function searchRowOf(record: readonly Cell[]): SearchRow {
  const [key, score, sortKey, distance, fields] = record as [
    string,
    number,
    SortKey,
    number | null,
    string[],
  ];
  return { key, score, sortKey, distance, fields };
}

function aggregatePartOf(records: Records): Part {
  const rows = records
    .slice(1)
    .map((record) => ({ order: record[0] as Row["order"], cells: record.slice(1) }));
  return { total: records[0]![0] as number, rows };
}

function writeUnion({ reply }: MergeContext, _args: readonly string[], parts: readonly Records[]): void {
  const texts = new Set(parts.flatMap(([record]) => record as string[]));
  if (texts.size > resultCountMax)
    throw new SearchError(`ERR the reply is limited to ${resultCountMax} values`);
  writeSet(reply, [...texts].sort());
}
