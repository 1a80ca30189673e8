// FT.EXPLAIN and FT.EXPLAINCLI: how the index understands the query of an FT.SEARCH.

import { guaranteesLevel } from "../../base/version.ts";
import type { DataCommand } from "../../engine/command.ts";
import { clauseFor } from "../../search/query/executor.ts";
import { explainQuery } from "../../search/query/explanation.ts";
import { queryCommand, sharedQuery, writeTexts } from "./queries.ts";
import { parseSearch } from "./search-request.ts";

export const explainCommands: readonly DataCommand[] = [
  explainCommand("ft.explain", "Returns the clauses of a query as a text.", false),
  explainCommand("ft.explaincli", "Returns the clauses of a query as lines.", true),
];

function explainCommand(name: string, summary: string, hasLines: boolean): DataCommand {
  return queryCommand({
    name,
    summary,
    since: "1.0.0",
    level: guaranteesLevel,
    complexity: "O(N) with N clauses and expansions in the query",
    flags: ["readonly", "noscript"],
    syntax: "index query [option...]",
    parse(args, defaults) {
      const request = parseSearch(args, defaults);
      return sharedQuery(request.timeoutMs, {
        *part(view) {
          const clause = yield* clauseFor(view, request.query, request);
          return [[...explainQuery(clause, request.query.knn, view.budget), ""]];
        },
        *merge([records], context) {
          const lines = records![0] as readonly string[];
          if (hasLines) yield* writeTexts(lines, context);
          else context.reply.bulk(lines.join("\n"));
        },
      });
    },
  });
}
