// FT.SEARCH on several shards: the rows that each sends, and their merge.

import type { Budget } from "../../base/budget.ts";
import { forEachInSlices, mapInSlices, type Sliced, sortInSlices } from "../../base/slices.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { bytesOf, type Cell, compareCells } from "../../search/aggregation/values.ts";
import type { IndexView, SortKey } from "../../search/index-view.ts";
import { resultBytesMax, SearchError } from "../../search/limits.ts";
import type { Records } from "./queries.ts";
import type { SearchRequest } from "./search-request.ts";
import { compareRanks, findRows, keyDirectionOf, type SearchResult, type SearchRow } from "./search-rows.ts";

/** The total, and then the rows. Throws as `findRows`. */
export function* findPart(view: IndexView, request: SearchRequest): Sliced<Records> {
  const { total, rows } = yield* findRows(view, { ...request, offset: 0, count: neededRowsOf(request) });
  const records = yield* mapInSlices(rows, view.budget, (row): readonly Cell[] => {
    view.budget.spend(10);
    return [row.key, row.score, row.sortKey, row.distance, row.fields, row.explanation, row.payload];
  });
  return records.toSpliced(0, 0, [total]);
}

/** The rows that the request's offset and count select. Throws SearchError. */
export function* mergeRows(
  request: SearchRequest,
  parts: readonly Records[],
  budget: Budget,
): Sliced<SearchResult> {
  const sortBy = (
    rows: SearchRow[],
    compare: (one: SearchRow, other: SearchRow) => number,
  ): Sliced<SearchRow[]> =>
    sortInSlices(rows, budget, (one, other) => {
      budget.spend(5);
      return compare(one, other) || compareCells(one.key, other.key);
    });
  const nearestCount = request.query.knn?.count ?? Infinity;
  let all: SearchRow[] = [];
  for (const records of parts)
    yield* forEachInSlices(records.slice(1), budget, (record) => all.push(searchRowOf(record)));
  if (all.length > nearestCount)
    all = (yield* sortBy(all, (one, other) => compareCells(one.distance, other.distance))).slice(
      0,
      nearestCount,
    );
  const { count, offset } = request;
  const direction = keyDirectionOf(request);
  const rows = (yield* sortBy(
    all,
    (one, other) => compareRanks(request, one, other) || direction * compareCells(one.key, other.key),
  )).slice(offset, offset + count);
  let bytes = 0;
  yield* forEachInSlices(rows, budget, ({ key, fields }) => {
    if ((bytes += key.length + bytesOf(fields)) > resultBytesMax)
      throw new SearchError(searchErrors.resultTooLarge(resultBytesMax));
  });
  const total = parts.reduce((sum, [head]) => sum + (head![0] as number), 0);
  return { total: Math.min(total, nearestCount), rows };
}

/** A shard's first rows. Unless a KNN query is sorted by its distance, any of a shard's nearest documents may be among the first of all. */
function neededRowsOf({ count, offset, query: { knn }, sortBy }: SearchRequest): number {
  if (count === 0) return 0;
  return knn === null || (sortBy?.name === knn.distanceName && !sortBy.isDescending)
    ? offset + count
    : knn.count;
}

function searchRowOf(record: readonly Cell[]): SearchRow {
  const [key, score, sortKey, distance, fields, explanation = null, payload = null] = record as [
    string,
    number,
    SortKey,
    number | null,
    string[],
    SearchRow["explanation"]?,
    SearchRow["payload"]?,
  ];
  return { key, score, sortKey, distance, fields, explanation, payload };
}
