// The stream type's record in the table of value types.

import { oldestLevel } from "../../base/version.ts";
import type { ValueFormats } from "../rdb/value-format.ts";
import type { RedisDigest } from "../redis-digest.ts";
import type { CollectionRecord, RdbSource } from "../value-type.ts";
import { redisStreamFormats, streamFileFormats, streamFormats } from "./rdb-reader.ts";
import { streamFormOf, versionOfStreamForm, writeStream } from "./rdb-writer.ts";
import { collectStream, readStream, readStreamUnpaged } from "./stream-builder.ts";
import { StreamValue } from "./stream-value.ts";
import { scannedByte } from "../../base/step-costs.ts";
import { stepsPerObject } from "../collections/costs.ts";
import { streamCommands } from "./rebuilding.ts";

const snapshotForm = 24;
const extendedSnapshotForm = 28;
const stepsPerNode = 500;
const stepsPerRestoredEntry = 50;

export const streamType: CollectionRecord<StreamValue> = {
  level: oldestLevel,
  commandGroups: { stream: "stream" },
  eventClass: "t",
  snapshot: {
    formOf: (stream) => (stream.isExtended ? extendedSnapshotForm : snapshotForm),
    readers: { [snapshotForm]: readStream, [extendedSnapshotForm]: (reader) => readStream(reader, true) },
    readTables: (reader) => StreamValue.readTables(reader),
    readUnpaged: readStreamUnpaged,
    layouts: {
      [snapshotForm]: (value) => collectStream(value, false),
      [extendedSnapshotForm]: (value) => collectStream(value, true),
    },
  },
  rdb: {
    // A stream needs Redis 7.0; with idempotency records 8.6, and with released entries 8.8.
    formatOf: streamFormOf,
    versionOf: (stream) => versionOfStreamForm[streamFormOf(stream)],
    write: writeStream,
    readers: readersFor,
  },
  digest: { typeNumber: 6, add: addStream },
  costs: {
    copyObjects: objectSteps,
    dump: objectSteps,
    restore: (stream) =>
      stream.size * stepsPerRestoredEntry + stream.dataBytes * scannedByte + 2 * objectSteps(stream),
  },
  elementCommands: streamCommands,
};

function readersFor({ kind, writer }: RdbSource): ValueFormats {
  const shared = kind === "file" ? streamFileFormats : streamFormats;
  return writer === "redis" && kind !== "old-payload" ? { ...shared, ...redisStreamFormats } : shared;
}

function addStream(digest: RedisDigest, stream: StreamValue): void {
  for (const { ms, seq, fields } of stream.entries()) {
    digest.chain(`${ms}.${seq}`);
    for (const text of fields) digest.chain(text);
  }
}

/** For nodes, groups, consumers, pending entries and idempotency records. O(groups). */
function objectSteps(stream: StreamValue): number {
  let objects = 2 * (stream.idempotency?.recordCount ?? 0);
  for (const { consumers, pending } of stream.groups.from()) objects += 1 + consumers.size + pending.size;
  return objects * stepsPerObject + stream.nodeCount * stepsPerNode;
}
