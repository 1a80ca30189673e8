// The names with the most weight in a stream, in bounded memory. It is the Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005),
// but half of the table is dropped at once, so that no heap is needed. A new name starts with the score of the heaviest dropped one, which
// lets it overtake older names. Its `weight` has only what was added since, so that is never too high.

import { flatCopyOf } from "../../base/byte-strings.ts";

/** What is known of one name. */
export interface Weighed<Detail> {
  readonly name: string;
  weight: number;
  /** The most weight that it can have had before it entered the table. */
  readonly missedMax: number;
  readonly detail: Detail;
}

/** A name with more than this fraction of all weight is always in the table, which has at most twice as many. */
export const keptNames = 1024;

/** `add` is O(log keptNames), amortized. */
export class Heaviest<Detail> {
  readonly #entries = new Map<string, Weighed<Detail>>();
  readonly #newDetail: () => Detail;
  #droppedScore = 0;

  constructor(newDetail: () => Detail) {
    this.#newDetail = newDetail;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Returns the name's detail, for the caller to update. */
  add(name: string, weight: number): Detail {
    let entry = this.#entries.get(name);
    if (entry === undefined) {
      if (this.#entries.size >= 2 * keptNames) this.#dropLighterHalf();
      entry = { name: flatCopyOf(name), weight: 0, missedMax: this.#droppedScore, detail: this.#newDetail() };
      this.#entries.set(entry.name, entry);
    }
    entry.weight += weight;
    return entry.detail;
  }

  /** The heaviest first. */
  ranked(): readonly Weighed<Detail>[] {
    return [...this.#entries.values()].sort((a, b) => b.weight - a.weight);
  }

  #dropLighterHalf(): void {
    const scores = Float64Array.from(this.#entries.values(), scoreOf).sort();
    this.#droppedScore = scores[keptNames - 1]!;
    for (const entry of this.#entries.values())
      if (scoreOf(entry) <= this.#droppedScore) this.#entries.delete(entry.name);
  }
}

function scoreOf({ missedMax, weight }: Weighed<unknown>): number {
  return missedMax + weight;
}
