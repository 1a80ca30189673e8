// Reads a snapshot's shard, pins and definitions without loading its keys.

import type { Pins } from "../../shard-state/pins.ts";
import type { PartSteps } from "../../values/collections/collection.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { Keyspace } from "../keyspace.ts";
import { stateParts } from "./part-table.ts";
import { ChunkReader, LongTexts } from "./snapshot-chunk.ts";

/** The shard state in these chunks, with its cross-shard transactions; null for an unsharded cluster. Throws a SnapshotFormatError. */
export function shardIn(chunks: Iterable<Uint8Array>): Shard | null {
  return withParts(chunks, ["shard", "transactions"]).shard;
}

/** The pinned databases of that state. Throws a SnapshotFormatError. */
export function pinsIn(chunks: Iterable<Uint8Array>): Pins {
  return withParts(chunks, ["pins"]).pins;
}

/** A keyspace with only the feeds, indexes and aliases of that state, and the versions of its definitions. Throws a SnapshotFormatError. */
export function definitionsIn(chunks: Iterable<Uint8Array>): Keyspace {
  return withParts(chunks, ["feeds", "indexes", "word-lists", "editions"]);
}

function withParts(chunks: Iterable<Uint8Array>, kinds: readonly string[]): Keyspace {
  const keyspace = new Keyspace(0);
  const begun = new Map<string, PartSteps<void>>();
  let texts = new LongTexts();
  for (const chunk of chunks) {
    const reader = new ChunkReader(chunk, texts);
    const { kind } = reader;
    if (kind === "text") texts.add(reader, null);
    else if (!kinds.includes(kind)) texts = new LongTexts();
    else if (begun.has(kind)) begun.get(kind)!.next(reader);
    else {
      const steps = stateParts.find((part) => part.kind === kind)!.read(reader, keyspace, stateParts);
      begun.set(kind, steps);
      steps.next();
    }
  }
  return keyspace;
}
