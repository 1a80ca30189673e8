// The change feeds in snapshots and digests: each definition with its cursor, then the held events.

import {
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import { databaseCount } from "../database-count.ts";
import type { Keyspace } from "../keyspace.ts";
import { definitionText } from "./feed.ts";

const { MAX_SAFE_INTEGER } = Number;

/** Pauses after each feed and each key. */
export function* writeFeeds({ feeds }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.number(feeds.all.length);
  for (const feed of feeds.all) {
    const { key, sequence, idMs, idCount } = feed.cursor;
    writer.text(feed.name);
    writer.text(definitionText(feed));
    // No stream has the empty key.
    writer.text(key ?? "");
    for (const number of [sequence, idMs, idCount]) writer.number(number);
    yield;
  }
  writer.number(feeds.held.size);
  for (const { dbIndex, key, events } of feeds.held.values()) {
    writer.number(dbIndex);
    writer.text(key);
    writer.text(events.join(" "));
    yield;
  }
}

/** Reads what `writeFeeds` wrote into a keyspace without feeds. */
export function* readFeeds(first: PartReader, { definitions, feeds }: Keyspace): PartSteps<void> {
  let reader = first;
  for (let count = reader.integer("count of feeds", 1, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const name = reader.text();
    definitions.set("feed", name, reader.text());
    const cursor = feeds.get(name)?.cursor;
    if (cursor === undefined) throw reader.damage("invalid change feed");
    cursor.key = reader.text() || null;
    cursor.sequence = reader.integer("sequence number", 0, MAX_SAFE_INTEGER);
    cursor.idMs = reader.integer("time", 0, MAX_SAFE_INTEGER);
    cursor.idCount = reader.integer("count within a millisecond", 0, MAX_SAFE_INTEGER);
  }
  reader = yield* more(reader);
  for (let count = reader.integer("count of held keys", 0, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const dbIndex = reader.integer("database", 0, databaseCount - 1);
    const key = reader.text();
    feeds.held.set(`${dbIndex}:${key}`, { dbIndex, key, events: reader.text().split(" ") });
  }
}
