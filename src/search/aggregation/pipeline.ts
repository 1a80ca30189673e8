// Runs a plan (plan.ts). The result does not depend on how the documents are divided among shards.

import type { Budget } from "../../base/budget.ts";
import { forEachInSlices, type Sliced } from "../../base/slices.ts";
import type { Document } from "../document.ts";
import type { StoredDocuments } from "../stored-documents.ts";
import { Groups } from "./groups.ts";
import type { Input, Plan, RowStep, SortStep } from "./plan.ts";
import type { Resources } from "./resources.ts";
import {
  bestOf,
  completerOf,
  type LateLoader,
  passes,
  type PendingResult,
  runRest,
  sorted,
} from "./steps.ts";
import { bytesOf, type Cell, type Row } from "./values.ts";

/** Gives the cell of one input for each document. It has at least one of the two functions. */
export interface Reader {
  /** `unindexed` for a document that must be loaded. */
  readonly fromIndex: ((document: number) => Cell | typeof unindexed) | null;
  readonly fromDocument: ((document: Document, budget: Budget) => Cell) | null;
}

export const unindexed = false;

/** The documents that match on one shard. */
export interface Source {
  readonly stored: StoredDocuments;
  forEach(visit: (document: number) => void): Sliced;
  keyOf(document: number): string;
  /** Throws SearchError for a property that documents do not have. */
  readerOf(input: Input): Reader;
}

/** What one shard contributes. */
export interface Part {
  /** The rows that have passed the leading filters. */
  readonly total: number;
  /** The first rows in the order of the plan's first step, or the states of its groups. */
  readonly rows: readonly Row[];
}

interface DocumentRow extends Row {
  readonly document: number;
}

/** A cursor keeps it, so it has nothing of the index. */
interface LateReader {
  readonly column: number;
  readonly fromDocument: NonNullable<Reader["fromDocument"]>;
}

type Collected = { readonly total: number } & (
  { readonly groups: Groups } | { readonly rows: Row[]; readonly loadLate: LateLoader }
);

/** On the only shard. Throws SearchError. */
export function* computeResult(plan: Plan, source: Source, resources: Resources): Sliced<PendingResult> {
  const collected = yield* collect(plan, source, resources);
  if ("groups" in collected) {
    const rows = yield* collected.groups.results();
    return yield* runRest(plan, { total: rows.length, rows }, resources);
  }
  const total = plan.isNearest ? collected.rows.length : collected.total;
  const rows = collected.rows.slice((plan.first as SortStep).offset);
  const { loadLate } = collected;
  if (plan.rest.every(({ kind }) => kind === "apply"))
    return { total, rows, complete: completerOf(plan, loadLate, plan.rest as readonly RowStep[]) };
  let position = 0;
  yield* forEachInSlices(rows, resources.budget, (row) => {
    loadLate(row, resources);
    row.order = position++;
  });
  return yield* runRest(plan, { total, rows }, resources);
}

/** On one of several shards. Throws SearchError. */
export function* computePart(plan: Plan, source: Source, resources: Resources): Sliced<Part> {
  const collected = yield* collect(plan, source, resources);
  if ("groups" in collected) return { total: collected.total, rows: yield* collected.groups.states() };
  yield* forEachInSlices(collected.rows, resources.budget, (row) => collected.loadLate(row, resources));
  return collected;
}

/** Changes the rows of `parts`. Throws SearchError. */
export function* mergeParts(plan: Plan, parts: readonly Part[], resources: Resources): Sliced<PendingResult> {
  const { first, isNearest } = plan;
  let rows = ([] as Row[]).concat(...parts.map((part) => part.rows));
  if (first.kind === "sort") rows = yield* sorted(first, rows, resources);
  else {
    const groups = new Groups(first, resources);
    for (const row of rows) yield* groups.merge(row);
    rows = yield* groups.results();
  }
  const total =
    first.kind === "group" || isNearest ? rows.length : parts.reduce((sum, part) => sum + part.total, 0);
  return yield* runRest(plan, { total, rows }, resources);
}

function* collect({ first, inputs, leading }: Plan, source: Source, resources: Resources): Sliced<Collected> {
  const { budget } = resources;
  const readers = inputs.map((input) => {
    const { fromDocument, fromIndex } = source.readerOf(input);
    return { use: input.use, column: input.column, fromDocument, fromIndex };
  });
  const early = readers.filter(({ use }) => use === "shard");
  const collector =
    first.kind === "group" ? new Groups(first, resources) : bestOf<DocumentRow>(first, resources);
  const usesKeys = first.kind === "group" ? first.usesOrder : first.count > 0;
  let total = 0;
  yield* source.forEach((document) => {
    budget.spend(30 + 10 * early.length);
    const key = usesKeys ? source.keyOf(document) : "";
    const cells: Cell[] = [];
    let loaded: Document | null = null;
    for (let at = 0; at < early.length; at++) {
      const { column, fromDocument, fromIndex } = early[at]!;
      const cell = fromIndex === null ? unindexed : fromIndex(document);
      if (cell === unindexed) loaded ??= source.stored.load(usesKeys ? key : source.keyOf(document), budget);
      cells[column] = cell === unindexed ? fromDocument!(loaded!, budget) : cell;
    }
    if (leading.length > 0 && !passes(leading, cells, resources)) return;
    total++;
    collector.add({ order: key, cells, document });
  });
  if (collector instanceof Groups) return { total, groups: collector };
  const rows = yield* collector.sorted(budget);
  const late: LateReader[] = [];
  for (const { column, fromDocument, fromIndex, use } of readers) {
    if (use === "shard") continue;
    if (fromDocument !== null) late.push({ column, fromDocument });
    else
      yield* forEachInSlices(rows, budget, ({ cells, document }) => {
        resources.hold(bytesOf((cells[column] = fromIndex!(document) as Cell)));
      });
  }
  return { total, rows, loadLate: lateLoaderOf(source.stored, late) };
}

function lateLoaderOf(stored: StoredDocuments, readers: readonly LateReader[]): LateLoader {
  return ({ cells, order }, resources) => {
    if (readers.length === 0) return;
    const document = stored.load(order as string, resources.budget);
    for (const { column, fromDocument } of readers)
      resources.hold(bytesOf((cells[column] = fromDocument(document, resources.budget))));
  };
}
