// Reads a checkpoint or a difference key by key, without building a keyspace, and writes it again with other keys.

import { freeValue } from "../../values/pages/forkable.ts";
import { databaseCount } from "../database-count.ts";
import type { StoredKey } from "../key-entry.ts";
import type { Tier } from "../tier/tier.ts";
import type { Reference } from "./references.ts";
import { ChunkReader, ChunkWriter, damaged, LongTexts } from "./snapshot-chunk.ts";
import { keyLoader, type KeyspaceLoader } from "./snapshot-loader.ts";
import { type Chunks, chunksOfAll, type Keys, withEnd } from "./snapshot-writer.ts";

/** The chunks of a file. Each is valid until the next; null at the end. */
export interface ChunkSource {
  next(): Uint8Array | null;
}

export interface DecodedKey {
  readonly dbIndex: number;
  /** With a reference, its value means nothing. */
  readonly stored: StoredKey;
  readonly reference: Reference | null;
}

/** For one pass over one file. Its methods throw SnapshotFormatError, and what the source throws. */
export class DecodedKeys {
  /** The keys of the last chunk that have yet to be taken, the next one last. */
  #ahead: DecodedKey[] = [];
  readonly #source: ChunkSource;
  readonly #loader: KeyspaceLoader = keyLoader((dbIndex, stored) =>
    this.#ahead.push({ dbIndex, stored, reference: null }),
  );

  /** `tier` gets the pages of a large value while that is read. */
  constructor(source: ChunkSource, tier: Tier | null) {
    this.#source = source;
    this.#loader.tier = tier;
    this.#loader.referred = ({ database, key }, reference) =>
      this.#ahead.push({ dbIndex: database.index, stored: key, reference });
  }

  /** The keys that have been decoded already and follow the one at hand, in their order. */
  *upcoming(): Generator<DecodedKey, void, void> {
    for (let at = this.#ahead.length - 1; at >= 0; at--) yield this.#ahead[at]!;
  }

  /** The keys of one database, after those of the ones before; null for a pause. A value is freed when the next key is asked for. */
  *of(dbIndex: number): Generator<DecodedKey | null, void, void> {
    for (;;) {
      const next = this.#ahead.at(-1);
      if (next === undefined ? this.#loader.hasAllKeys : next.dbIndex > dbIndex) return;
      if (next === undefined) {
        this.#loader.load(this.#nextChunk());
        if (this.#ahead.reverse().length === 0 && !this.#loader.hasAllKeys) yield null;
        continue;
      }
      if (next.dbIndex < dbIndex) throw damaged("the databases are out of order");
      this.#ahead.pop();
      try {
        yield next;
      } finally {
        freeValue(next.stored.value);
      }
    }
  }

  /** The whole file, with the keys of `keysOf` in place of those of each database. */
  rewritten(keysOf: (dbIndex: number) => Keys, hasReferences: boolean): Chunks {
    const writer = new ChunkWriter();
    return withEnd(this.#contents(chunksOfAll(databaseCount, keysOf, writer, hasReferences)), writer);
  }

  *#contents(keys: Chunks): Chunks {
    try {
      const head = this.#nextChunk();
      this.#loader.load(head);
      yield head;
      yield* keys;
      for (let chunk = this.#nextChunk(); kindOf(chunk) !== "end"; chunk = this.#nextChunk()) yield chunk;
      if (this.#source.next() !== null) throw damaged("a chunk after the end");
    } finally {
      this.#loader.abandon();
      for (const { stored } of this.#ahead.splice(0)) freeValue(stored.value);
    }
  }

  #nextChunk(): Uint8Array {
    const chunk = this.#source.next();
    if (chunk === null) throw damaged("the end marker is missing");
    return chunk;
  }
}

function kindOf(chunk: Uint8Array): string {
  return new ChunkReader(chunk, new LongTexts()).kind;
}
