// The rows of an aggregation as a reply. As in Redis, numbers are strings in both protocols, except with FORMAT EXPAND.

import type { Budget } from "../../base/budget.ts";
import { forEachInSlices, mapInSlices, type Sliced } from "../../base/slices.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Plan } from "../../search/aggregation/plan.ts";
import type { AggregateResult } from "../../search/aggregation/steps.ts";
import { bytesOf, isList, toText, type Value } from "../../search/aggregation/values.ts";
import type { Json } from "../../values/json/json.ts";
import { answerExpanded } from "../json/reply-formats.ts";
import { expandedValueOf } from "./expanded-values.ts";
import type { ReplyContext } from "./queries.ts";

/** `expanded` is the plan of a request with FORMAT EXPAND. */
export function* writeAggregateReply(
  { total, rows }: AggregateResult,
  { budget, reply }: Pick<ReplyContext, "budget" | "reply">,
  expanded: Plan | null = null,
): Sliced {
  const values =
    expanded && (yield* mapInSlices(rows, budget, (row) => expandedRowOf(row, expanded, budget)));
  let at = 0;
  const writeRows = (write: (row: readonly Value[]) => void): Sliced =>
    forEachInSlices(rows, budget, (row) => {
      budget.spend(bytesOf(row) >>> 1);
      write(row);
    });
  budget.endTimeLimit();
  if (reply.protocol === 2) {
    reply.array(1 + rows.length);
    reply.integer(total);
    return yield* writeRows((row) => writeProperties(reply, row));
  }
  reply.map(5);
  reply.simple("attributes");
  reply.array(0);
  reply.simple("format");
  reply.simple(values === null ? "STRING" : "EXPAND");
  reply.simple("results");
  reply.array(rows.length);
  yield* writeRows((row) => {
    reply.map(2);
    reply.simple("extra_attributes");
    if (values === null) writeProperties(reply, row);
    else {
      reply.map(row.length / 2);
      for (const value of values[at++]!) answerExpanded(reply, value);
    }
    reply.simple("values");
    reply.array(0);
  });
  reply.simple("total_results");
  reply.integer(total);
  reply.simple("warning");
  reply.array(0);
}

/** `row` has names and values in turn. */
export function writeProperties(reply: Reply, row: readonly Value[]): void {
  reply.map(row.length / 2);
  for (const value of row) writeValue(reply, value);
}

function writeValue(reply: Reply, value: Value): void {
  if (value === null) return reply.nil();
  if (!isList(value)) return reply.bulk(toText(value));
  reply.array(value.length);
  for (const element of value) writeValue(reply, element);
}

/** What comes from the document itself is JSON text. */
function expandedRowOf(row: readonly Value[], { outputs, shownColumns }: Plan, budget: Budget): Json[] {
  return row.map((value, at) => {
    if (at % 2 === 0 || typeof value !== "string") return value as Json;
    const column = outputs.get(row[at - 1] as string);
    return column === undefined || shownColumns.has(column) ? expandedValueOf(value, budget) : value;
  });
}
