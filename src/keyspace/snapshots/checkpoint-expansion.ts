// Makes the chunks of a snapshot from those of a checkpoint, by reading what it refers to. The same checkpoint always gives the same chunks.

import type { PartWriter } from "../../values/collections/collection.ts";
import { freeValue, pagesOf } from "../../values/pages/forkable.ts";
import type { Page } from "../../values/pages/page.ts";
import { stringForms } from "../../values/string/record.ts";
import type { WrittenKey } from "../key-entry.ts";
import type { ColdValue } from "../records/cold-records.ts";
import { PageCache } from "../tier/page-cache.ts";
import type { FetchWait, TierStore } from "../tier/tier-store.ts";
import { decodingColdTables, repeatItems, storedPagesIn } from "../tier/value-codec.ts";
import { type ChunkSource, type DecodedKey, DecodedKeys } from "./decoded-keys.ts";
import { DetachedKey, type KeyHead, type Reference, referringKey } from "./references.ts";
import { damaged } from "./snapshot-chunk.ts";
import { type Chunks, type Keys, withNullPauses } from "./snapshot-writer.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";
import { formOfType, typeOfForm } from "../../values/table.ts";

/** Values of so many bytes are read in parallel, and so many pages behind one that is needed. */
const fetchedBytesMax = 4 * 1024 * 1024;
const fetchedPagesMax = 16;
const checkedPagesPerStep = 256;
const usualCachedBytesMax = 16 * 1024 * 1024;

export interface ExpansionOptions {
  /** It has the checkpoint's pages. */
  readonly store: TierStore;
  /** The chunks pause while values are read in the background. */
  readonly readsAhead: boolean;
  /** If given, it is asked for each page first, and a key with a page that is not intact is written with a lost value. */
  readonly isIntact: ((page: number) => boolean) | null;
  /** For the pages of the value at hand. */
  readonly cachedBytesMax?: number;
}

/** Throws CorruptValueError. */
export function* expandedChunks(checkpoint: ChunkSource, options: ExpansionOptions): Chunks {
  const decoded = new DecodedKeys(checkpoint, null);
  const expansion = new Expansion(decoded, options);
  try {
    for (const chunk of decoded.rewritten((dbIndex) => expansion.keysOf(dbIndex), false)) {
      yield chunk;
      expansion.pages.freeRetired();
    }
  } catch (error) {
    throw error instanceof CorruptValueError ? error.of(expansion.key) : error;
  }
}

class Expansion {
  readonly pages: PageCache;
  /** The one at hand. */
  key = "";
  readonly #isIntact: ExpansionOptions["isIntact"];
  readonly #decoded: DecodedKeys;
  readonly #store: TierStore;
  readonly #readsAhead: boolean;
  /** How many of the next keys have had their values read ahead. */
  #fetchedCount = 0;
  /** For each page of the value at hand, the next one of its table. */
  readonly #following = new Map<Page, Page>();

  constructor(
    decoded: DecodedKeys,
    { cachedBytesMax = usualCachedBytesMax, isIntact, readsAhead, store }: ExpansionOptions,
  ) {
    this.#isIntact = isIntact;
    this.#decoded = decoded;
    this.#store = store;
    this.#readsAhead = readsAhead;
    this.pages = new PageCache(store, (page) => (this.#fetchBehind(page), false));
    this.pages.limitBytes = cachedBytesMax;
  }

  *keysOf(dbIndex: number): Keys {
    for (const key of this.#decoded.of(dbIndex)) {
      if (key !== null && this.#readsAhead && this.#fetchedCount-- === 0)
        for (const wait = this.#fetchFrom(key); wait.pendingCount > 0;) yield null;
      const reference = key?.reference ?? null;
      this.key = key?.stored.key ?? this.key;
      if (key === null) yield null;
      else if (reference === null) yield new DetachedKey(key.stored, key.stored.value);
      else if (reference.kind === "unchanged") throw damaged("it is a difference");
      else if (reference.kind === "lost") yield referringKey(key.stored, reference);
      else if (this.#isIntact !== null && !(yield* this.#hasIntactPages(reference, this.#isIntact))) {
        const { form } = reference.kind === "cold" ? reference.cold : reference;
        yield referringKey(key.stored, { kind: "lost", form: formOfType(typeOfForm(form)) });
      } else if (reference.kind === "tables") yield* this.#paged(key.stored, reference.form, reference.bytes);
      else if (!reference.cold.hasPages) yield this.#whole(key.stored, reference.cold);
      else
        yield* this.#paged(
          key.stored,
          reference.cold.form,
          Buffer.from(this.#store.read(reference.cold.stored, true)),
        );
    }
  }

  *#hasIntactPages(
    reference: Reference & { readonly kind: "cold" | "tables" },
    isIntact: (page: number) => boolean,
  ): Generator<null, boolean, void> {
    if (reference.kind === "cold" && !isIntact(reference.cold.stored)) return false;
    if (reference.kind === "cold" && !reference.cold.hasPages) return true;
    const tables =
      reference.kind === "cold" ? this.#store.read(reference.cold.stored, true) : reference.bytes;
    for (const [at, page] of storedPagesIn(tables).entries()) {
      if (!isIntact(page)) return false;
      if ((at + 1) % checkedPagesPerStep === 0) yield null;
    }
    return true;
  }

  #fetchFrom(first: DecodedKey): FetchWait {
    const wait = { pendingCount: 0, bytes: 0, done: () => undefined };
    for (const { reference } of [first, ...this.#decoded.upcoming()]) {
      if (wait.bytes >= fetchedBytesMax) break;
      if (reference?.kind === "cold") this.#store.prefetch(reference.cold.stored, wait);
      this.#fetchedCount++;
    }
    return wait;
  }

  #fetchBehind(page: Page): void {
    let next = this.#following.get(page);
    for (let left = fetchedPagesMax; left > 0 && next !== undefined; left--, next = this.#following.get(next))
      this.pages.readAhead(next);
  }

  #whole(head: KeyHead, { form, stored }: ColdValue): WrittenKey {
    const bytes = this.#store.read(stored, true);
    if (form === stringForms.text) return new DetachedKey(head, "", bytes);
    return new DetachedKey(head, "", { form, write: (writer: PartWriter) => repeatItems(bytes, writer) });
  }

  *#paged(head: KeyHead, form: number, tables: Buffer): Keys {
    const value = yield* withNullPauses(decodingColdTables(form, tables, this.pages));
    try {
      let last: Page | null = null;
      for (const page of this.#readsAhead ? pagesOf(value) : []) {
        if (last !== null) this.#following.set(last, page);
        last = page;
      }
      yield new DetachedKey(head, value);
    } finally {
      this.#following.clear();
      freeValue(value);
    }
  }
}
