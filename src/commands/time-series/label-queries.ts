// TS.QUERYINDEX, TS.MGET, TS.MRANGE and TS.MREVRANGE. Each has two halves: a shard finds its series and their rows, and the client's node
// groups them and writes the reply. One server does both in one call. Outside scripts and transactions, both run in slices.

import type { Budget } from "../../base/budget.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { type Sliced, unsliced } from "../../base/slices.ts";
import { scannedByte } from "../../base/step-costs.ts";
import type { DataCommand, Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { hasOtherShards } from "../../engine/slots/ownership.ts";
import type { Reply } from "../../resp/reply.ts";
import { isPinned, pinnedSlot } from "../../shard-state/pins.ts";
import { WorkingMemory } from "../../values/working-memory.ts";
import { answerInSlices, slicedRead } from "../sliced-read.ts";
import { mayUseKeys, seriesCommand } from "./definition.ts";
import { refuse, refuseAtLimit, seriesErrors, seriesLimitErrors } from "./errors.ts";
import { decodeFound, encodeFound, type FoundSeries } from "./found-series.ts";
import { type Grouping, groupsOf, readGrouping } from "./grouping.ts";
import { type Condition, matchingKeys, readConditions } from "./label-filter.ts";
import {
  drawForLabels,
  type LabelSelection,
  labelSyntax,
  readLabelSelection,
  selectedLabels,
  type ShownLabels,
  writeLabels,
} from "./label-replies.ts";
import { visitSeries } from "./queried-series.ts";
import { type RangeQuery, rangeSyntax, readRangeQuery } from "./range-options.ts";
import { latestRow, type ReadSeries, rowsInRange } from "./range-query.ts";
import { emptyRows, type Rows, writeOnlyRow, writeRows } from "./rows.ts";
import { Words } from "./words.ts";

interface LabelQuery {
  readonly conditions: readonly Condition[];
  readonly needsLabels: boolean;
  readonly includesOpenBucket: boolean;
  /** Null if only the keys are wanted. As for KEYS, those need no permission. */
  readonly rowsOf: ((read: ReadSeries, budget: Budget) => Sliced<Rows>) | null;
  /** Throws BudgetError before the reply begins. */
  answer(reply: Reply, found: readonly FoundSeries[], budget: Budget): Sliced;
}

/** One series or group in a reply. */
interface Shown {
  readonly name: string;
  readonly labels: ShownLabels;
  /** What RESP3 has between the labels and the rows. */
  readonly facts: readonly (readonly [name: string, texts: readonly string[]])[];
  readonly rows: Rows;
}

const stepsPerSeries = 200;
const bytesPerSeries = 400;
/** For the arrays of its rows, its place in the reply's order or in a group, and the gaps that its garbage leaves between them. */
const shownBytesPerSeries = 750;
const garbageBytesPerSeries = 3000;
/** A series may have come from the tier. */
const stepsPerLoad = 2000;

const queryIndex = labelCommand(readKeysQuery, {
  name: "ts.queryindex",
  summary: "Returns the keys of the series whose labels meet all conditions.",
  syntax: "condition...",
});

const getMany = labelCommand(readLatestQuery, {
  name: "ts.mget",
  summary: "Returns the latest sample of each series whose labels meet all conditions.",
  syntax: `[LATEST] ${labelSyntax} FILTER condition...`,
});

const ranges = [false, true].map((isReversed) =>
  labelCommand((words) => readRangesQuery(words, isReversed), {
    name: isReversed ? "ts.mrevrange" : "ts.mrange",
    summary: `As ${isReversed ? "TS.REVRANGE" : "TS.RANGE"}, for each series whose labels meet all conditions, or for each group of them.`,
    since: isReversed ? "1.4.0" : "1.0.0",
    complexity: "O(S + N) with S series that meet the most selective condition, and N samples that are read",
    syntax: `${rangeSyntax(labelSyntax)} FILTER condition... grouping=[GROUPBY label REDUCE reducer]`,
    arity: -4,
  }),
);

export const seriesLabelCommands: readonly DataCommand[] = [queryIndex, getMany, ...ranges];

function labelCommand(
  read: (words: Words) => LabelQuery,
  facts: Pick<Declaration<DataCommand>, "name" | "summary"> & Partial<Declaration<DataCommand>>,
): DataCommand {
  return seriesCommand({
    flags: ["readonly"],
    complexity: "O(S) with S series that meet the most selective condition",
    keys: [],
    usesAllKeys: "database",
    readsEachSlot: "merge",
    *textsInSlots(context, args, coversSlot, budget) {
      const found = yield* find(context, args, read(new Words(args)), { budget, coversSlot });
      return yield* encodeFound(found, budget);
    },
    *mergeSlots(reply, args, texts, budget) {
      yield* read(new Words(args)).answer(reply, yield* decodeFound(texts, budget), budget);
    },
    ...slicedRead,
    run: (context, args) =>
      answerInSlices(context, function* (reply, budget) {
        const query = read(new Words(args));
        const found = yield* find(context, args, query, { budget, coversSlot: ownSlotsOf(context) });
        yield* query.answer(reply, found, budget);
      }),
    ...facts,
  });
}

/** The slots whose keys count; null for all. Throws the error reply if other shards may have series of the database. */
function ownSlotsOf({ dbIndex, keyspace }: DataContext): ((slot: number) => boolean) | null {
  const { pins, shard } = keyspace;
  if (shard === null) return null;
  const hasAll = isPinned(pins, dbIndex)
    ? shard.standingOf(pinnedSlot(dbIndex)) === "served"
    : shard.servesAllSlots;
  if (hasOtherShards(keyspace) && !hasAll) refuseAtLimit(seriesLimitErrors.otherShards);
  return (slot) => shard.table.isOwn(slot);
}

function* find(
  context: DataContext,
  args: readonly string[],
  { conditions, includesOpenBucket, needsLabels, rowsOf }: LabelQuery,
  {
    budget,
    coversSlot,
  }: { readonly budget: Budget; readonly coversSlot: ((slot: number) => boolean) | null },
): Sliced<readonly FoundSeries[]> {
  const keys = matchingKeys(context, conditions, coversSlot);
  const draw = (key: string): void => {
    budget.spend(stepsPerSeries + key.length * scannedByte);
    budget.reserve(bytesPerSeries + key.length);
  };
  if (rowsOf === null) return keys.map((key) => (draw(key), { key, labels: [], rows: emptyRows() }));
  if (!mayUseKeys(context, args, keys, { reads: true, writes: false })) refuse(seriesErrors.unreadable);
  const found: FoundSeries[] = [];
  const memory = new WorkingMemory(budget);
  yield* visitSeries(context, {
    keys,
    includesOpenBucket,
    *visit(key, read) {
      const labels = needsLabels ? read.series.labels : [];
      draw(key);
      drawForLabels(budget, labels);
      memory.add(shownBytesPerSeries);
      recordGarbage(garbageBytesPerSeries);
      found.push({ key, labels, rows: yield* rowsOf(read, budget) });
      if (budget.pace(stepsPerLoad)) yield;
    },
  });
  return found;
}

function readKeysQuery({ args }: Words): LabelQuery {
  return {
    conditions: readConditions(args.slice(1)),
    needsLabels: false,
    includesOpenBucket: false,
    rowsOf: null,
    *answer(reply, found, budget) {
      reply.set(found.length);
      for (const { key } of found) {
        reply.bulk(key);
        if (budget.pace(stepsPerSeries)) yield;
      }
    },
  };
}

function readLatestQuery(words: Words): LabelQuery {
  if (!words.has("filter")) words.refuseArity();
  const selection = readLabelSelection(words);
  return {
    conditions: readConditions(words.args.slice(words.find("filter") + 1)),
    needsLabels: selection.length > 0,
    includesOpenBucket: words.has("latest"),
    rowsOf: (read) => unsliced(latestRow(read)),
    *answer(reply, found, budget) {
      const shown = yield* shownSeries(found, selection, [], budget);
      yield* writeShown(reply, shown, budget, (rows) => unsliced(writeOnlyRow(reply, rows)));
    },
  };
}

function readRangesQuery(words: Words, isReversed: boolean): LabelQuery {
  const range = readRangeQuery(words, 1, isReversed);
  const filterAt = words.has("filter") ? words.find("filter") : refuse(seriesErrors.noFilter);
  const selection = readLabelSelection(words);
  const groupAt = words.find("groupby");
  if (groupAt > 0 && groupAt < filterAt) refuse(seriesErrors.groupPlace);
  const texts = words.args.slice(filterAt + 1, groupAt < 0 ? undefined : groupAt);
  const conditions = texts.length > 0 ? readConditions(texts) : refuse(seriesErrors.emptyFilter);
  const grouping = groupAt < 0 ? null : readGrouping(words, groupAt, range);
  const ofSeries = grouping === null ? range : { ...range, isReversed: false, countMax: Infinity };
  const facts = [["aggregators", range.bucketing?.aggregations.map(({ name }) => name) ?? []]] as const;
  return {
    conditions,
    needsLabels: selection.length > 0 || grouping !== null,
    includesOpenBucket: range.includesOpenBucket,
    rowsOf: (read, budget) => rowsInRange(read, ofSeries, budget),
    *answer(reply, found, budget) {
      const shown =
        grouping === null
          ? yield* shownSeries(found, selection, facts, budget)
          : yield* shownGroups(found, { grouping, range, selection, protocol: reply.protocol }, budget);
      yield* writeShown(reply, shown, budget, (rows) =>
        writeRows(reply, rows, range.bucketing?.offsetMs ?? 0, budget),
      );
    },
  };
}

function* shownSeries(
  found: readonly FoundSeries[],
  selection: LabelSelection,
  facts: Shown["facts"],
  budget: Budget,
): Sliced<readonly Shown[]> {
  const shown: Shown[] = [];
  for (const { key, labels, rows } of found) {
    shown.push({ name: key, labels: selectedLabels(labels, selection, budget), facts, rows });
    if (budget.isSliceOver) yield;
  }
  return shown;
}

interface GroupOptions {
  readonly grouping: Grouping;
  readonly range: RangeQuery;
  readonly selection: LabelSelection;
  readonly protocol: 2 | 3;
}

/** RESP2 shows the reducer and the sources of a group as labels. */
function* shownGroups(
  found: readonly FoundSeries[],
  { grouping, protocol, range, selection }: GroupOptions,
  budget: Budget,
): Sliced<readonly Shown[]> {
  const { label, reducer } = grouping;
  return (yield* groupsOf(found, grouping, range, budget)).map(({ keys, rows, value }) => {
    const all = [
      [label, value],
      ["__reducer__", reducer.name],
      ["__source__", keys.join(",")],
    ] as const;
    const labels = selectedLabels(all, selection, budget);
    return {
      name: `${label}=${value}`,
      labels: protocol === 3 && selection === "all" ? labels.slice(0, 1) : labels,
      facts: [
        ["reducers", [reducer.name]],
        ["sources", keys],
      ],
      rows,
    };
  });
}

function* writeShown(
  reply: Reply,
  all: readonly Shown[],
  budget: Budget,
  write: (rows: Rows) => Sliced,
): Sliced {
  const isMap = reply.protocol === 3;
  if (isMap) reply.map(all.length);
  else reply.array(all.length);
  for (const { facts, labels, name, rows } of all) {
    if (!isMap) reply.array(3);
    reply.bulk(name);
    if (isMap) reply.array(2 + facts.length);
    writeLabels(reply, labels);
    for (const [fact, texts] of isMap ? facts : []) {
      reply.map(1);
      reply.bulk(fact);
      reply.array(texts.length);
      for (const text of texts) reply.bulk(text);
    }
    yield* write(rows);
    if (budget.pace(stepsPerSeries)) yield;
  }
}
