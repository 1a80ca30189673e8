// The groups of one GROUPBY. A row whose key is a list belongs to the group of each element.

import { LargeMap, quickPartSize } from "../../base/large-map.ts";
import { forEachInSlices, mapInSlices, type Sliced, sortInSlices } from "../../base/slices.ts";
import type { GroupStep } from "./plan.ts";
import type { Accumulator } from "./reducers.ts";
import { checkRowCount, type Resources } from "./resources.ts";
import { bytesOf, compareCells, isList, type Row, type Value } from "./values.ts";

interface Group {
  readonly keys: readonly Value[];
  readonly accumulators: readonly Accumulator[];
}

const groupBytes = 96;
const accumulatorBytes = 96;

/** Methods throw SearchError. */
export class Groups {
  readonly #step: GroupStep;
  readonly #resources: Resources;
  readonly #all: Group[] = [];
  /** By the only key, or by `#idOf` several. */
  readonly #groups = new LargeMap<Value, Group>(quickPartSize);
  /** For several keys: a number for each value, and for each pair of the number of some keys and that of the next one. */
  readonly #valueIds = new LargeMap<Value, number>(quickPartSize);
  readonly #pairIds = new LargeMap<Value, number>(quickPartSize);

  constructor(step: GroupStep, resources: Resources) {
    this.#step = step;
    this.#resources = resources;
  }

  add(row: Row): void {
    const { columns } = this.#step;
    const keys: Value[] = [];
    for (let at = 0; at < columns.length; at++) keys.push(row.cells[columns[at]!] ?? null);
    this.#addUnder(keys, row);
  }

  /** For each group, its keys and then the state of each reducer. */
  states(): Sliced<Row[]> {
    const { budget } = this.#resources;
    return mapInSlices(this.#all, budget, ({ keys, accumulators }) => {
      budget.spend(20 * (1 + accumulators.length));
      return { order: 0, cells: [...keys, ...accumulators.map((accumulator) => accumulator.state())] };
    });
  }

  /** Takes one of the `states` of a shard. */
  *merge({ cells }: Row): Sliced {
    const { budget } = this.#resources;
    const { length } = this.#step.columns;
    const { accumulators } = this.#groupOf(cells.slice(0, length) as Value[]);
    for (const [at, accumulator] of accumulators.entries()) {
      const state = cells[length + at] as Value[] | undefined;
      // A shard of an older version has no reducers for `shown` inputs.
      if (state === undefined) break;
      if (accumulator.prepare === undefined) accumulator.merge(state);
      else yield* forEachInSlices(state, budget, (value) => accumulator.merge([value]));
    }
    if (budget.isSliceOver) yield;
  }

  /** In the order of their keys. */
  *results(): Sliced<Row[]> {
    const { budget } = this.#resources;
    const groups = yield* sortInSlices(this.#all, budget, (one, other) => {
      budget.spend(bytesOf(one.keys) >>> 2);
      return compareCells(one.keys, other.keys);
    });
    const rows: Row[] = [];
    for (const { keys, accumulators } of groups) {
      budget.spend(20 * (1 + accumulators.length));
      for (const accumulator of accumulators)
        if (accumulator.prepare !== undefined) yield* accumulator.prepare();
      rows.push({ order: rows.length, cells: [...keys, ...accumulators.map((each) => each.result())] });
      if (budget.isSliceOver) yield;
    }
    return rows;
  }

  #addUnder(keys: readonly Value[], row: Row): void {
    const at = keys.findIndex(isList);
    if (at < 0) {
      for (const accumulator of this.#groupOf(keys).accumulators) accumulator.add(row);
      return;
    }
    const elements = scalarsIn(keys[at]!);
    for (const element of elements.length === 0 ? [null] : elements)
      this.#addUnder(keys.with(at, element), row);
  }

  #groupOf(keys: readonly Value[]): Group {
    const { reducers } = this.#step;
    const bytes = bytesOf(keys);
    this.#resources.budget.spend((bytes >>> 2) + 2 * reducers.length);
    const id = keys.length > 1 ? this.#idOf(keys) : (keys[0] ?? null);
    let group = this.#groups.get(id);
    if (group !== undefined) return group;
    checkRowCount(this.#all.length + 1);
    this.#resources.hold(groupBytes + bytes + reducers.length * accumulatorBytes);
    group = { keys, accumulators: reducers.map((reducer) => reducer(this.#resources)) };
    this.#groups.set(id, group);
    this.#all.push(group);
    return group;
  }

  /** The limit on memory keeps all numbers below 2^26. */
  #idOf(keys: readonly Value[]): number {
    let id = 0;
    for (let at = 0; at < keys.length; at++) {
      if (at > 1) id = numberOf(id, this.#pairIds);
      id = id * 2 ** 26 + numberOf(keys[at]!, this.#valueIds);
    }
    return id;
  }
}

/** Values are numbered in the order in which they first come. */
function numberOf(value: Value, numbers: LargeMap<Value, number>): number {
  let number = numbers.get(value);
  if (number === undefined) numbers.set(value, (number = numbers.size));
  return number;
}

function scalarsIn(value: Value): readonly Value[] {
  return isList(value) ? value.flatMap(scalarsIn) : [value];
}
