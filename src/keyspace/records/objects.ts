// Values that are objects, or too long for a block, by number. In pages: when the runtime looks for young garbage, it reads again all of
// an array into which something new was put.
//
// Their total size is kept here too. Commands change objects in place, and not every change is reported to the database: a ZADD that adds
// nothing may still convert a listpack. So a value leaves the total when it is handed out, and is measured again when the total is read.

const pageShift = 10;
const pageMask = (1 << pageShift) - 1;

/** In place of the size of a value that is not in the total. */
const unmeasured = -1;

/** The sizes of a value. Each takes O(1). */
export interface Measures<Value> {
  sizeOf(value: Value): number;
  /** Two more, which few values have. */
  overheadOf?(value: Value): number;
  pagedOf?(value: Value): number;
}

/** No value is a number. */
export class Objects<Value> {
  /** Called each time a value is measured whose `pagedOf` is not 0. */
  onPaged: ((value: Value) => void) | null = null;
  readonly #measures: Measures<Value>;
  readonly #pages: (Value | number)[][] = [];
  /** What each value adds to `#measuredBytes`, in pages like the values. */
  readonly #sizes: number[][] = [];
  /** The numbers whose size is `unmeasured`, each once. Some may have been freed since. */
  readonly #unmeasured: number[] = [];
  #measuredBytes = 0;
  /** The same for a second size, which few values have. */
  readonly #overheads = new Map<number, number>();
  #measuredOverheadBytes = 0;
  /** And for a third, in pages like the values, which are made when they are needed. */
  readonly #pagedSizes: (Float64Array | undefined)[] = [];
  #measuredPagedBytes = 0;
  #fresh = 0;
  /** The head of the list of free numbers, each of whose places holds the next; -1 for none. */
  #free = -1;
  #used = 0;

  constructor(measures: Measures<Value>) {
    this.#measures = measures;
  }

  /** The sum of the sizes of all values. O(1) for each value that was added or handed out since the last call. */
  get dataBytes(): number {
    if (this.#unmeasured.length > 0) this.measure();
    return this.#measuredBytes;
  }

  /** The same for `pagedOf`. */
  get pagedBytes(): number {
    if (this.#unmeasured.length > 0) this.measure();
    return this.#measuredPagedBytes;
  }

  /** The same for `overheadOf`. */
  get overheadBytes(): number {
    if (this.#unmeasured.length > 0) this.measure();
    return this.#measuredOverheadBytes;
  }

  add(value: Value): number {
    this.#used++;
    let at = this.#free;
    if (at < 0) {
      at = this.#fresh++;
      (this.#sizes[at >>> pageShift] ??= [])[at & pageMask] = 0;
    } else this.#free = Number(this.#pages[at >>> pageShift]![at & pageMask]!);
    const page = (this.#pages[at >>> pageShift] ??= []);
    page[at & pageMask] = value;
    this.#forgetSize(at);
    return at;
  }

  /** The value, not to be changed. */
  get(at: number): Value {
    return this.#pages[at >>> pageShift]![at & pageMask] as Value;
  }

  /** The value, which may be changed until the total is next read. */
  use(at: number): Value {
    this.#forgetSize(at);
    return this.get(at);
  }

  /** Returns the value that had the number. */
  delete(at: number): Value {
    const value = this.use(at);
    this.#pages[at >>> pageShift]![at & pageMask] = this.#free;
    this.#free = at;
    this.#used--;
    if (this.#used === 0 && this.#pages.length > 1) this.#giveBack();
    return value;
  }

  /** Brings the total up to date. Not to be called while a value is being changed. */
  measure(): void {
    while (this.#unmeasured.length > 0) {
      const at = this.#unmeasured.pop()!;
      const value = this.#pages[at >>> pageShift]![at & pageMask]!;
      const size = typeof value === "number" ? 0 : this.#measures.sizeOf(value);
      this.#sizes[at >>> pageShift]![at & pageMask] = size;
      this.#measuredBytes += size;
      const overheadBytes = typeof value === "number" ? 0 : (this.#measures.overheadOf?.(value) ?? 0);
      if (overheadBytes > 0) this.#overheads.set(at, overheadBytes);
      this.#measuredOverheadBytes += overheadBytes;
      const pagedBytes = typeof value === "number" ? 0 : (this.#measures.pagedOf?.(value) ?? 0);
      if (pagedBytes === 0) continue;
      (this.#pagedSizes[at >>> pageShift] ??= new Float64Array(pageMask + 1))[at & pageMask] = pagedBytes;
      this.#measuredPagedBytes += pagedBytes;
      this.onPaged?.(value as Value);
    }
  }

  /** Has `onPaged` called at the next measuring for all values to which it applies. O(n) if there are any. */
  remeasurePaged(): void {
    for (const [page, sizes] of this.#pagedSizes.entries())
      for (const [at, bytes] of sizes?.entries() ?? [])
        if (bytes > 0) this.#forgetSize((page << pageShift) + at);
  }

  /** Lets go of a page, whose values it shows to `leave`; false when there are no more. None is asked for any more. */
  discard(leave: (value: Value) => void): boolean {
    const page = this.#pages.pop();
    for (const value of page ?? []) if (typeof value !== "number") leave(value);
    return page !== undefined;
  }

  #forgetSize(at: number): void {
    const sizes = this.#sizes[at >>> pageShift]!;
    const size = sizes[at & pageMask]!;
    if (size === unmeasured) return;
    sizes[at & pageMask] = unmeasured;
    this.#measuredBytes -= size;
    this.#unmeasured.push(at);
    const pagedSizes = this.#pagedSizes[at >>> pageShift];
    if (pagedSizes !== undefined) {
      this.#measuredPagedBytes -= pagedSizes[at & pageMask]!;
      pagedSizes[at & pageMask] = 0;
    }
    if (this.#overheads.size === 0) return;
    this.#measuredOverheadBytes -= this.#overheads.get(at) ?? 0;
    this.#overheads.delete(at);
  }

  /** Nothing is left: once all collections are packed, the pages are not needed. */
  #giveBack(): void {
    this.#pages.length = 0;
    this.#sizes.length = 0;
    this.#pagedSizes.length = 0;
    this.#unmeasured.length = 0;
    this.#fresh = 0;
    this.#free = -1;
  }
}
