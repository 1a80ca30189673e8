// The rows of an aggregation as a reply. Numbers are strings in both protocols, as in Redis.

import { forEachInSlices, type Sliced } from "../../base/slices.ts";
import type { Reply } from "../../resp/reply.ts";
import type { AggregateResult } from "../../search/aggregation/steps.ts";
import { bytesOf, isList, toText, type Value } from "../../search/aggregation/values.ts";
import type { ReplyContext } from "./queries.ts";

export function* writeAggregateReply(
  { total, rows }: AggregateResult,
  { budget, reply }: Pick<ReplyContext, "budget" | "reply">,
): Sliced {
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
  reply.simple("STRING");
  reply.simple("results");
  reply.array(rows.length);
  yield* writeRows((row) => {
    reply.map(2);
    reply.simple("extra_attributes");
    writeProperties(reply, row);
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
