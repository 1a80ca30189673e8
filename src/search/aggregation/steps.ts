// Runs the steps of a plan on rows that are in memory, and completes rows for the reply. All functions throw SearchError.

import { forEachInSlices, mapInSlices, type Sliced } from "../../base/slices.ts";
import { Best } from "../best.ts";
import { Groups } from "./groups.ts";
import type { Plan, RowStep, SortStep, Step } from "./plan.ts";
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

/** Adds the cells that only the rows which were kept need. The row's `order` is its key. */
export type LateLoader = (row: Row, resources: Resources) => void;

/** The rows in `[from, to)`, whose memory is counted again. Throws SearchError. */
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

/** The result does not keep the row's cells in memory, and leaves the row as it was. */
export function completerOf(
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

/** Runs the steps after the first. */
export function* runRest(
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
export function passes(steps: readonly RowStep[], cells: Cell[], resources: Resources): boolean {
  let heldBytes = 0;
  let isKept = true;
  for (let at = 0; at < steps.length && isKept; at++) {
    const step = steps[at]!;
    const value = step.expression(cells, resources.budget);
    if (step.kind === "filter") isKept = isTrue(value);
    else {
      const bytes = bytesOf((cells[step.column] = value));
      resources.hold(bytes);
      heldBytes += bytes;
    }
  }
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

/** The rows that the sort step keeps, in its order. */
export function* firstRows(step: SortStep, rows: Iterable<Row>, resources: Resources): Sliced<Row[]> {
  const best = bestOf(step, resources);
  yield* forEachInSlices(rows, resources.budget, (row) => best.add(row));
  return (yield* best.sorted(resources.budget)).slice(step.offset);
}

/** As `firstRows`, and their positions become their `order`. */
export function* sorted(step: SortStep, rows: Iterable<Row>, resources: Resources): Sliced<Row[]> {
  const kept = yield* firstRows(step, rows, resources);
  let position = 0;
  yield* forEachInSlices(kept, resources.budget, (row) => void (row.order = position++));
  return kept;
}

/** Keeps the rows up to the end of the step's limit, and accounts for their memory. */
export function bestOf<Item extends Row>(
  { count, keys, offset }: SortStep,
  resources: Resources,
): Best<Item> {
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

function outputOf(
  { contentColumn, outputs, shownColumns }: Plan,
  cells: readonly Cell[],
  resources: Resources,
): Value[] {
  const output: Value[] = [];
  for (const [name, column] of outputs) {
    const cell = cells[shownColumns.get(column) ?? column] ?? cells[column];
    if (cell !== undefined) output.push(name, cell);
  }
  const content = contentColumn === null ? null : cells[contentColumn];
  if (isList(content))
    for (let at = 0; at < content.length; at += 2)
      if (!outputs.has(content[at] as string)) output.push(content[at]!, content[at + 1]!);
  resources.budget.spend(10 * outputs.size);
  resources.hold(bytesOf(output));
  return output;
}
