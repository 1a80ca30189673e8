// FT.HYBRID, and its reply.

import { forEachInSlices, mapInSlices, type Sliced } from "../../base/slices.ts";
import { guaranteesLevel } from "../../base/version.ts";
import type { DataCommand } from "../../engine/command.ts";
import { DocumentSource } from "../../search/aggregation/documents.ts";
import { fuse, type RankedRows } from "../../search/aggregation/hybrid.ts";
import { computePart } from "../../search/aggregation/pipeline.ts";
import { Resources } from "../../search/aggregation/resources.ts";
import { completeRows } from "../../search/aggregation/steps.ts";
import { bytesOf, type Row } from "../../search/aggregation/values.ts";
import { shown } from "../../search/arguments.ts";
import type { IndexView } from "../../search/index-view.ts";
import { SearchError } from "../../search/limits.ts";
import { findMatches } from "../../search/query/executor.ts";
import type { Metric } from "../../search/vectors/exact-form.ts";
import { writeProperties } from "./aggregate-reply.ts";
import { type HybridRequest, parseHybrid } from "./hybrid-request.ts";
import { type IndexQuery, queryCommand, type Records, type ReplyContext } from "./queries.ts";

export const ftHybridCommand: DataCommand = queryCommand({
  name: "ft.hybrid",
  summary: "Ranks the documents of an index by a text query and a vector query together.",
  since: "8.4.0",
  level: guaranteesLevel,
  complexity: "As the two queries.",
  flags: ["readonly"],
  syntax: "index SEARCH query VSIM field vector [option...]",
  parse: (args, defaults) => hybridQueryOf(parseHybrid(args, defaults)),
});

/** A part has the metric, and then each row after the name of its ranking and its key. */
function hybridQueryOf(request: HybridRequest): IndexQuery {
  return {
    timeoutMs: request.timeoutMs,
    *answer(view, context) {
      const resources = new Resources(view.budget, context.random);
      yield* writeFused(request, yield* rankedRowsOf(view, request, resources), resources, context);
    },
    *part(view, { random }) {
      const { budget } = view;
      const ranked = yield* rankedRowsOf(view, request, new Resources(budget, random));
      let records: Records = [[ranked.metric]];
      for (const kind of ["text", "vector"] as const)
        records = records.concat(
          yield* mapInSlices(ranked[kind], budget, ({ order, cells }) => {
            budget.spend(20);
            return cells.toSpliced(0, 0, kind, order);
          }),
        );
      return records;
    },
    *merge(parts, context) {
      const ranked = { text: [] as Row[], vector: [] as Row[], metric: parts[0]![0]![0] as Metric };
      for (const records of parts)
        yield* forEachInSlices(records.slice(1), context.budget, (record) => {
          context.budget.spend(20);
          ranked[record[0] as "text" | "vector"].push({ order: record[1] as string, cells: record.slice(2) });
        });
      yield* writeFused(request, ranked, new Resources(context.budget, context.random), context);
    },
  };
}

function* rankedRowsOf(view: IndexView, request: HybridRequest, resources: Resources): Sliced<RankedRows> {
  const { plan, queries, vectorField } = request;
  const field = view.contents.schema.fields.get(vectorField);
  if (field?.type !== "VECTOR") {
    const problem = field === undefined ? "Unknown field" : "Expected a VECTOR field";
    throw new SearchError(`SEARCH_SYNTAX ${problem} \`${shown(vectorField)}\``);
  }
  function* rowsOf(kind: "text" | "vector"): Sliced<readonly Row[]> {
    const matches = yield* findMatches(
      view,
      queries[kind],
      kind === "text" ? request : { dialect: request.dialect },
    );
    return (yield* computePart(plan[kind], new DocumentSource(view, matches, request), resources)).rows;
  }
  return { text: yield* rowsOf("text"), vector: yield* rowsOf("vector"), metric: field.metric };
}

function* writeFused(
  { plan }: HybridRequest,
  ranked: RankedRows,
  resources: Resources,
  { budget, reply }: ReplyContext,
): Sliced {
  const { rows, total } = yield* completeRows(yield* fuse(plan, ranked, resources), resources);
  budget.endTimeLimit();
  reply.map(4);
  reply.simple("total_results");
  reply.integer(total);
  reply.simple("results");
  reply.array(rows.length);
  yield* forEachInSlices(rows, budget, (row) => {
    budget.spend(bytesOf(row) >>> 1);
    writeProperties(reply, row);
  });
  reply.simple("warnings");
  reply.array(0);
  reply.simple("execution_time");
  reply.double(budget.timedMs);
}
