// The rows that FT.SEARCH finds on this shard. Their order is the same on every node: by sort key or score, then by the bytes of the key.

import { mapInSlices, type Sliced } from "../../base/slices.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { bytesOf } from "../../search/aggregation/values.ts";
import { Best } from "../../search/best.ts";
import type { IndexView, SortKey } from "../../search/index-view.ts";
import { resultBytesMax, SearchError } from "../../search/limits.ts";
import { findMatches, type Matches } from "../../search/query/executor.ts";
import type { Explanation } from "../../search/scoring/scorers.ts";
import { RowContent } from "./row-content.ts";
import type { SearchRequest } from "./search-request.ts";

/** What orders rows before their keys do. */
export interface Rank {
  readonly score: number;
  /** Null without SORTBY, too. */
  readonly sortKey: SortKey;
}

export interface SearchRow extends Rank {
  readonly key: string;
  /** Null unless the query has a KNN. */
  readonly distance: number | null;
  /** Names and values in turn; empty for NOCONTENT. */
  readonly fields: readonly string[];
  /** Null unless they are requested. */
  readonly explanation: Explanation | null;
  readonly payload: string | null;
}

export interface SearchResult {
  /** Of all documents that match. */
  readonly total: number;
  readonly rows: readonly SearchRow[];
}

interface Candidate extends Rank {
  readonly document: number;
}

/** What a row or a field takes in a reply beside its texts. */
const overheadBytes = 16;

/** The rows that the request's offset and count select. Throws SearchError or JsonError. */
export function* findRows(view: IndexView, request: SearchRequest): Sliced<SearchResult> {
  const matches = yield* findMatches(view, request.query, request);
  const content = new RowContent(view, matches, request);
  const { total, best } = yield* bestMatches(view, matches, request);
  const { knn } = request.query;
  const distances = knn === null ? undefined : matches.distances.get(knn.distanceName!);
  let bytes = 0;
  const rows = yield* mapInSlices(
    best.slice(request.offset),
    view.budget,
    ({ document, score, sortKey }): SearchRow => {
      const key = view.keyOf(document);
      const fields = request.hasContent ? content.of(document) : [];
      const explanation = request.explainsScores ? matches.explainScore(document) : null;
      const payload = request.hasPayloads ? view.payloadOf(document) : null;
      const rowBytes = fields.reduce(
        (sum, text) => sum + text.length + overheadBytes,
        key.length + bytesOf(explanation) + (payload?.length ?? 0),
      );
      view.budget.spend(rowBytes >>> 2);
      bytes += rowBytes + (request.hasSortKeys ? String(sortKey).length : 0);
      if (bytes > resultBytesMax) throw new SearchError(searchErrors.resultTooLarge(resultBytesMax));
      view.budget.reserve(rowBytes);
      return {
        key,
        score,
        sortKey,
        distance: distances?.get(document) ?? null,
        fields,
        explanation,
        payload,
      };
    },
  );
  return { total, rows };
}

/** Negative if `one` comes first; 0 if their keys decide. Rows without a sort key come last in both directions. */
export function compareRanks({ sortBy }: SearchRequest, one: Rank, other: Rank): number {
  if (sortBy === null || (sortBy.isThenByScore === true && one.sortKey === other.sortKey))
    return one.score === other.score ? 0 : other.score - one.score;
  if (one.sortKey === other.sortKey) return 0;
  if (one.sortKey === null || other.sortKey === null) return one.sortKey === null ? 1 : -1;
  return one.sortKey < other.sortKey === sortBy.isDescending ? 1 : -1;
}

/** The factor for a comparison of keys. As in Redis, DESC also reverses rows of the same rank. */
export function keyDirectionOf({ sortBy }: SearchRequest): number {
  return sortBy?.isDescending === true ? -1 : 1;
}

function* bestMatches(
  view: IndexView,
  matches: Matches,
  request: SearchRequest,
): Sliced<{ readonly total: number; readonly best: readonly Candidate[] }> {
  const { budget } = view;
  const { texts } = view.contents.keys;
  const wanted = request.count === 0 ? 0 : request.offset + request.count;
  const sortKeyOf = sortKeysOf(view, matches, request);
  const needsScores = request.hasScores || request.sortBy === null || request.sortBy.isThenByScore === true;
  const direction = keyDirectionOf(request);
  const compare = (one: Candidate, other: Candidate): number => {
    budget.spend(3);
    return compareRanks(request, one, other) || direction * texts.compare(one.document, other.document);
  };
  const best = new Best({ count: wanted, compare });
  let total = 0;
  yield* matches.forEach((document) => {
    total++;
    if (wanted === 0) return;
    budget.spend(10);
    best.add({ document, score: needsScores ? matches.scoreOf(document) : 0, sortKey: sortKeyOf(document) });
  });
  return { total, best: yield* best.sorted(budget) };
}

function sortKeysOf(
  view: IndexView,
  matches: Matches,
  { sortBy }: SearchRequest,
): (document: number) => SortKey {
  if (sortBy === null) return () => null;
  const distances = matches.distances.get(sortBy.name);
  return distances === undefined
    ? view.sortKeysOf(sortBy.name)
    : (document) => distances.get(document) ?? null;
}
