// The groups of one GROUPBY. A row whose key is a list belongs to the group of each element.

import type { GroupStep } from "./plan.ts";
import type { Accumulator } from "./reducers.ts";
import { checkRowCount, type Resources } from "./resources.ts";
import { bytesOf, compareCells, encodeCells, isList, type Row, type Value } from "./values.ts";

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
  /** By the only key, or by the encoding of several. */
  readonly #groups = new Map<Value, Group>();

  constructor(step: GroupStep, resources: Resources) {
    this.#step = step;
    this.#resources = resources;
  }

  add(row: Row): void {
    this.#addUnder(
      this.#step.columns.map((column) => row.cells[column] ?? null),
      row,
    );
  }

  /** For each group, its keys and then the state of each reducer. */
  states(): Row[] {
    return Array.from(this.#groups.values(), ({ keys, accumulators }) => ({
      order: 0,
      cells: [...keys, ...accumulators.map((accumulator) => accumulator.state())],
    }));
  }

  /** Takes one of the `states` of another shard. */
  merge({ cells }: Row): void {
    const { length } = this.#step.columns;
    const { accumulators } = this.#groupOf(cells.slice(0, length) as Value[]);
    for (const [at, accumulator] of accumulators.entries()) accumulator.merge(cells[length + at] as Value[]);
  }

  /** In the order of their keys. */
  results(): Row[] {
    const groups = [...this.#groups.values()].sort((one, other) => {
      this.#resources.budget.spend(bytesOf(one.keys) >>> 2);
      return compareCells(one.keys, other.keys);
    });
    return groups.map(({ keys, accumulators }, order) => {
      this.#resources.budget.spend(10 * (1 + accumulators.length));
      return { order, cells: [...keys, ...accumulators.map((accumulator) => accumulator.result())] };
    });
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
    const id = keys.length > 1 ? encodeCells(keys.map((key) => (key === 0 ? 0 : key))) : (keys[0] ?? null);
    let group = this.#groups.get(id);
    if (group !== undefined) return group;
    checkRowCount(this.#groups.size + 1);
    this.#resources.hold(groupBytes + bytes + reducers.length * accumulatorBytes);
    group = { keys, accumulators: reducers.map((reducer) => reducer(this.#resources)) };
    this.#groups.set(id, group);
    return group;
  }
}

function scalarsIn(value: Value): readonly Value[] {
  return isList(value) ? value.flatMap(scalarsIn) : [value];
}
