// The stagings of incoming slot migrations (staging.ts) in snapshots and digests.
//
//   count, then for each:   id, slots, count and sum of each database's digest,
//                           count of chunks of the incoming key (-1 without one), those chunks,
//                           the chunks of its store's own snapshot, ""

import { bufferOf, bytesOf } from "../../base/byte-strings.ts";
import { formatSlots, parseSlots } from "../../shard-state/slots.ts";
import {
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import type { PageTable } from "../../values/pages/page-table.ts";
import { KeyDigest } from "../key-digest.ts";
import type { Keyspace } from "../keyspace.ts";
import { digestOfState } from "./digest.ts";
import { KeyspaceLoader } from "./snapshot-loader.ts";
import { IncomingKey } from "../incoming-key.ts";
import { Staging } from "../staging.ts";
import { chunksOfState } from "./snapshot-writer.ts";
import type { StatePart } from "./state-part.ts";

const { MAX_SAFE_INTEGER } = Number;

/** Writes the stagings as they are at its first pause, before which it writes nothing. They may change during the pauses. */
export function* writeStagings(
  { stagings }: Keyspace,
  writer: PartWriter,
  parts: readonly StatePart[],
): Generator<void, void, void> {
  const frozen = Array.from(stagings, ([id, { slots, digests, incoming, store }]) => {
    const rest = chunksOfState(store, parts);
    const sums = digests.flatMap(({ count, sum }) => [count, sum]);
    // Asking for the first chunk forks the store.
    return {
      id,
      slots,
      sums,
      incoming: incoming?.chunks.fork(),
      incomingCount: incoming?.chunkCount ?? -1,
      first: rest.next().value as Uint8Array,
      rest,
    };
  });
  try {
    yield;
    writer.number(frozen.length);
    for (const { id, slots, sums, incoming, incomingCount, first, rest } of frozen) {
      writer.text(id);
      writer.text(formatSlots(slots));
      for (const sum of sums) writer.number(sum);
      writer.number(incomingCount);
      yield;
      // As strings, which the runtime frees late, the chunks of a large key would take 100 MB.
      for (const chunk of chunksIn(incoming)) {
        writer.bulkSlice(chunk, 0, chunk.length);
        yield;
      }
      for (const chunks of [[first], rest])
        for (const chunk of chunks) {
          // An empty one is a pause here, and the end for the reader.
          if (chunk.length > 0) writer.bulkSlice(bufferOf(chunk), 0, chunk.length);
          yield;
        }
      writer.text("");
      yield;
    }
  } finally {
    for (const { incoming, rest } of frozen) {
      incoming?.free();
      rest.return();
    }
  }
}

/** Covers all that `writeStagings` writes. */
export function digestStagings(
  { stagings }: Keyspace,
  writer: PartWriter,
  parts: readonly StatePart[],
): void {
  for (const [id, { slots, digest, incoming, store }] of stagings) {
    for (const text of [id, formatSlots(slots), digest, digestOfState(store, parts)]) writer.text(text);
    writer.number(incoming?.chunkCount ?? -1);
    for (const chunk of chunksIn(incoming?.chunks)) writer.bulkSlice(chunk, 0, chunk.length);
  }
}

function* chunksIn(chunks: PageTable<Buffer> | undefined): Generator<Buffer, void, void> {
  for (const page of chunks?.pages() ?? []) yield page.read();
}

/** Reads what `writeStagings` wrote. */
export function* readStagings(
  first: PartReader,
  { stagings, tier }: Keyspace,
  parts: readonly StatePart[],
): PartSteps<void> {
  let reader = first;
  for (let count = reader.integer("count of stagings", 1, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const id = reader.text();
    const slots = parseSlots(reader.text());
    if (slots === null) throw reader.damage("a slot migration without slots");
    const staging = new Staging(slots);
    // The tier has to see its keys while they are loaded.
    stagings.set(id, staging);
    for (const at of staging.digests.keys()) {
      const keyCount = reader.integer("count of keys", 0, MAX_SAFE_INTEGER);
      staging.digests[at] = new KeyDigest(keyCount, reader.integer("digest", 0, MAX_SAFE_INTEGER));
    }
    const chunkCount = reader.integer("count of chunks", -1, MAX_SAFE_INTEGER);
    if (chunkCount >= 0) staging.receive(new IncomingKey());
    for (let left = chunkCount; left > 0; left--) {
      reader = yield* more(reader);
      staging.incoming?.add(reader.text(), tier);
    }
    const loader = new KeyspaceLoader(staging.store, parts);
    loader.tier = tier;
    for (;;) {
      reader = yield* more(reader);
      const chunk = reader.text();
      // Versions up to 0.19 have also written empty chunks before the end.
      if (chunk === "" && loader.hasEnded) break;
      if (chunk !== "") loader.load(bytesOf(chunk));
    }
    loader.finish();
  }
}
