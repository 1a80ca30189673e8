// Values that are objects, or too long for a block, by number. In pages: when the runtime looks for young garbage, it reads again all of
// an array into which something new was put.

const pageShift = 10;
const pageMask = (1 << pageShift) - 1;

export class Objects<Value> {
  readonly #pages: (Value | number)[][] = [];
  #fresh = 0;
  /** The first number that was given back; in its place stands the next. -1 for none. */
  #free = -1;
  #used = 0;

  add(value: Value): number {
    this.#used++;
    let at = this.#free;
    if (at < 0) at = this.#fresh++;
    else this.#free = Number(this.#pages[at >>> pageShift]![at & pageMask]!);
    const page = (this.#pages[at >>> pageShift] ??= []);
    page[at & pageMask] = value;
    return at;
  }

  get(at: number): Value {
    return this.#pages[at >>> pageShift]![at & pageMask] as Value;
  }

  set(at: number, value: Value): void {
    this.#pages[at >>> pageShift]![at & pageMask] = value;
  }

  /** Returns the value that had the number. */
  delete(at: number): Value {
    const value = this.get(at);
    this.#pages[at >>> pageShift]![at & pageMask] = this.#free;
    this.#free = at;
    this.#used--;
    if (this.#used === 0 && this.#pages.length > 1) this.#giveBack();
    return value;
  }

  /** Lets go of a page, whose values it shows to `leave`; false when there are no more. None is asked for any more. */
  discard(leave: (value: Value) => void): boolean {
    const page = this.#pages.pop();
    for (const value of page ?? []) if (typeof value !== "number") leave(value);
    return page !== undefined;
  }

  /** Nothing is left: once all collections rest, nobody needs the pages. */
  #giveBack(): void {
    this.#pages.length = 0;
    this.#fresh = 0;
    this.#free = -1;
  }
}
