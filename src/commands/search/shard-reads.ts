// How the commands that read an index are divided among shards: what a shard sends for some slots, and how the parts become one reply.

import { type Sliced, unsliced } from "../../base/slices.ts";
import type { DataContext } from "../../engine/context.ts";
import type { QueryDefaults } from "../../engine/query-defaults.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { type Failures, noFailures } from "../../search/index-contents.ts";
import type { SlotFlags } from "../../search/index-view.ts";
import { limitQueryTime } from "../../search/limits.ts";
import { schemaOf } from "../../search/schema.ts";
import { findIndex } from "./access.ts";
import { type IndexFigures, writeIndexInfo } from "./index-info.ts";
import { figuresOf, indexNamesFor } from "./inspection.ts";
import { queryParsers, type Records, type ReplyContext, runQuery } from "./queries.ts";
import { writeUnion } from "./tag-values.ts";
import { dictionaryRecords } from "./word-lists.ts";
import { givenName } from "../../search/index-names.ts";

export interface MergeContext extends ReplyContext {
  readonly defaults: QueryDefaults;
  readonly monotonicMs: () => number;
}

export interface PartCall {
  readonly args: readonly string[];
  readonly defaults: QueryDefaults;
  readonly slots: SlotFlags;
}

/** Writes the reply of one shard. */
export type PartWriter = (records: Records, context: Pick<ReplyContext, "budget" | "reply">) => Sliced;

/** `args` are the client's. Both methods throw as those of `IndexQuery`. */
export interface ShardRead {
  /** Returns the records, or null if they go to `write` now or later. */
  part(context: DataContext, call: PartCall, write: PartWriter): Records | null;
  /** There is at least one part. */
  merge(context: MergeContext, args: readonly string[], parts: readonly Records[]): Sliced;
}

const query: ShardRead = {
  part(context, { args, defaults, slots }, write) {
    const parsed = queryParsers.get(args[0]!.toLowerCase())!(args, defaults);
    runQuery(context, { args, slots, timeoutMs: parsed.timeoutMs }, function* (view, to) {
      yield* write(yield* parsed.part(view, to), to);
    });
    return null;
  },
  *merge(context, args, parts) {
    const parsed = queryParsers.get(args[0]!.toLowerCase())!(args, context.defaults);
    limitQueryTime(context.budget, context.monotonicMs, parsed.timeoutMs);
    yield* parsed.merge(parts, context);
  },
};

/** The name, the definition, the last failure, and the failures of fields. */
type InfoHead = readonly [
  string,
  string,
  (string | undefined)?,
  (string | undefined)?,
  (readonly [string, number, string, string])[]?,
];

const info: ShardRead = {
  part(context, { args, slots }) {
    const index = findIndex(context, args, searchErrors.unknownIndex(args[1]!));
    const figures = figuresOf(context, index, slots);
    const { failures, fieldFailures } = index.contents;
    const last = failures.count === 0 ? undefined : failures;
    const ofFields = Array.from(
      fieldFailures,
      ([name, each]) => [name, each.count, each.key, each.message] as const,
    );
    const head: InfoHead = [givenName(index.name), index.definition, last?.key, last?.message, ofFields];
    return [head, ...Object.entries<number>({ ...figures })];
  },
  merge({ defaults, reply }, _args, parts) {
    const heads = parts.map(([head]) => head as InfoHead);
    const [name, definition, key = noFailures.key, message = noFailures.message] =
      heads.find((head) => head[2] !== undefined) ?? heads[0]!;
    // A shard of an older version sends no size of shapes.
    const sums: Partial<IndexFigures> = { shapeBytes: 0 };
    for (const [figure, value] of parts.flatMap((records) => records.slice(1)) as [
      keyof IndexFigures,
      number,
    ][])
      sums[figure] = (sums[figure] ?? 0) + value;
    const fieldFailures = new Map<string, Failures>();
    for (const [field, count, lastKey, lastMessage] of heads.flatMap((head) => head[4] ?? []))
      fieldFailures.set(field, {
        count: count + (fieldFailures.get(field)?.count ?? 0),
        key: lastKey,
        message: lastMessage,
      });
    const failures = { count: sums.failures!, key, message };
    writeIndexInfo(
      reply,
      { isStrict: defaults.isStrict, name, schema: schemaOf(definition)! },
      { failures, fieldFailures },
      sums as IndexFigures,
    );
    return unsliced(undefined);
  },
};

const others = new Map<string, ShardRead>([
  ["ft.info", info],
  [
    "ft.dictdump",
    {
      part: (context, { args }) => dictionaryRecords(context, args),
      merge: (context, _, parts) => writeUnion(parts.slice(0, 1), context),
    },
  ],
  [
    "ft._list",
    { part: (context) => [indexNamesFor(context)], merge: (context, _, parts) => writeUnion(parts, context) },
  ],
]);

/** By the command's name in lower case; undefined for a command that reads no index. */
export function shardReadOf(name: string): ShardRead | undefined {
  return queryParsers.has(name) ? query : others.get(name);
}
