// FT.PROFILE: the reply of another query, and for each shard its time and its plan. The reply has Redis' outline, with what vlot measures.

import type { Sliced } from "../../base/slices.ts";
import { guaranteesLevel } from "../../base/version.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { Reply } from "../../resp/reply.ts";
import { Arguments } from "../../search/arguments.ts";
import type { IndexView } from "../../search/index-view.ts";
import { SearchError } from "../../search/limits.ts";
import type { Scored } from "../../search/scoring/scored.ts";
import { type Nested, writeNested } from "./nested-reply.ts";
import { type IndexQuery, queryCommand, queryParsers, type ReplyContext } from "./queries.ts";

/** The type of a clause, its term or null, the most documents that it can match, and its children. */
type Plan = readonly [type: string, term: string | null, estimate: number, children: readonly Plan[]];
type ShardProfile = readonly [durationMs: number, plans: readonly Plan[]];
type Beginning = (kind: "array" | "map", length: number) => void;

const typeNames = {
  term: "TERM",
  pattern: "PATTERN",
  and: "INTERSECT",
  or: "UNION",
  optional: "OPTIONAL",
  all: "WILDCARD",
} as const;

export const ftProfileCommand: DataCommand = queryCommand({
  name: "ft.profile",
  summary: "Runs a query, and also returns its time and its plan.",
  since: "2.2.0",
  level: guaranteesLevel,
  complexity: "As the query.",
  flags: ["readonly", "noscript"],
  syntax: "index type [LIMITED] QUERY query [option...]",
  parse(list, defaults) {
    const args = new Arguments(list, 2);
    const name = `ft.${["SEARCH", "AGGREGATE", "HYBRID"].find((each) => args.take(each))?.toLowerCase()}`;
    const parse = queryParsers.get(name);
    if (parse === undefined) throw new SearchError("No `SEARCH`, `AGGREGATE`, or `HYBRID` provided");
    // The terms of a pattern are never listed, as LIMITED asks.
    args.take("LIMITED");
    if (!args.take("QUERY") || args.isAtEnd) throw new SearchError("The QUERY keyword is expected");
    const query = parse([name, list[1]!, ...list.slice(-args.remainingCount)], defaults);
    if (query.nestedError !== undefined)
      throw new SearchError("SEARCH_PARSE_ARGS FT.PROFILE does not support cursor");
    return profiled(query, name === "ft.hybrid");
  },
});

/** With `isAppended` the profile is one more item of the query's map, as in Redis for FT.HYBRID. */
function profiled(query: IndexQuery, isAppended: boolean): IndexQuery {
  return {
    timeoutMs: query.timeoutMs,
    answer: (view, context) =>
      writeProfiled(
        context,
        isAppended,
        (inner) => query.answer(view, inner),
        () => [profileOf(view)],
      ),
    *part(view, context) {
      const records = yield* query.part(view, context);
      return [...records, profileOf(view)];
    },
    merge: (parts, context) =>
      writeProfiled(
        context,
        isAppended,
        (inner) =>
          query.merge(
            parts.map((records) => records.slice(0, -1)),
            inner,
          ),
        () => parts.map((records) => records.at(-1) as ShardProfile),
      ),
  };
}

function* writeProfiled(
  context: ReplyContext,
  isAppended: boolean,
  write: (inner: ReplyContext) => Sliced,
  profiles: () => readonly ShardProfile[],
): Sliced {
  const { reply } = context;
  const isMap = reply.protocol === 3;
  const begin: Beginning = (kind, length) => {
    if (isAppended) return isMap ? reply.map(length + 1) : reply.array(2 * length + 1);
    if (isMap) {
      reply.map(2);
      reply.simple("Results");
    } else reply.array(2);
    reply[kind](length);
  };
  yield* write({ ...context, reply: beginningWith(begin, reply) });
  if (isMap) reply.simple("Profile");
  const shards = profiles().map(([durationMs, plans]) => ({
    "Total profile time": durationMs,
    "Iterators profile": plans.length === 1 ? planInfo(plans[0]!) : plans.map(planInfo),
  }));
  writeNested(reply, { Shards: shards, Coordinator: {} });
}

/** Calls `begin` in place of the first array or map, since the query may fail until then. */
function beginningWith(begin: Beginning, reply: Reply): Reply {
  let hasBegun = false;
  return new Proxy(reply, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== "function") return member;
      if (hasBegun || (name !== "array" && name !== "map")) return member.bind(target);
      hasBegun = true;
      return (length: number) => begin(name, length);
    },
  });
}

function profileOf({ budget, plans }: IndexView): ShardProfile {
  return [budget.timedMs, plans.map(planOf)];
}

function planOf(part: Scored): Plan {
  const children = "children" in part ? part.children : part.kind === "optional" ? [part.child] : [];
  const term = part.kind === "term" ? part.term.text : part.kind === "pattern" ? part.all.text : null;
  return [
    part.kind === "condition" ? part.type : typeNames[part.kind],
    term,
    part.matcher.estimate,
    children.map(planOf),
  ];
}

function planInfo([type, term, estimate, children]: Plan): Nested {
  return {
    Type: type,
    ...(term !== null && { Term: term }),
    "Estimated number of matches": BigInt(estimate),
    ...(children.length > 0 && { "Child iterators": children.map(planInfo) }),
  };
}
