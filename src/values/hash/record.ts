// The hash type's record in the table of value types.

import { uint64Max } from "../../base/numbers/uint64.ts";
import { oldestLevel } from "../../base/version.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { addPair, type RedisDigest } from "../redis-digest.ts";
import { type CollectionRecord, oldestRdbVersion } from "../value-type.ts";
import { HashValue } from "./hash-value.ts";
import { boundedDeadline, hashFormats, redisHashFormats, valkeyHashFormats } from "./rdb-reader.ts";
import {
  dumpElementsSteps,
  packedSearchSteps,
  restoreElementsSteps,
  stepsPerObject,
} from "../collections/costs.ts";
import { hashCommands } from "./rebuilding.ts";

const snapshotForm = 16;

export const hashType: CollectionRecord<HashValue> = {
  level: oldestLevel,
  commandGroups: { hash: "hash" },
  eventClass: "h",
  otherEvents: ["hexpired"],
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => HashValue.read(reader) },
    readTables: (reader) => HashValue.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        yield* value.packOr("tt");
        yield* value.repeated("tn");
      },
    },
  },
  rdb: {
    // TTLs of fields need Redis 7.4.
    formatOf: (hash) => (hasFieldTtls(hash) ? 24 : 4),
    versionOf: (hash) => (hasFieldTtls(hash) ? 12 : oldestRdbVersion),
    write: writeHash,
    readers: ({ writer }) => ({
      ...hashFormats,
      ...(writer === "redis" ? redisHashFormats : valkeyHashFormats),
    }),
  },
  digest: { typeNumber: 4, add: addHash },
  costs: {
    copyObjects: fieldTtlSteps,
    dump: (hash) => dumpElementsSteps(hash) + fieldTtlSteps(hash),
    restore: (hash) => restoreElementsSteps(hash, packedSearchSteps(hash, 0)) + 2 * fieldTtlSteps(hash),
  },
  elementCommands: hashCommands,
  canGrowBy: (hash, count, bytes) => hash.hasRoomFor(count, bytes),
};

function hasFieldTtls({ deadlines }: HashValue): boolean {
  return deadlines !== null && deadlines.size > 0;
}

/** With TTLs of fields, the earliest expiry time goes first, and the others are offsets from it. */
function* writeHash(output: RdbOutput, hash: HashValue): Chunks {
  const deadlines = hasFieldTtls(hash) ? hash.deadlines : null;
  const earliestMs = boundedDeadline(deadlines?.earliestMs ?? 0, output.level);
  if (deadlines !== null) yield* output.int64(earliestMs);
  yield* output.length(hash.size);
  for (let at = hash.first(); at >= 0; at = hash.next(at)) {
    if (deadlines !== null) {
      const expiryMs = boundedDeadline(deadlines.of(hash.fieldAt(at)), output.level);
      const offsetMs = expiryMs === 0 ? 0 : expiryMs - earliestMs + 1;
      yield* output.uint64(offsetMs < 2 ** 64 ? offsetMs : uint64Max);
    }
    yield* output.string(hash.fieldAt(at));
    yield* output.string(hash.valueAt(at));
  }
}

function addHash(digest: RedisDigest, hash: HashValue): void {
  for (let at = hash.first(); at >= 0; at = hash.next(at)) {
    const field = hash.fieldAt(at);
    addPair(digest, field, hash.valueAt(at), (hash.deadlines?.of(field) ?? 0) > 0);
  }
}

function fieldTtlSteps({ deadlines }: HashValue): number {
  return (deadlines?.size ?? 0) * stepsPerObject;
}
