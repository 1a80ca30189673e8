// FT.AGGREGATE. With WITHCURSOR the result goes to the client's node, which answers page by page (cursors.ts).

import { mapInSlices, type Sliced } from "../../base/slices.ts";
import type { DataCommand, Forwarded } from "../../engine/command.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { DocumentSource } from "../../search/aggregation/documents.ts";
import { computePart, computeResult, mergeParts, type Part } from "../../search/aggregation/pipeline.ts";
import { Resources } from "../../search/aggregation/resources.ts";
import { completeRows, type PendingResult } from "../../search/aggregation/steps.ts";
import type { Row } from "../../search/aggregation/values.ts";
import type { IndexView } from "../../search/index-view.ts";
import { SearchError } from "../../search/limits.ts";
import { findMatches } from "../../search/query/executor.ts";
import type { StoredDocuments } from "../../search/stored-documents.ts";
import { writeAggregateReply } from "./aggregate-reply.ts";
import { type AggregateRequest, cursorOptionsOf, parseAggregate } from "./aggregate-request.ts";
import { passToCursor } from "./cursor-rows.ts";
import { openCursor } from "./cursors.ts";
import { valueDialectOf, withFormatChecks } from "./expanded-values.ts";
import { type IndexQuery, queryCommand, type Records, type ReplyContext } from "./queries.ts";

export const ftAggregateCommand: DataCommand = queryCommand({
  name: "ft.aggregate",
  summary: "Groups, transforms, filters and sorts the documents of an index that match a query.",
  since: "1.1.0",
  complexity: "O(N log M) with N matching documents and M rows or groups",
  flags: ["readonly"],
  syntax: "index query [option...]",
  finishedByClientNode,
  parse: (args, defaults) => aggregateQueryOf(parseAggregate(args, defaults)),
});

/** How the request is answered. */
function aggregateQueryOf(request: AggregateRequest): IndexQuery {
  const { cursor, plan, timeoutMs } = request;
  function* write(
    result: PendingResult,
    resources: Resources,
    stored: StoredDocuments | null,
    context: ReplyContext,
  ): Sliced {
    if (cursor !== null) return yield* passToCursor({ result, resources, stored }, context);
    yield* writeAggregateReply(
      yield* completeRows(result, resources),
      context,
      request.isExpanded === true ? plan : null,
    );
  }
  const query: IndexQuery = {
    timeoutMs,
    nestedError: cursor === null ? undefined : searchErrors.cursorInTransaction,
    *answer(view, context) {
      const resources = new Resources(view.budget, context.random);
      const result = yield* computeResult(plan, yield* sourceOf(view, request), resources);
      yield* write(result, resources, view.stored, context);
    },
    *part(view, { random }) {
      const { budget } = view;
      const { total, rows } = yield* computePart(
        plan,
        yield* sourceOf(view, request),
        new Resources(budget, random),
      );
      const records = yield* mapInSlices(rows, budget, ({ order, cells }) => {
        budget.spend(20);
        return cells.toSpliced(0, 0, order);
      });
      return [[total] as Records[number]].concat(records);
    },
    *merge(records, context) {
      const resources = new Resources(context.budget, context.random);
      const parts: Part[] = [];
      for (const each of records) parts.push(yield* partOf(each, context));
      yield* write(yield* mergeParts(plan, parts, resources), resources, null, context);
    },
  };
  return withFormatChecks(query, request);
}

function* sourceOf(view: IndexView, request: AggregateRequest): Sliced<DocumentSource> {
  const matches = yield* findMatches(view, request.query, request);
  return new DocumentSource(view, matches, { ...request, dialect: valueDialectOf(request) });
}

function* partOf(records: Records, { budget }: ReplyContext): Sliced<Part> {
  const rows = yield* mapInSlices(records.slice(1), budget, (record) => {
    budget.spend(20);
    return { order: record[0] as Row["order"], cells: record.slice(1) };
  });
  return { total: records[0]![0] as number, rows };
}

function finishedByClientNode(args: readonly string[]): Forwarded | null {
  if (!args.some((arg) => /^withcursor$/i.test(arg))) return null;
  try {
    const cursor = cursorOptionsOf(args);
    if (cursor === null) return null;
    return {
      args,
      answer: (context, encoded, remainder) =>
        openCursor(
          context,
          { ...cursor, indexName: args[1]!, dbIndex: context.client.dbIndex },
          encoded,
          remainder,
        ),
    };
  } catch (error) {
    // `run` answers with it.
    if (error instanceof SearchError) return null;
    throw error;
  }
}
