// Fetches what a command will need of one value before it runs. For a large value that takes several rounds, because each page tells
// which is next: its tables, then a segment of the index, the row, and the text.

import { asString, type ByteString } from "../../base/byte-range.ts";
import type { Page } from "../../values/pages/page.ts";
import type { Database } from "../database.ts";
import type { FetchWait } from "./tier-store.ts";
import type { Tier } from "./tier.ts";
import { orCorrupt } from "../../base/corrupt-value.ts";

/** The arguments of a command, each after its name; see `Forkable.prefetch`. */
export type NamedArguments = readonly (readonly [name: string, text: string])[];

/** With a small budget, the pages of one round can push out those of the one before. */
const roundsMax = 6;

/** A requester, and the value that it needs. */
export interface WantedValue {
  readonly database: Database;
  readonly key: ByteString;
  /** Only called for a value with pages. */
  namedArguments(): NamedArguments;
}

/** Starts the reads, and counts them in `wait`. To be called between commands. */
export function prefetchValue(tier: Tier, wanted: WantedValue, wait: FetchWait): void {
  const { database, key } = wanted;
  const found = database.tieredValueOf(key);
  if (found === null) return;
  if ("stored" in found && !found.hasPages) tier.store.prefetch(found.stored, wait);
  else new PageRounds(tier, { database, key: asString(key), named: wanted.namedArguments() }, wait).next();
}

interface Wanted {
  readonly database: Database;
  readonly key: string;
  readonly named: NamedArguments;
}

class PageRounds implements FetchWait {
  pendingCount = 0;
  bytes = 0;
  readonly #tier: Tier;
  readonly #wanted: Wanted;
  readonly #outer: FetchWait;
  #roundCount = 0;
  /** The number of the stored tables that were asked for. */
  #fetchedTables = 0;

  constructor(tier: Tier, wanted: Wanted, outer: FetchWait) {
    this.#tier = tier;
    this.#wanted = wanted;
    this.#outer = outer;
  }

  readonly done = (): void => {
    if (!this.#tier.isClosed && this.#roundCount < roundsMax) this.next();
    if (--this.#outer.pendingCount === 0) this.#outer.done();
  };

  next(): void {
    const { database, key, named } = this.#wanted;
    let found = database.tieredValueOf(key);
    if (found !== null && "stored" in found) {
      const isThere =
        found.stored === this.#fetchedTables || this.#tier.store.prefetch(found.stored, this) === "ready";
      this.#fetchedTables = found.stored;
      if (isThere) orCorrupt(() => database.loadValue(key));
      found = database.tieredValueOf(key);
    }
    if (found !== null && !("stored" in found)) {
      const value = found;
      for (const [name, text] of named) orCorrupt(() => value.prefetch?.(name, text, this.#request));
    }
    if (this.#roundCount++ === 0) {
      this.#outer.bytes += this.bytes;
      if (this.bytes > 0) this.#tier.counters.coldAccesses++;
    }
    if (this.pendingCount > 0) this.#outer.pendingCount++;
  }

  readonly #request = (page: Page): boolean => {
    const { corruptKeys, pages, store } = this.#tier;
    if (page.pager === null || pages.request(page, this)) return true;
    if (store.corrupt.has(page.stored)) corruptKeys.candidates.add(this.#wanted.key);
    return false;
  };
}
