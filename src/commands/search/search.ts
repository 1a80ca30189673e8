// FT.SEARCH, and its reply.

import { formatDouble } from "../../base/numbers/format-double.ts";
import { forEachInSlices, mapInSlices, type Sliced } from "../../base/slices.ts";
import type { Reply } from "../../resp/reply.ts";
import type { SortKey } from "../../search/index-view.ts";
import type { Explanation } from "../../search/scoring/scorers.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { Json } from "../../values/json/json.ts";
import { answerExpanded } from "../json/reply-formats.ts";
import { expandedValueOf, withFormatChecks } from "./expanded-values.ts";
import { type IndexQuery, queryCommand, type ReplyContext } from "./queries.ts";
import { findPart, mergeRows } from "./search-parts.ts";
import { parseSearch, type SearchRequest } from "./search-request.ts";
import { findRows, type SearchResult, type SearchRow } from "./search-rows.ts";

/** With FORMAT EXPAND, `values` take the place of `fields`. */
type ShownRow = SearchRow & { readonly values?: readonly Json[] };

export const ftSearchCommand: DataCommand = queryCommand({
  name: "ft.search",
  summary: "Returns the documents of an index that match a query.",
  since: "1.0.0",
  complexity: "O(N) with N documents that match the most selective part of the query",
  flags: ["readonly"],
  syntax: "index query [option...]",
  parse: (args, defaults) => searchQueryOf(parseSearch(args, defaults)),
});

/** How the request is answered. */
function searchQueryOf(request: SearchRequest): IndexQuery {
  const query: IndexQuery = {
    timeoutMs: request.timeoutMs,
    answer: (view, context) => writeSearchReply(request, findRows(view, request), context),
    part: (view) => findPart(view, request),
    merge: (parts, context) => writeSearchReply(request, mergeRows(request, parts, context.budget), context),
  };
  return withFormatChecks(query, request);
}

function* writeSearchReply(
  request: SearchRequest,
  search: Sliced<SearchResult>,
  { budget, reply }: ReplyContext,
): Sliced {
  const { rows, total: matchCount } = yield* search;
  const expandedRow = (row: SearchRow): ShownRow => ({
    ...row,
    values: row.fields.map((text, at) => (at % 2 === 0 ? text : expandedValueOf(text, budget))),
  });
  const shown: readonly ShownRow[] =
    request.isExpanded === true ? yield* mapInSlices(rows, budget, expandedRow) : rows;
  const writeRows = (write: (row: ShownRow) => void): Sliced =>
    forEachInSlices(shown, budget, (row) => {
      budget.spend(row.fields.reduce((steps, { length }) => steps + 10 + (length >>> 4), 30));
      write(row);
    });
  budget.endTimeLimit();
  const total = request.hasCount === false ? rows.length : matchCount;
  const extraCount =
    Number(request.hasScores) +
    Number(request.hasPayloads) +
    Number(request.hasSortKeys) +
    Number(request.hasContent);
  if (reply.protocol === 2) {
    reply.array(1 + rows.length * (1 + extraCount));
    reply.integer(total);
    return yield* writeRows((row) => writeRow(reply, request, row, () => undefined));
  }
  reply.map(5);
  reply.simple("attributes");
  reply.array(0);
  reply.simple("format");
  reply.simple(request.isExpanded === true ? "EXPAND" : "STRING");
  reply.simple("results");
  reply.array(rows.length);
  yield* writeRows((row) => {
    reply.map(2 + extraCount);
    writeRow(reply, request, row, (name) => reply.simple(name));
    reply.simple("values");
    reply.array(0);
  });
  reply.simple("total_results");
  reply.integer(total);
  reply.simple("warning");
  reply.array(0);
}

function writeRow(reply: Reply, request: SearchRequest, row: ShownRow, label: (name: string) => void): void {
  label("id");
  reply.bulk(row.key);
  if (request.hasScores) {
    label("score");
    if (row.explanation !== null) reply.array(2);
    reply.double(row.score);
    if (row.explanation !== null) writeExplanation(reply, row.explanation);
  }
  if (request.hasPayloads) {
    label("payload");
    if (row.payload === null) reply.nil();
    else reply.bulk(row.payload);
  }
  if (request.hasSortKeys) {
    label("sortkey");
    writeSortKey(reply, row.sortKey);
  }
  if (!request.hasContent) return;
  label("extra_attributes");
  reply.map(row.fields.length / 2);
  for (const value of row.values ?? row.fields) answerExpanded(reply, value);
}

function writeExplanation(reply: Reply, explanation: Explanation): void {
  if (typeof explanation === "string") return reply.bulk(explanation);
  const [line, parts] = explanation;
  reply.array(2);
  reply.bulk(line);
  reply.array(parts.length);
  for (const part of parts) writeExplanation(reply, part);
}

function writeSortKey(reply: Reply, sortKey: SortKey): void {
  if (sortKey === null) reply.nil();
  else reply.bulk(typeof sortKey === "number" ? `#${formatDouble(sortKey)}` : `$${sortKey}`);
}
