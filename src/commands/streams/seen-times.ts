// The seen-times that a leader has not logged yet (keyspace/seen-times.ts): how reads show them, and the command that logs one.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { deferredPopsLevel } from "../../base/version.ts";
import { dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { SeenTime } from "../../keyspace/seen-times.ts";
import { errors } from "../../resp/errors.ts";
import { freeValue } from "../../values/pages/forkable.ts";
import type { StreamConsumer, StreamGroup } from "../../values/stream/stream-group.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import type { Value } from "../../values/value.ts";
import { holds } from "../typed-entry.ts";
import { changeUnwatched } from "../../keyspace/key-marks.ts";

/** When a consumer of the stream `key` last asked for something. Before a logged command, the leader has logged what it knows. */
export function seenMsOf(
  { dbIndex, isLogged, keyspace }: DataContext,
  key: string,
  group: StreamGroup,
  { name, seenMs }: StreamConsumer,
): number {
  if (isLogged || keyspace.seenTimes.isEmpty) return seenMs;
  return Math.max(seenMs, keyspace.seenTimes.of({ dbIndex, key, group: group.name, consumer: name }));
}

/** Calls `read` with the value of `key`, or with a temporary copy whose consumers have the times of `seenMsOf`. */
export function withSeenTimes<Result>(
  context: DataContext,
  key: string,
  value: Value,
  read: (value: Value) => Result,
): Result {
  if (context.isLogged || context.keyspace.seenTimes.isEmpty || !(value instanceof StreamValue))
    return read(value);
  const copy = value.fork();
  try {
    for (const group of copy.groups.from())
      for (const consumer of group.consumers.from())
        consumer.seenMs = seenMsOf(context, key, group, consumer);
    return read(copy);
  } finally {
    freeValue(copy);
  }
}

/** The RAFT.SEEN for a time. It is sent in the database of the key. */
export function seenArgs({ consumer, group, key, seenMs }: SeenTime): readonly string[] {
  return [seenCommand.name, key, group, consumer, String(seenMs)];
}

export const seenCommand = dataCommand({
  name: "raft.seen",
  event: "",
  summary: "Internal: records when a consumer of a stream has asked for entries and got none.",
  since: "0.19.0",
  level: deferredPopsLevel,
  group: "raft",
  complexity: "O(log N) with N consumers",
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  keys: ["RW update"],
  syntax: "key group consumer unix-time-milliseconds:unix-time",
  run({ db, keyspace, nowMs, reply }, [, key = "", group = "", name = "", time = ""]) {
    const seenMs = parseSafeInteger(time);
    if (seenMs === null) return reply.error(errors.notAnInteger);
    const entry = db.find(key);
    if (entry === undefined || !holds(entry, StreamValue)) return reply.integer(0);
    const consumer = entry.value.groups.find({ name: group })?.consumers.find({ name });
    if (consumer === undefined || consumer.seenMs >= seenMs) return reply.integer(0);
    // RAFT.RESET_TIME may have set the clock back.
    consumer.seenMs = Math.min(seenMs, nowMs);
    changeUnwatched(keyspace, db, entry);
    reply.integer(1);
  },
});
