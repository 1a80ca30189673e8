// Writes and loads the keys of a checkpoint: a snapshot that refers to the cold values and pages in the tier (references.ts). The pages that
// it refers to must not be freed before its manifest is written.

import { assert } from "../../base/assert.ts";
import { attachValue, freeValue, pagesOf } from "../../values/pages/forkable.ts";
import { pagedBytesMin } from "../../values/pages/page-sizes.ts";
import { recordOf } from "../../values/table.ts";
import type { Keyspace } from "../keyspace.ts";
import type { ObjectValue } from "../records/key-records.ts";
import type { Tier } from "../tier/tier.ts";
import { decodeColdTables, storedPagesIn, ValueEncoder } from "../tier/value-codec.ts";
import { stateParts } from "./part-table.ts";
import { DetachedKey, type KeyHead, keyWithTables, type Reference, referringKey } from "./references.ts";
import { damaged, longBytesMax, type LongText } from "./snapshot-chunk.ts";
import { type LoadingKey, restoreKey, restoreLost } from "./snapshot-loader.ts";
import { type Chunks, chunksOfState, type Keys } from "./snapshot-writer.ts";
import { isLost } from "../records/cold-records.ts";

/** Between two pauses: the bytes of pages that are stored, of which each that is looked at counts a few. */
const storedBytesPerStep = 256 * 1024;
const lookedAtBytes = 64;

/** As `keyspaceChunks`, for a keyspace with a tier. */
export function checkpointChunks(keyspace: Keyspace): Chunks {
  return chunksOfState(keyspace, stateParts, (keys) => withReferences(keys, keyspace.tier!));
}

/** The keys as a checkpoint has them. The pages of their values are written to `tier`, unless it has them. */
export function* withReferences(keys: Keys, tier: Tier): Keys {
  const encoder = new ValueEncoder();
  for (const key of keys) {
    const cold = key?.cold ?? null;
    const object = key?.seenObject ?? null;
    if (cold !== null) yield isLost(cold) ? key : referringKey(key!, { kind: "cold", cold });
    else if (object === null || object.pagedBytes < pagedBytesMin) yield key;
    else yield* storedTables(new DetachedKey(key!, ""), object.fork(), tier, encoder);
  }
}

/** Stores the pages of `fork`, and frees it. Yields the key with its tables. */
function* storedTables(
  head: KeyHead,
  fork: ObjectValue,
  { pages, store }: Tier,
  encoder: ValueEncoder,
): Keys {
  try {
    attachValue(fork, pages);
    let bytes = 0;
    for (const page of pagesOf(fork)) {
      bytes += page.stored === 0 ? page.length : lookedAtBytes;
      pages.store(page);
      if (bytes < storedBytesPerStep) continue;
      bytes = 0;
      store.keepUp();
      yield null;
    }
    const form = recordOf(fork).snapshot.formOf(fork);
    const pieces = (): Generator<Buffer, void, void> =>
      encoder.tablePieces(fork, (page) => pages.store(page));
    let length = 0;
    let text = "";
    for (const piece of pieces()) {
      if (length > 0) yield null;
      length += piece.length;
      text = length < longBytesMax ? text + piece.latin1Slice() : "";
    }
    // A text of that length fills its chunk, so it is written before the next key is asked for.
    yield keyWithTables(head, form, length < longBytesMax ? text : new RepeatedText(length, pieces()));
  } finally {
    freeValue(fork);
  }
}

/** A text that is made a second time while it is written, because its length precedes it. It can be read once, from its start on. */
class RepeatedText implements LongText {
  readonly length: number;
  readonly #pieces: Iterator<Buffer, void, void>;
  #offset = 0;
  #ahead = "";

  constructor(length: number, pieces: Iterator<Buffer, void, void>) {
    this.length = length;
    this.#pieces = pieces;
  }

  slice(from: number, to: number): string {
    assert(from === this.#offset, "a text that is read in order");
    while (this.#ahead.length < to - from) {
      const piece = this.#pieces.next();
      assert(piece.done !== true, "the same tables in both passes");
      this.#ahead += piece.value.latin1Slice();
    }
    const text = this.#ahead.slice(0, to - from);
    this.#ahead = this.#ahead.slice(to - from);
    this.#offset = to;
    return text;
  }
}

/** Loads the keys that have references. Each page of the manifest has one user for the checkpoint, until the tier has found out which are needed. */
export class CheckpointLoader {
  readonly #keyspace: Keyspace;
  readonly #tier: Tier;
  /** The pages with the tables of cold values. The users that these tables are have yet to be counted. */
  readonly #tables = new Set<number>();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#tier = keyspace.tier!;
  }

  /** For `KeyspaceLoader.referred`. */
  readonly restore = (loading: LoadingKey, reference: Reference): void => {
    const tier = this.#tier;
    if (reference.kind === "unchanged") throw damaged("it is a difference");
    if (reference.kind === "tables") {
      for (const number of storedPagesIn(reference.bytes)) this.#requirePage(number);
      return restoreKey(loading, decodeColdTables(reference.form, reference.bytes, tier.pages));
    }
    if (reference.kind === "lost") return restoreLost(loading, reference.form);
    const { cold } = reference;
    const database = this.#keyspace.db(loading.database.index);
    this.#requirePage(cold.stored);
    database.tieredIn(tier);
    if (!database.restore(loading.key, loading.accessedMs, cold)) throw damaged("duplicate key");
    if (cold.hasPages) this.#tables.add(cold.stored);
  };

  #requirePage(number: number): void {
    if (this.#tier.store.usersOf(number) === 0) throw damaged("its manifest lacks a page");
  }

  /** All keys are loaded; `numbers` are the pages of the manifest. */
  finish(numbers: Uint32Array[]): void {
    this.#tier.tables.settleLater(this.#tables, numbers);
  }
}
