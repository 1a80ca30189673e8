// Consumers come into being when they are first named.

import type { DataContext } from "../context.ts";
import { StreamConsumer, type StreamGroup } from "../../keyspace/collections/stream-group.ts";

/** The consumer of that name in a group of the stream `key`, made if there was none; it is seen now. */
export function consumerOf(
  { db, nowMs }: DataContext,
  key: string,
  group: StreamGroup,
  name: string,
): StreamConsumer {
  let consumer = group.consumers.find({ name });
  if (consumer === undefined) {
    consumer = new StreamConsumer(name, nowMs);
    group.addConsumer(consumer);
    db.notice(key, "xgroup-createconsumer");
  }
  consumer.seenMs = nowMs;
  return consumer;
}
