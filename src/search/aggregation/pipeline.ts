// Runs a plan (plan.ts). A cluster of one shard merges one part, so the result does not depend on how the documents are divided.

import { Best } from "./best.ts";
import { Groups } from "./groups.ts";
import type { Input, Plan, RowStep, SortStep, Step } from "./plan.ts";
import type { Resources } from "./resources.ts";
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

/** The documents that match on one shard. */
export interface Source {
  forEach(visit: (document: number) => void): void;
  keyOf(document: number): string;
  /** Throws SearchError for a property that documents do not have. */
  readerOf(input: Input): (document: number) => Cell;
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

interface DocumentRow extends Row {
  readonly document: number;
}

/** Throws SearchError. */
export function computePart({ first, inputs, leading }: Plan, source: Source, resources: Resources): Part {
  const readers = inputs.map((input) => ({ ...input, read: source.readerOf(input) }));
  const early = readers.filter(({ use }) => use === "shard");
  const collector =
    first.kind === "group" ? new Groups(first, resources) : bestOf<DocumentRow>(first, resources);
  const usesKeys = first.kind === "group" ? first.usesOrder : first.count > 0;
  let total = 0;
  source.forEach((document) => {
    resources.budget.spend(10 + 2 * early.length);
    const cells: Cell[] = [];
    for (const { column, read } of early) cells[column] = read(document);
    if (!passes(leading, cells, resources)) return;
    total++;
    collector.add({ order: usesKeys ? source.keyOf(document) : 0, cells, document });
  });
  if (collector instanceof Groups) return { total, rows: collector.states() };
  const late = readers.filter(({ use }) => use !== "shard");
  const rows = collector.sorted();
  for (const { cells, document } of rows)
    for (const { column, read } of late) resources.hold(bytesOf((cells[column] = read(document))));
  return { total, rows };
}

/** Changes the rows of `parts`. Throws SearchError. */
export function mergeParts(plan: Plan, parts: readonly Part[], resources: Resources): AggregateResult {
  const { first, isNearest, rest } = plan;
  let rows = parts.flatMap((part) => part.rows);
  if (first.kind === "sort") rows = sorted(first, rows, resources);
  else {
    const groups = new Groups(first, resources);
    for (const row of rows) groups.merge(row);
    rows = groups.results();
  }
  let total =
    first.kind === "group" || isNearest ? rows.length : parts.reduce((sum, part) => sum + part.total, 0);
  for (const step of rest) {
    rows = runStep(step, rows, resources);
    if (step.kind === "filter" || step.kind === "group") total = rows.length;
  }
  resources.releaseAll();
  return { total, rows: rows.map(({ cells }) => outputOf(plan, cells, resources)) };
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

function runStep(step: Step, rows: Row[], resources: Resources): Row[] {
  if (step.kind === "filter")
    return rows.filter(({ cells }) => isTrue(step.expression(cells, resources.budget)));
  if (step.kind === "apply") {
    for (const { cells } of rows)
      resources.hold(bytesOf((cells[step.column] = step.expression(cells, resources.budget))));
    return rows;
  }
  // Both kinds of step account again for what they keep.
  resources.releaseAll();
  if (step.kind === "sort") return sorted(step, rows, resources);
  const groups = new Groups(step, resources);
  for (const row of rows) groups.add(row);
  return groups.results();
}

function sorted(step: SortStep, rows: readonly Row[], resources: Resources): Row[] {
  const best = bestOf(step, resources);
  for (const row of rows) best.add(row);
  const kept = best.sorted().slice(step.offset);
  for (const [at, row] of kept.entries()) row.order = at;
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
  return new Best({ count: count === 0 ? 0 : offset + count, compare, bytesOf: rowBytes }, resources);
}

function outputOf({ contentColumn, outputs }: Plan, cells: readonly Cell[], resources: Resources): Value[] {
  const output: Value[] = [];
  for (const [name, column] of outputs) if (cells[column] !== undefined) output.push(name, cells[column]);
  const content = contentColumn === null ? null : cells[contentColumn];
  if (isList(content))
    for (let at = 0; at < content.length; at += 2)
      if (!outputs.has(content[at] as string)) output.push(content[at]!, content[at + 1]!);
  resources.budget.spend(outputs.size);
  resources.hold(bytesOf(output));
  return output;
}
