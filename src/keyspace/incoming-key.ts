// A large key of an incoming slot migration, decoded chunk by chunk. The chunks are kept until the last, because a half-read value cannot be
// put into a snapshot. They are pages, like most of the value, so a tier moves both to disk.

import { bytesOf } from "../base/byte-strings.ts";
import { freeValue } from "../values/pages/forkable.ts";
import { pageOf } from "../values/pages/page.ts";
import { PageTable } from "../values/pages/page-table.ts";
import type { StoredKey } from "./key-entry.ts";
import { SnapshotFormatError } from "./snapshots/snapshot-chunk.ts";
import { keyLoader } from "./snapshots/snapshot-loader.ts";
import type { Tier } from "./tier/tier.ts";

interface ReadKey {
  readonly dbIndex: number;
  readonly stored: StoredKey;
}

/** It has to be freed. */
export class IncomingKey {
  /** In the order of their arrival. */
  readonly chunks = new PageTable<Buffer>();
  chunkCount = 0;
  #read: ReadKey | null = null;
  #isCorrupt = false;
  readonly #loader = keyLoader((dbIndex, stored) => {
    this.#freeRead();
    this.#read = { dbIndex, stored };
  });

  /** `tier` is that of the shard. */
  add(chunk: string, tier: Tier | null): void {
    if (tier !== null) this.chunks.attach(tier.pages);
    const bytes = bytesOf(chunk);
    this.#loader.tier = tier;
    this.#attempt(() => this.#loader.load(bytes));
    this.chunks.set(this.chunkCount++, pageOf(bytes, bytes.length));
  }

  /** Null when the chunks are not those of a whole key. */
  finish(): ReadKey | null {
    this.#attempt(() => this.#loader.finish());
    return this.#isCorrupt ? null : this.#read;
  }

  /** Frees the value too, unless a key has it. */
  free(): void {
    this.chunks.free();
    this.#loader.abandon();
    this.#freeRead();
  }

  #freeRead(): void {
    const value = this.#read?.stored.value;
    if (typeof value === "object" && value.holders === 0) freeValue(value);
  }

  #attempt(step: () => void): void {
    try {
      if (!this.#isCorrupt) step();
    } catch (error) {
      if (!(error instanceof SnapshotFormatError)) throw error;
      this.#isCorrupt = true;
    }
  }
}
