// The position of the last message from each shard, in snapshots and digests.

import {
  anyInteger,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import type { Keyspace } from "../keyspace.ts";

/** Pauses after each shard. */
export function* writeLastMessages({ shard }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.number(shard!.lastMessages.size);
  for (const [source, { index, ordinal }] of shard!.lastMessages) {
    writer.text(source);
    writer.number(index);
    writer.number(ordinal);
    yield;
  }
}

/** Reads what `writeLastMessages` wrote into a keyspace that has its shard. */
export function* readLastMessages(first: PartReader, { shard }: Keyspace): PartSteps<void> {
  if (shard === null) throw first.damage("positions of messages without a shard");
  let reader = first;
  for (let count = reader.integer("count of shards", 1, Number.MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const source = reader.text();
    shard.lastMessages.set(source, {
      index: anyInteger(reader, "index"),
      ordinal: anyInteger(reader, "ordinal"),
    });
  }
}
