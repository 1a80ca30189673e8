// Writes and loads the keys of a checkpoint: a snapshot that refers to the cold values and pages in the tier (references.ts). The pages that
// it refers to must not be freed before its manifest is written.

import { attachValue, freeValue, pagesOf } from "../../values/pages/forkable.ts";
import { pagedBytesMin } from "../../values/pages/page-sizes.ts";
import { recordOf } from "../../values/table.ts";
import type { WrittenKey } from "../key-entry.ts";
import type { Keyspace } from "../keyspace.ts";
import type { ObjectValue } from "../records/key-records.ts";
import type { Tier } from "../tier/tier.ts";
import { decodeColdTables, storedPagesIn, ValueEncoder } from "../tier/value-codec.ts";
import { stateParts } from "./part-table.ts";
import { DetachedKey, type KeyHead, keyWithTables, type Reference, referringKey } from "./references.ts";
import { damaged, type LongText } from "./snapshot-chunk.ts";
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
    else yield yield* storedTables(new DetachedKey(key!, ""), object.fork(), tier, encoder);
  }
}

/** Stores the pages of `fork`, and frees it. Returns the key with its tables. */
function* storedTables(
  head: KeyHead,
  fork: ObjectValue,
  { pages, store }: Tier,
  encoder: ValueEncoder,
): Generator<null, WrittenKey, void> {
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
    const tables = new PiecedText();
    for (const piece of encoder.tablePieces(fork, (page) => pages.store(page))) {
      if (tables.length > 0) yield null;
      tables.add(piece.latin1Slice());
    }
    return keyWithTables(head, form, tables);
  } finally {
    freeValue(fork);
  }
}

/** A text whose pieces are never joined, which would be one long step. */
class PiecedText implements LongText {
  length = 0;
  readonly #pieces: { readonly from: number; readonly text: string }[] = [];

  add(text: string): void {
    this.#pieces.push({ from: this.length, text });
    this.length += text.length;
  }

  slice(from: number, to: number): string {
    return this.#pieces
      .map((piece) => piece.text.slice(Math.max(0, from - piece.from), Math.max(0, to - piece.from)))
      .join("");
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
