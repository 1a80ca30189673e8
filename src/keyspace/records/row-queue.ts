// Numbers of rows that wait for their turn, first come first served.

const firstLength = 16;

let longQueues = 0;

/** Whether any queue may be longer than it should be: as long as none is, nobody needs to look at each. */
export function someQueuesAreLong(): boolean {
  return longQueues > 0;
}

/** Adding and taking out take O(1). */
export class RowQueue {
  /** A ring; its length is a power of two. */
  #rows = new Int32Array(firstLength);
  #from = 0;
  #length = 0;
  readonly #usualMax: number;

  /** It should hold `usualMax` at most. */
  constructor(usualMax: number) {
    this.#usualMax = usualMax;
  }

  get length(): number {
    return this.#length;
  }

  get isLong(): boolean {
    return this.#length > this.#usualMax;
  }

  push(row: number): void {
    const { length } = this.#rows;
    if (this.#length === length) this.#resize(length * 2);
    this.#rows[(this.#from + this.#length) & (this.#rows.length - 1)] = row;
    if (this.#length++ === this.#usualMax) longQueues++;
  }

  /** The first one; there is one. */
  shift(): number {
    const row = this.#rows[this.#from]!;
    this.#from = (this.#from + 1) & (this.#rows.length - 1);
    if (--this.#length === this.#usualMax) longQueues--;
    if (this.#rows.length > firstLength && this.#length * 8 < this.#rows.length)
      this.#resize(this.#rows.length / 2);
    return row;
  }

  /** Nobody in it has a turn any more. */
  clear(): void {
    if (this.isLong) longQueues--;
    this.#length = 0;
  }

  #resize(length: number): void {
    const rows = new Int32Array(length);
    for (let at = 0; at < this.#length; at++)
      rows[at] = this.#rows[(this.#from + at) & (this.#rows.length - 1)]!;
    this.#rows = rows;
    this.#from = 0;
  }
}
