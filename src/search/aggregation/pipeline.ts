// Runs a plan (plan.ts). The result does not depend on how the documents are divided among shards.

import type { Budget } from "../../base/budget.ts";
import { forEachInSlices, mapInSlices, type Sliced } from "../../base/slices.ts";
import { Best } from "../best.ts";
import type { Document } from "../document.ts";
import type { StoredDocuments } from "../stored-documents.ts";
import { Groups } from "./groups.ts";
import type { Input, Plan, RowStep, SortStep, Step } from "./plan.ts";
import { checkRowCount, type Resources } from "./resources.ts";
import {
  bytesOf,
  type Cell,
  compareCells,
  compareForSort,
  isList,
  isTrue,
  type Row,
  type Value,
} from "./values.ts";

/** Gives the cell of one input for each document. */
export type Reader =
  | { readonly fromIndex: (document: number) => Cell }
  | { readonly fromDocument: (document: Document, budget: Budget) => Cell };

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

export interface AggregateResult {
  /** Of the rows, had no LIMIT or MAX cut them since the last FILTER or GROUPBY. */
  readonly total: number;
  /** Each has names and values in turn. */
  readonly rows: readonly (readonly Value[])[];
}

/** A result whose rows are completed one by one, when they are needed. */
export interface PendingResult extends Pick<AggregateResult, "total"> {
  readonly rows: Row[];
  /** Loads and computes what the row lacks, and returns its names and values. It may use `Source.stored`. Throws SearchError. */
  readonly complete: (row: Row, resources: Resources) => Value[];
}

interface DocumentRow extends Row {
  readonly document: number;
}

/** Adds the cells that only the rows which were kept need. The row's `order` is its key. */
type LateLoader = (row: Row, resources: Resources) => void;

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

/** The rows in `[from, to)`, whose memory is accounted for anew. Throws SearchError. */
export function* completeRows(
  { complete, rows, total }: PendingResult,
  resources: Resources,
  { from, to } = { from: 0, to: rows.length },
): Sliced<AggregateResult> {
  resources.releaseAll();
  return {
    total,
    rows: yield* mapInSlices(rows.slice(from, to), resources.budget, (row) => complete(row, resources)),
  };
}

function* collect({ first, inputs, leading }: Plan, source: Source, resources: Resources): Sliced<Collected> {
  const { budget } = resources;
  const readers = inputs.map((input) => ({
    use: input.use,
    column: input.column,
    ...source.readerOf(input),
  }));
  const early = readers.filter(({ use }) => use === "shard");
  const collector =
    first.kind === "group" ? new Groups(first, resources) : bestOf<DocumentRow>(first, resources);
  const loads = early.some((reader) => "fromDocument" in reader);
  const usesKeys = loads || (first.kind === "group" ? first.usesOrder : first.count > 0);
  let total = 0;
  yield* source.forEach((document) => {
    budget.spend(30 + 10 * early.length);
    const key = usesKeys ? source.keyOf(document) : "";
    const loaded = loads ? source.stored.load(key, budget) : null;
    const cells: Cell[] = [];
    for (const reader of early)
      cells[reader.column] =
        "fromIndex" in reader ? reader.fromIndex(document) : reader.fromDocument(loaded!, budget);
    if (!passes(leading, cells, resources)) return;
    total++;
    collector.add({ order: key, cells, document });
  });
  if (collector instanceof Groups) return { total, groups: collector };
  const rows = yield* collector.sorted(budget);
  const late = readers.filter(({ use }) => use !== "shard");
  for (const reader of late)
    if ("fromIndex" in reader)
      yield* forEachInSlices(rows, budget, ({ cells, document }) => {
        resources.hold(bytesOf((cells[reader.column] = reader.fromIndex(document))));
      });
  return {
    total,
    rows,
    loadLate: lateLoaderOf(
      source.stored,
      late.filter((reader) => "fromDocument" in reader),
    ),
  };
}

function lateLoaderOf(
  stored: StoredDocuments,
  readers: readonly (Extract<Reader, { fromDocument: unknown }> & { readonly column: number })[],
): LateLoader {
  return ({ cells, order }, resources) => {
    if (readers.length === 0) return;
    const document = stored.load(order as string, resources.budget);
    for (const { column, fromDocument } of readers)
      resources.hold(bytesOf((cells[column] = fromDocument(document, resources.budget))));
  };
}

/** The result does not keep the row's cells in memory, and leaves the row as it was. */
function completerOf(
  plan: Plan,
  loadLate: LateLoader | null,
  steps: readonly RowStep[],
): PendingResult["complete"] {
  return ({ cells: known, order }, resources) => {
    const { heldBytes } = resources;
    const cells = known.slice();
    loadLate?.({ cells, order }, resources);
    passes(steps, cells, resources);
    resources.release(resources.heldBytes - heldBytes);
    return outputOf(plan, cells, resources);
  };
}

function* runRest(
  plan: Plan,
  { rows, total }: Pick<PendingResult, "rows" | "total">,
  resources: Resources,
): Sliced<PendingResult> {
  for (const step of plan.rest) {
    rows = yield* runStep(step, rows, resources);
    if (step.kind === "filter" || step.kind === "group") total = rows.length;
  }
  return { total, rows, complete: completerOf(plan, null, []) };
}

/** Runs the steps on one row; false if a filter drops it. */
function passes(steps: readonly RowStep[], cells: Cell[], resources: Resources): boolean {
  let heldBytes = 0;
  const isKept = steps.every((step) => {
    const value = step.expression(cells, resources.budget);
    if (step.kind === "filter") return isTrue(value);
    cells[step.column] = value;
    const bytes = bytesOf(value);
    resources.hold(bytes);
    heldBytes += bytes;
    return true;
  });
  resources.release(heldBytes);
  return isKept;
}

function* runStep(step: Step, rows: Row[], resources: Resources): Sliced<Row[]> {
  const { budget } = resources;
  if (step.kind === "filter" || step.kind === "apply") {
    const kept: Row[] = [];
    yield* forEachInSlices(rows, budget, (row) => {
      const value = step.expression(row.cells, budget);
      if (step.kind === "apply") resources.hold(bytesOf((row.cells[step.column] = value)));
      if (step.kind === "apply" || isTrue(value)) kept.push(row);
    });
    return kept;
  }
  // Both kinds of step account again for what they keep.
  resources.releaseAll();
  if (step.kind === "sort") return yield* sorted(step, rows, resources);
  const groups = new Groups(step, resources);
  yield* forEachInSlices(rows, budget, (row) => groups.add(row));
  return yield* groups.results();
}

function* sorted(step: SortStep, rows: readonly Row[], resources: Resources): Sliced<Row[]> {
  const best = bestOf(step, resources);
  yield* forEachInSlices(rows, resources.budget, (row) => best.add(row));
  const kept = (yield* best.sorted(resources.budget)).slice(step.offset);
  let position = 0;
  yield* forEachInSlices(kept, resources.budget, (row) => void (row.order = position++));
  return kept;
}

function bestOf<Item extends Row>({ count, keys, offset }: SortStep, resources: Resources): Best<Item> {
  const compare = (one: Item, other: Item): number => {
    for (const { column, isDescending } of keys) {
      resources.budget.spend(bytesOf(one.cells[column]) >>> 3);
      const order = compareForSort(one.cells[column], other.cells[column], isDescending);
      if (order !== 0) return order;
    }
    resources.budget.spend(bytesOf(one.order) >>> 3);
    return compareCells(one.order, other.order);
  };
  const rowBytes = ({ cells, order }: Item): number => bytesOf(cells) + bytesOf(order);
  return new Best<Item>({
    count: count === 0 ? 0 : offset + count,
    compare,
    kept(row, keptCount) {
      checkRowCount(keptCount);
      resources.hold(rowBytes(row));
    },
    dropped: (row) => resources.release(rowBytes(row)),
  });
}

function outputOf({ contentColumn, outputs }: Plan, cells: readonly Cell[], resources: Resources): Value[] {
  const output: Value[] = [];
  for (const [name, column] of outputs) if (cells[column] !== undefined) output.push(name, cells[column]);
  const content = contentColumn === null ? null : cells[contentColumn];
  if (isList(content))
    for (let at = 0; at < content.length; at += 2)
      if (!outputs.has(content[at] as string)) output.push(content[at]!, content[at + 1]!);
  resources.budget.spend(10 * outputs.size);
  resources.hold(bytesOf(output));
  return output;
}
