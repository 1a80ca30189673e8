// FT.AGGREGATE. With WITHCURSOR the whole result goes to the client's node, which answers page by page (cursors.ts).

import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { DocumentSource } from "../../search/aggregation/documents.ts";
import {
  type AggregateResult,
  computePart,
  mergeParts,
  type Part,
} from "../../search/aggregation/pipeline.ts";
import { Resources } from "../../search/aggregation/resources.ts";
import type { SlotFlags } from "../../search/index-view.ts";
import { SearchError } from "../../search/limits.ts";
import { findMatches } from "../../search/query/executor.ts";
import type { DataCommand, Forwarded } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { indexArgument, openIndex, searchCommand } from "./access.ts";
import { writeAggregateReply } from "./aggregate-reply.ts";
import { type AggregateRequest, parseAggregate } from "./aggregate-request.ts";
import { openCursor, writeForCursor } from "./cursors.ts";

export const ftAggregateCommand: DataCommand = searchCommand({
  name: "ft.aggregate",
  summary: "Groups, transforms, filters and sorts the documents of an index that match a query.",
  since: "1.1.0",
  complexity: "O(N log M) where N is the number of documents that match and M that of the rows or groups.",
  arity: -3,
  flags: ["readonly"],
  usesAllKeys: true,
  queriedIndex: (args) => args[1]!,
  arguments: [
    indexArgument,
    { name: "query", type: "string" },
    { name: "option", type: "string", optional: true, multiple: true },
  ],
  finishedByClientNode,
  run(context, args) {
    const request = parseAggregate(args);
    if (request.cursor !== null && !context.mayWait) throw new SearchError(searchErrors.cursorInTransaction);
    const { part, resources } = findPart(context, request, null);
    resources.releaseAll();
    writeResult(context.reply, request, mergeParts(request.plan, [part], resources));
  },
});

/** What the documents in `slots`, or all on this shard, contribute. Throws SearchError or JsonError. */
export function findPart(
  context: DataContext,
  request: AggregateRequest,
  slots: SlotFlags | null,
): { readonly part: Part; readonly resources: Resources } {
  const view = openIndex(context, ["ft.aggregate", request.indexName], request.timeoutMs, slots);
  const source = new DocumentSource(view, findMatches(view, request.query, request), request);
  const resources = new Resources(view.budget, context.random);
  return { part: computePart(request.plan, source, resources), resources };
}

/** For the client, or with WITHCURSOR for the client's node. */
export function writeResult(reply: Reply, { cursor }: AggregateRequest, result: AggregateResult): void {
  if (cursor === null) writeAggregateReply(reply, result);
  else writeForCursor(reply, result);
}

function finishedByClientNode(args: readonly string[]): Forwarded | null {
  if (!args.some((arg) => /^withcursor$/i.test(arg))) return null;
  try {
    const { cursor } = parseAggregate(args);
    return cursor === null
      ? null
      : { args, answer: (context, encoded) => openCursor(context, args[1]!, cursor, encoded) };
  } catch (error) {
    // `run` answers with it.
    if (error instanceof SearchError) return null;
    throw error;
  }
}
