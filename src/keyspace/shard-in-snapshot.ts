// Whose slots a snapshot has, without its keys.

import type { Pins } from "../shard-state/pins.ts";
import type { PartSteps } from "./collections/collection.ts";
import type { Shard } from "../shard-state/shard.ts";
import { Keyspace } from "./keyspace.ts";
import type { StatePart } from "./part-table.ts";
import { readPins } from "./pins-part.ts";
import { readShard } from "./shard-part.ts";
import { ChunkReader, LongTexts } from "./snapshot-chunk.ts";

/** What the state of these chunks knows of slots; null where its cluster has all of them. Throws a SnapshotFormatError. */
export function shardIn(chunks: Iterable<Uint8Array>): Shard | null {
  return withPart(chunks, "shard", readShard).shard;
}

/** The pinned databases of that state. Throws a SnapshotFormatError. */
export function pinsIn(chunks: Iterable<Uint8Array>): Pins {
  return withPart(chunks, "pins", readPins).pins;
}

function withPart(chunks: Iterable<Uint8Array>, kind: string, read: StatePart["read"]): Keyspace {
  const keyspace = new Keyspace(0);
  let texts = new LongTexts();
  let steps: PartSteps<void> | null = null;
  for (const chunk of chunks) {
    const reader = new ChunkReader(chunk, texts);
    if (reader.kind === "text") texts.add(reader);
    else if (reader.kind !== kind) texts = new LongTexts();
    else if (steps !== null) steps.next(reader);
    else {
      steps = read(reader, keyspace);
      steps.next();
    }
  }
  return keyspace;
}
