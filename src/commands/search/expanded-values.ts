// FORMAT EXPAND: the reply has the values of JSON documents as nested replies. Until it is written they are JSON texts, as in dialect 3.

import type { Budget } from "../../base/budget.ts";
import type { Reply } from "../../resp/reply.ts";
import type { IndexView } from "../../search/index-view.ts";
import { SearchError } from "../../search/limits.ts";
import type { QueryOptions } from "../../search/query/executor.ts";
import type { Json } from "../../values/json/json.ts";
import { parseWithin } from "../../values/json/parse.ts";
import type { IndexQuery } from "./queries.ts";

/** The first dialect in which a JSONPath gives an array of all that it selects. */
export const arraysDialect = 3;

/** The dialect in which a request's values are read. */
export function valueDialectOf({ dialect, isExpanded }: QueryOptions): number {
  return isExpanded === true ? Math.max(dialect, arraysDialect) : dialect;
}

/** The query, which with FORMAT EXPAND first refuses RESP2 and an index on hashes. */
export function withFormatChecks(query: IndexQuery, { isExpanded }: QueryOptions): IndexQuery {
  if (isExpanded !== true) return query;
  return {
    ...query,
    answer: (view, context) => (check(context.reply, view), query.answer(view, context)),
    part: (view, context) => (check(null, view), query.part(view, context)),
    merge: (parts, context) => (check(context.reply, null), query.merge(parts, context)),
  };
}

/** Throws JsonError or BudgetError, so it must be called before the reply is begun. */
export function expandedValueOf(text: string, budget: Budget): Json {
  return parseWithin(budget, text).value;
}

function check(reply: Reply | null, view: IndexView | null): void {
  const lacking = reply?.protocol === 2 ? "RESP3" : view?.contents.schema.keyType === "HASH" ? "JSON" : null;
  if (lacking !== null)
    throw new SearchError(`SEARCH_VALUE_BAD EXPAND format is only supported with ${lacking}`);
}
