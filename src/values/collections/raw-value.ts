// The numbers and texts of one value in a snapshot, without their meaning. A snapshot does not store how long a value is, so each type
// describes its layout (`SnapshotCodec.layouts`): with that, loading can continue behind a value that its reader refuses.

import { more, type PartReader, type PartSteps } from "./collection.ts";

/** Collects one value from chunks, and is then a reader of that value. */
export class RawValue implements PartReader {
  readonly items: (number | string)[] = [];
  #source: PartReader;
  #next = 0;

  constructor(source: PartReader) {
    this.#source = source;
  }

  /** Collects one item for each letter of `kinds`: `n` is a number, `t` a text. */
  *take(kinds: string): PartSteps<void> {
    for (const kind of kinds) {
      this.#source = yield* more(this.#source);
      this.items.push(kind === "t" ? this.#source.text() : this.#source.double("a number of a value"));
    }
  }

  /** Collects a number, and returns it. */
  *count(): PartSteps<number> {
    yield* this.take("n");
    return this.items.at(-1) as number;
  }

  /** Collects a count, and then `kinds` so many times. Returns the count. */
  *repeated(kinds: string): PartSteps<number> {
    const count = yield* this.count();
    for (let left = count; left > 0; left--) yield* this.take(kinds);
    return count;
  }

  /** Collects what `writePack` writes: a listpack, or `kinds` for each element. */
  *packOr(kinds: string): PartSteps<void> {
    if ((yield* this.repeated(kinds)) === 0) yield* this.take("t");
  }

  get isAtEnd(): boolean {
    return this.#next === this.items.length;
  }

  integer(what: string, min: number, max: number): number {
    const value = this.double(what);
    if (value >= min && value <= max && Number.isInteger(value)) return value;
    throw this.damage(`${what} is ${value}, not an integer in [${min}, ${max}]`);
  }

  double(what: string): number {
    const value = this.items[this.#next++];
    if (typeof value === "number") return value;
    throw this.damage(`${what} is not a number`);
  }

  text(): string {
    const value = this.items[this.#next++];
    if (typeof value === "string") return value;
    throw this.damage("a text is missing");
  }

  damage(finding: string): Error {
    return this.#source.damage(finding);
  }
}
