// How a command that queries an index is declared and run. Its request is parsed without an index, so that the node which merges the parts
// of several shards can do it too. It then works in slices (base/slices.ts) on a view that later writes do not change.

import { Budget, BudgetError } from "../../base/budget.ts";
import { type Random, SeededRandom } from "../../base/random.ts";
import { completed, forEachInSlices, type Sliced } from "../../base/slices.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Continuation, ReadObstacle } from "../../engine/ports/continuation.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { leaveBytes } from "../../keyspace/left-behind.ts";
import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import type { Cell } from "../../search/aggregation/values.ts";
import { hasFencedSlots, IndexView, type SlotFlags } from "../../search/index-view.ts";
import { indexesOf } from "../../search/indexes.ts";
import { limitQueryTime, SearchError, unslicedTimeoutMs } from "../../search/limits.ts";
import { JsonError } from "../../values/json/json.ts";
import { catchUp, findIndex, type SearchCommand, searchCommand } from "./access.ts";
import type { QueryDefaults } from "../../engine/query-defaults.ts";
import { givenName } from "../../search/index-names.ts";
import { CorruptValueError, corruptValueText } from "../../base/corrupt-value.ts";

/** One shard's answer. Where the command has a head, such as a total, that is the first record. */
export type Records = readonly (readonly Cell[])[];

export interface ReplyContext {
  readonly reply: Reply;
  readonly budget: Budget;
  readonly random: Random;
  readonly leave: Continuation["leave"];
}

/** A parsed request. Its methods throw SearchError, JsonError or BudgetError, but not after they have begun to write the reply. */
export interface IndexQuery {
  readonly timeoutMs: number;
  /** It cannot run in a transaction or a script, and is refused there with this. */
  readonly nestedError?: string | undefined;
  /** On the only shard. */
  answer(view: IndexView, context: ReplyContext): Sliced;
  /** On one of several shards. */
  part(view: IndexView, context: Pick<ReplyContext, "random">): Sliced<Records>;
  /** On the client's node. There is at least one part. */
  merge(parts: readonly Records[], context: ReplyContext): Sliced;
}

/** `args` are the client's: the command's name, the index, and more. Throws SearchError. */
export type QueryParser = (args: readonly string[], defaults: QueryDefaults) => IndexQuery;

type QueryCommand = Pick<SearchCommand, Exclude<keyof SearchCommand, "run">> & {
  readonly parse: QueryParser;
};

/** With more left to index, a query is postponed. */
const catchUpMs = 3;

/** By the command's name. */
export const queryParsers = new Map<string, QueryParser>();

/** Declares a command whose first argument is the index. */
export function queryCommand({ parse, ...facts }: QueryCommand): DataCommand {
  queryParsers.set(facts.name, parse);
  return searchCommand({
    ...facts,
    usesAllKeys: "shard",
    queriedIndex: (args) => args[1]!,
    run(context, args) {
      const query = parse(args, defaultsFor(context));
      if (query.nestedError !== undefined && !context.mayWait) throw new SearchError(query.nestedError);
      runQuery(context, { args, timeoutMs: query.timeoutMs, slots: null }, (view, to) =>
        query.answer(view, to),
      );
    },
  });
}

/** A query whose answer on the only shard is the merge of its one part. */
export function sharedQuery(
  timeoutMs: number,
  { merge, part }: Pick<IndexQuery, "merge" | "part">,
): IndexQuery {
  return {
    timeoutMs,
    part,
    merge,
    *answer(view, context) {
      yield* merge([yield* part(view, context)], context);
    },
  };
}

/** A query that cannot run in slices stops all other work, so it gets less time unless it asks for more. */
function defaultsFor({ continuation, queryDefaults }: DataContext): QueryDefaults {
  if (continuation !== null) return queryDefaults;
  return { ...queryDefaults, timeoutMs: Math.min(queryDefaults.timeoutMs, unslicedTimeoutMs) };
}

export interface QueryCall {
  readonly args: readonly string[];
  readonly timeoutMs: number;
  /** Null for all documents of this shard. */
  readonly slots: SlotFlags | null;
}

/** Runs `work` on the index with all changes up to now, or postpones the command. Throws as `IndexQuery`. */
export function runQuery(
  context: DataContext,
  { args, slots, timeoutMs }: QueryCall,
  work: (view: IndexView, context: ReplyContext) => Sliced,
): void {
  const { continuation, keyspace } = context;
  const name = args[1]!;
  const index = findIndex(context, args, searchErrors.noSuchIndex(name));
  catchUp(context, index, continuation === null ? unslicedTimeoutMs : catchUpMs);
  if (!index.isCurrent || hasFencedSlots(keyspace)) {
    const obstacle = obstacleOf(context.dbIndex, name);
    if (continuation === null) throw new SearchError(obstacle.errorOf(keyspace));
    return continuation.postpone(obstacle);
  }
  index.useCount++;
  const monotonicMs = (): number => context.monotonicMs();
  const budget = continuation === null ? context.budget : new Budget(context.budget.limits);
  const random = new SeededRandom(context.random.below(2 ** 32));
  const open = (): IndexView =>
    new IndexView(keyspace, index, limitQueryTime(budget, monotonicMs, timeoutMs), slots);
  const onView = (reply: Reply): Sliced =>
    withView(open, (view) => work(view, { reply, budget, random, leave: continuation?.leave ?? null }));
  if (continuation === null) completed(onView(context.reply));
  else continuation.run(budget, (reply) => withErrorReply(onView(reply), budget));
}

function* withView(open: () => IndexView, work: (view: IndexView) => Sliced): Sliced {
  const view = open();
  try {
    yield* work(view);
  } finally {
    view.close();
  }
}

/** Returns the error reply by which `work` has failed, or null. */
export function* withErrorReply(work: Sliced, budget: Budget): Sliced<string | null> {
  try {
    yield* work;
    return null;
  } catch (error) {
    if (error instanceof SearchError || error instanceof JsonError || error instanceof BudgetError)
      return error.message;
    if (error instanceof CorruptValueError) return error.reply;
    throw error;
  } finally {
    leaveBytes(budget.peakBytes > 1024 * 1024 ? budget.peakBytes : 0);
  }
}

/** The whole reply. */
export function writeTexts(
  texts: readonly string[],
  { budget, reply }: Pick<ReplyContext, "budget" | "reply">,
  kind: "array" | "set" = "array",
): Sliced {
  budget.endTimeLimit();
  reply[kind](texts.length);
  return forEachInSlices(texts, budget, (text) => {
    budget.spend(10 + (text.length >>> 4));
    reply.bulk(text);
  });
}

function obstacleOf(dbIndex: number, name: string): ReadObstacle {
  return {
    waitMsOf(keyspace: Keyspace): number | null {
      const index = indexesOf(keyspace).find(dbIndex, name);
      if (hasFencedSlots(keyspace)) return Infinity;
      if (index === undefined) return 0;
      return index.suspension === null ? index.backlogMs : null;
    },
    errorOf(keyspace: Keyspace): string {
      const index = indexesOf(keyspace).find(dbIndex, name);
      if (hasFencedSlots(keyspace)) return shardErrors.slotWaits;
      if (index?.corruptKey != null) return `ERR ${corruptValueText(index.corruptKey)}`;
      if (index?.suspension != null) return searchErrors.suspended(givenName(index.name), index.suspension);
      return searchErrors.notCurrent(givenName(index?.name ?? name), index?.progress ?? 0);
    },
  };
}
