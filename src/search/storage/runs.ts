// Gives each id a run of consecutive places in some columns. Runs are rounded up to size classes, at most a quarter apart, and a freed run
// is used again for its class, so updates take no more memory than the largest number of runs that each class has had.

import { IntColumn } from "./columns.ts";
import type { Image } from "./image.ts";

/** All operations are O(1). */
export class Runs {
  readonly #starts = new IntColumn();
  readonly #lengths = new IntColumn();
  /** The first free run of each capacity. */
  #free = new Map<number, number>();
  readonly #links: IntColumn;
  /** Place 0 stands for none. */
  #end = 1;

  /** `links` is one of the columns: the first place of a free run has the start of the next one there. */
  constructor(links: IntColumn) {
    this.#links = links;
  }

  get bytes(): number {
    return this.#starts.bytes + this.#lengths.bytes;
  }

  startOf(id: number): number {
    return this.#starts.get(id);
  }

  /** 0 for an id without a run. */
  lengthOf(id: number): number {
    return this.#lengths.get(id);
  }

  /** Replaces the run of `id`, and returns the start of the new one, whose contents are arbitrary. */
  resize(id: number, length: number): number {
    const capacity = capacityFor(length);
    const oldCapacity = capacityFor(this.#lengths.get(id));
    let start = this.#starts.get(id);
    this.#lengths.set(id, length);
    if (capacity === oldCapacity) return start;
    if (oldCapacity > 0) {
      this.#links.set(start, this.#free.get(oldCapacity) ?? 0);
      this.#free.set(oldCapacity, start);
    }
    start = this.#free.get(capacity) ?? 0;
    if (start !== 0) this.#free.set(capacity, this.#links.get(start));
    else if (capacity > 0) {
      start = this.#end;
      this.#end += capacity;
    }
    this.#starts.set(id, start);
    return start;
  }

  /** Without the column of the links. */
  transfer(image: Image): void {
    this.#starts.transfer(image);
    this.#lengths.transfer(image);
    this.#end = image.number(this.#end);
    const starts = image.numbers([...this.#free.values()]);
    this.#free = new Map(
      image.numbers([...this.#free.keys()]).map((capacity, at) => [capacity, starts[at]!]),
    );
  }
}

function capacityFor(length: number): number {
  if (length <= 8) return length;
  const shift = 29 - Math.clz32(length);
  return (((length - 1) >>> shift) + 1) << shift;
}
