// The reducers of GROUPBY. Each has a state that can be merged with another, so shards send one state for each group and no rows. No result
// depends on the order in which rows or states arrive, apart from the rounding of sums.

import { LargeMap, quickPartSize } from "../../base/large-map.ts";
import { type Sliced, sortInSlices } from "../../base/slices.ts";
import { type Arguments, badArguments, shown } from "../arguments.ts";
import { notSupported, SearchError } from "../limits.ts";
import { Best } from "../best.ts";
import { type Resources, sampleSizeMax } from "./resources.ts";
import {
  bytesOf,
  type Cell,
  compareCells,
  compareForSort,
  encodeCells,
  isList,
  type Row,
  toNumber,
  type Value,
} from "./values.ts";

/** One reducer in one group. Methods throw SearchError. */
export interface Accumulator {
  add(row: Row): void;
  state(): readonly Value[];
  /** Takes the `state` of another accumulator of the same reducer. */
  merge(state: readonly Value[]): void;
  /** To be called before `result`. Only for a state that is a list of any length, whose elements can be merged one by one. */
  prepare?(): Sliced;
  result(): Value;
}

export type Reducer = (resources: Resources) => Accumulator;

/** Reads the next argument as a property, and returns its column. */
type PropertyReader = () => number;

/** An entry of a Set or a Map. */
const entryBytes = 32;

/** `name` is in upper case. Reads all of `args`. Throws SearchError. */
export function parseReducer(name: string, args: Arguments, columnOf: (name: string) => number): Reducer {
  const reducer = reducerOf(name, args, () => columnOf(args.text(name).replace(/^@/, "")));
  if (!args.isAtEnd) throw args.unknown();
  return reducer;
}

function reducerOf(name: string, args: Arguments, property: PropertyReader): Reducer {
  switch (name) {
    case "COUNT":
      if (!args.isAtEnd) throw new SearchError("SEARCH_ATTR_BAD Count accepts 0 values only");
      return () => new Count();
    case "SUM":
    case "AVG":
    case "MIN":
    case "MAX":
    case "STDDEV": {
      const column = property();
      return (resources) => new Statistics(name, column, resources);
    }
    case "COUNT_DISTINCT":
    case "COUNT_DISTINCTISH":
    case "TOLIST": {
      const column = property();
      return (resources) => new Distinct(column, name === "TOLIST", resources);
    }
    case "QUANTILE": {
      const column = property();
      const fraction = args.number(name);
      if (fraction < 0 || fraction > 1)
        throw new SearchError("SEARCH_PARSE_ARGS Percentage must be between 0.0 and 1.0");
      // The resolution of an estimate. The result here is exact.
      if (!args.isAtEnd) args.count(name);
      return (resources) => new Quantile(column, fraction, resources);
    }
    case "FIRST_VALUE": {
      const column = property();
      const byColumn = args.take("BY") ? property() : null;
      const isDescending = !args.take("ASC") && args.take("DESC");
      return (resources) => new FirstValue({ column, byColumn, isDescending }, resources);
    }
    case "RANDOM_SAMPLE": {
      const column = property();
      const size = args.count(name);
      if (size > sampleSizeMax) throw badArguments(name, `Sample size is limited to ${sampleSizeMax}`);
      return (resources) => new Sample(column, size, resources);
    }
    case "COLLECT":
    case "HLL":
    case "HLL_SUM":
      throw notSupported(`the reducer ${name}`);
    default:
      throw new SearchError(`SEARCH_REDUCER_NOT_FOUND No such reducer: ${shown(name)}`);
  }
}

/** Calls `visit` with the cell if it is a number or the text of one, or with those of a list. */
function forEachNumber(cell: Cell, resources: Resources, visit: (value: number) => void): void {
  resources.budget.spend(typeof cell === "string" ? cell.length : 1);
  if (isList(cell)) for (const element of cell) forEachNumber(element, resources, visit);
  const value = toNumber(cell);
  if (value !== null) visit(value);
}

class Count implements Accumulator {
  #count = 0;

  add(): void {
    this.#count++;
  }

  state(): readonly Value[] {
    return [this.#count];
  }

  merge([count]: readonly Value[]): void {
    this.#count += count as number;
  }

  result(): Value {
    return this.#count;
  }
}

type StatisticsState = readonly [
  count: number,
  sum: number,
  min: number,
  max: number,
  mean: number,
  squares: number,
];

class Statistics implements Accumulator {
  readonly #name: "SUM" | "AVG" | "MIN" | "MAX" | "STDDEV";
  readonly #column: number;
  readonly #resources: Resources;
  #count = 0;
  #sum = 0;
  #min = Infinity;
  #max = -Infinity;
  #mean = 0;
  /** The sum of the squared distances from the mean, by the formulas of Welford and Chan, which avoid cancellation. */
  #squares = 0;

  constructor(name: "SUM" | "AVG" | "MIN" | "MAX" | "STDDEV", column: number, resources: Resources) {
    this.#name = name;
    this.#column = column;
    this.#resources = resources;
  }

  add({ cells }: Row): void {
    const cell = cells[this.#column];
    if (typeof cell === "number") this.#take(cell);
    else forEachNumber(cell, this.#resources, (value) => this.#take(value));
  }

  state(): StatisticsState {
    return [this.#count, this.#sum, this.#min, this.#max, this.#mean, this.#squares];
  }

  merge(state: readonly Value[]): void {
    const [count, sum, min, max, mean, squares] = state as StatisticsState;
    if (count === 0) return;
    const share = count / (this.#count + count);
    const distance = mean - this.#mean;
    this.#squares += squares + (this.#count === 0 ? 0 : distance * distance * this.#count * share);
    this.#mean += distance * share;
    this.#count += count;
    this.#sum += sum;
    this.#min = Math.min(this.#min, min);
    this.#max = Math.max(this.#max, max);
  }

  result(): Value {
    const name = this.#name;
    if (name === "MIN" || name === "MAX") return name === "MIN" ? this.#min : this.#max;
    if (name !== "STDDEV") return this.#count === 0 ? NaN : this.#sum / (name === "AVG" ? this.#count : 1);
    if (this.#count < 2) return 0;
    return Number.isFinite(this.#max - this.#min) ? Math.sqrt(this.#squares / (this.#count - 1)) : NaN;
  }

  #take(value: number): void {
    const distance = value - this.#mean;
    this.#mean += distance / ++this.#count;
    this.#squares += distance * (value - this.#mean);
    this.#sum += value;
    this.#min = Math.min(this.#min, value);
    this.#max = Math.max(this.#max, value);
  }
}

/** Counts distinct values, or lists them in their order. For a list, the elements of lists are taken one by one. */
class Distinct implements Accumulator {
  readonly #column: number;
  readonly #isListed: boolean;
  readonly #resources: Resources;
  #values: Value[] = [];
  readonly #scalars = new LargeMap<Value, true>(quickPartSize);
  /** By their encoding. */
  #lists: LargeMap<Value, true> | null = null;

  constructor(column: number, isListed: boolean, resources: Resources) {
    this.#column = column;
    this.#isListed = isListed;
    this.#resources = resources;
  }

  add({ cells }: Row): void {
    const cell = cells[this.#column];
    if (this.#isListed && isList(cell)) this.merge(cell);
    else if (cell != null) this.#take(cell);
  }

  state(): Value[] {
    return this.#values;
  }

  merge(state: readonly Value[]): void {
    for (const value of state) this.#take(value);
  }

  *prepare(): Sliced {
    const { budget } = this.#resources;
    if (!this.#isListed) return;
    this.#values = yield* sortInSlices(this.#values, budget, (one, other) => {
      budget.spend(bytesOf(one) >>> 2);
      return compareCells(one, other);
    });
  }

  result(): Value {
    return this.#isListed ? this.#values : this.#values.length;
  }

  #take(value: Value): void {
    const bytes = bytesOf(value);
    this.#resources.budget.spend(bytes >>> 1);
    const known = isList(value) ? (this.#lists ??= new LargeMap(quickPartSize)) : this.#scalars;
    const key = isList(value) ? encodeCells(value) : value;
    if (known.has(key)) return;
    this.#resources.hold(entryBytes + bytes);
    known.set(key, true);
    this.#values.push(value);
  }
}

/** The smallest value that at least that fraction of all values do not exceed. */
class Quantile implements Accumulator {
  readonly #column: number;
  readonly #fraction: number;
  readonly #resources: Resources;
  #values: number[] = [];

  constructor(column: number, fraction: number, resources: Resources) {
    this.#column = column;
    this.#fraction = fraction;
    this.#resources = resources;
  }

  add({ cells }: Row): void {
    this.merge(cells[this.#column]);
  }

  state(): readonly Value[] {
    return this.#values;
  }

  merge(values: Cell): void {
    forEachNumber(values, this.#resources, (value) => {
      this.#resources.hold(entryBytes);
      this.#values.push(value);
    });
  }

  *prepare(): Sliced {
    this.#values = yield* sortInSlices(this.#values, this.#resources.budget, compareCells);
  }

  result(): Value {
    return this.#values[Math.max(0, Math.ceil(this.#fraction * this.#values.length) - 1)] ?? NaN;
  }
}

interface FirstValueOptions {
  readonly column: number;
  readonly byColumn: number | null;
  readonly isDescending: boolean;
}

class FirstValue implements Accumulator {
  readonly #options: FirstValueOptions;
  readonly #resources: Resources;
  /** The value, what it is sorted by, and the `order` of its row. */
  #first: readonly Value[] = [];

  constructor(options: FirstValueOptions, resources: Resources) {
    this.#options = options;
    this.#resources = resources;
    resources.hold(bytesOf(this.#first));
  }

  add({ cells, order }: Row): void {
    const { byColumn, column } = this.#options;
    this.merge([cells[column] ?? null, byColumn === null ? null : (cells[byColumn] ?? null), order]);
  }

  state(): readonly Value[] {
    return this.#first;
  }

  merge(other: readonly Value[]): void {
    const first = this.#first;
    this.#resources.budget.spend(bytesOf(other[1]) >>> 2);
    const order =
      compareForSort(other[1], first[1], this.#options.isDescending) || compareCells(other[2], first[2]);
    if (order >= 0) return;
    this.#resources.release(bytesOf(first));
    this.#resources.hold(bytesOf(other));
    this.#first = other;
  }

  result(): Value {
    return this.#first[0] ?? null;
  }
}

type Drawn = readonly [lot: number, value: Value];

const compareLots = ([one]: Drawn, [other]: Drawn): number => one - other;

/** Each value draws a random number, and those with the smallest are the sample. */
class Sample implements Accumulator {
  readonly #column: number;
  readonly #resources: Resources;
  readonly #best: Best<Drawn>;

  constructor(column: number, count: number, resources: Resources) {
    this.#column = column;
    this.#resources = resources;
    this.#best = new Best<Drawn>({
      count,
      compare: compareLots,
      kept: (drawn) => resources.hold(bytesOf(drawn)),
      dropped: (drawn) => resources.release(bytesOf(drawn)),
    });
  }

  add({ cells }: Row): void {
    const cell = cells[this.#column];
    if (cell !== undefined) this.#best.add([this.#resources.random.below(2 ** 48), cell]);
  }

  state(): readonly Drawn[] {
    return this.#best.items.toSorted(compareLots);
  }

  merge(state: readonly Value[]): void {
    for (const drawn of state) this.#best.add(drawn as Drawn);
  }

  result(): Value {
    return this.state().map(([, value]) => value);
  }
}
