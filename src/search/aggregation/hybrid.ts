// FT.HYBRID as an aggregation whose rows come from two rankings. Ranks are counted over all shards.
//
//   on each shard                                 on the node that merges
//   the best matches of the text query  ─┐
//   the nearest of the vector query     ─┴─►  the first of each ranking ─► one row and one score a key ─► the steps ─► outputs

import { unreachable } from "../../base/assert.ts";
import { LargeMap, quickPartSize } from "../../base/large-map.ts";
import { forEachInSlices, type Sliced } from "../../base/slices.ts";
import { shown } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import type { Metric } from "../vectors/exact-form.ts";
import type { Clause, Input, Plan, SortStep } from "./plan.ts";
import { defaultSortedCount, Planner, type Properties } from "./planner.ts";
import type { Resources } from "./resources.ts";
import { firstRows, type PendingResult, runRest, sorted } from "./steps.ts";
import type { Row } from "./values.ts";

/** RRF adds the inverses of `constant` plus each rank; LINEAR adds the scores with weights. */
export type Fusion =
  | { readonly kind: "RRF"; readonly constant: number }
  | { readonly kind: "LINEAR"; readonly alpha: number; readonly beta: number };

export interface Hybrid extends Properties {
  readonly fusion: Fusion;
  /** How many documents of each ranking count. */
  readonly textCount: number;
  readonly vectorCount: number;
  /** Under which the vector query gives its distances. */
  readonly distanceName: string;
  /** Each is null without YIELD_SCORE_AS. */
  readonly scoreNames: Readonly<Record<"text" | "vector" | "combined", string | null>>;
  /** Without NOSORT. */
  readonly isSorted: boolean;
  readonly clauses: readonly Clause[];
}

/** Its first step sorts by the column that has its score or distance. */
type Ranking = Plan & { readonly first: SortStep };

export interface HybridPlan {
  readonly text: Ranking;
  readonly vector: Ranking;
  readonly fusion: Fusion;
  /** Its first step sorts by the combined score. */
  readonly combined: Ranking;
}

const implicitlyLoaded = ["__key", "__score"];

/** Throws SearchError. */
export function planHybrid(hybrid: Hybrid): HybridPlan {
  const { clauses, fusion, scoreNames } = hybrid;
  const implicit = implicitlyLoaded.slice(0, scoreNames.combined === null ? 2 : 1);
  const isImplicit = hybrid.loaded.length === 0 && !hybrid.loadsAll;
  const planner = new Planner(
    isImplicit ? { ...hybrid, loaded: implicit.map((name) => ({ source: name, name })) } : hybrid,
  );
  const columns = { text: planner.newColumn(), vector: planner.newColumn(), combined: planner.newColumn() };
  const names = Object.values(scoreNames).filter((name) => name !== null);
  const repeated = names.find((name, at) => names.indexOf(name) < at);
  if (repeated !== undefined)
    throw new SearchError(
      `SEARCH_FIELD_DUP Could not create score alias, name already exists in query, score alias: ${shown(repeated)}`,
    );
  planner.define("__score", columns.combined, false);
  for (const kind of ["text", "vector", "combined"] as const)
    if (scoreNames[kind] !== null) planner.define(scoreNames[kind], columns[kind], kind === "text");
  planner.load();
  for (const name of names) planner.columnOf(name);
  const all = { kind: "sort", keys: [], offset: 0, count: null, isLimited: false } as const;
  const isCut =
    !hybrid.isSorted || clauses.findLast(({ kind }) => kind === "sort" || kind === "group")?.kind === "sort";
  // The first clause keeps the others from running on the shards.
  planner.addAll([all, ...clauses, ...(isCut ? [] : [{ ...all, count: defaultSortedCount }])]);
  const plan = { ...planner.finish(), isNearest: false };
  const rankingOf = (
    column: number,
    count: number,
    input: Pick<Input, "kind" | "source"> | null,
  ): Ranking => ({
    ...plan,
    inputs: input === null ? [] : [...plan.inputs, { ...input, column, unknownError: null, use: "shard" }],
    first: { kind: "sort", keys: [{ column, isDescending: column !== columns.vector }], offset: 0, count },
  });
  return {
    text: rankingOf(columns.text, hybrid.textCount, { kind: "score", source: "" }),
    vector: rankingOf(columns.vector, hybrid.vectorCount, { kind: "loaded", source: hybrid.distanceName }),
    combined: rankingOf(columns.combined, Infinity, null),
    fusion,
  };
}

export interface RankedRows {
  /** What `computePart` gives for the two rankings, on all shards. */
  readonly text: readonly Row[];
  readonly vector: readonly Row[];
  readonly metric: Metric;
}

/** Changes the rows. Throws SearchError. */
export function* fuse(plan: HybridPlan, ranked: RankedRows, resources: Resources): Sliced<PendingResult> {
  const { combined, fusion } = plan;
  const byKey = new LargeMap<Row["order"], Row>(quickPartSize);
  const all: Row[] = [];
  for (const kind of ["text", "vector"] as const) {
    const column = scoreColumnOf(plan[kind]);
    let rank = 0;
    resources.releaseAll();
    yield* forEachInSlices(
      yield* firstRows(plan[kind].first, ranked[kind], resources),
      resources.budget,
      (row) => {
        const given = row.cells[column] as number;
        const score = kind === "text" ? given : similarityOf(given, ranked.metric);
        const known = byKey.get(row.order);
        const { cells } = known ?? row;
        if (known === undefined) {
          byKey.set(row.order, row);
          all.push(row);
        }
        const share =
          fusion.kind === "RRF"
            ? 1 / (fusion.constant + ++rank)
            : score * (kind === "text" ? fusion.alpha : fusion.beta);
        cells[column] = score;
        cells[scoreColumnOf(combined)] =
          ((cells[scoreColumnOf(combined)] as number | undefined) ?? 0) + share;
        resources.budget.spend(50);
      },
    );
  }
  resources.releaseAll();
  const rows = yield* sorted(combined.first, all, resources);
  return yield* runRest(combined, { rows, total: rows.length }, resources);
}

function scoreColumnOf({ first }: Ranking): number {
  return first.keys[0]!.column;
}

/** Redis' formulas. That for IP grows with the distance. */
function similarityOf(distance: number, metric: Metric): number {
  if (metric === "L2") return 1 / (1 + distance);
  if (metric === "IP") return (1 + distance) / 2;
  return metric === "COSINE" ? (2 - distance) / 2 : unreachable(metric);
}
