// The sorted set type's record in the table of value types.

import { formatByGrisu } from "../../base/numbers/grisu-digits.ts";
import { oldestLevel } from "../../base/version.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { addPair, type RedisDigest } from "../redis-digest.ts";
import { type CollectionRecord, oldestRdbVersion } from "../value-type.ts";
import { SortedSetValue } from "./sorted-set-value.ts";
import { sortedSetFormats } from "./rdb-reader.ts";
import { formatDouble } from "../../base/numbers/format-double.ts";
import { dumpElementsSteps, packedSearchSteps, restoreElementsSteps } from "../collections/costs.ts";
import { batches } from "../command-text.ts";
import { orderSteps } from "./costs.ts";

const snapshotForm = 20;

export const sortedSetType: CollectionRecord<SortedSetValue> = {
  level: oldestLevel,
  commandGroups: { "sorted-set": "sortedset", geo: "geo" },
  eventClass: "z",
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => SortedSetValue.read(reader) },
    readTables: (reader) => SortedSetValue.readTables(reader),
    layouts: { [snapshotForm]: (value) => value.packOr("tn") },
  },
  rdb: {
    formatOf: () => 5,
    versionOf: () => oldestRdbVersion,
    write: writeSortedSet,
    readers: () => sortedSetFormats,
  },
  digest: { typeNumber: 3, add: addSortedSet },
  costs: {
    dump: dumpElementsSteps,
    restore: (set) => restoreElementsSteps(set, packedSearchSteps(set, 0) + orderSteps(set) / 4),
  },
  elementCommands: (key, set) => batches(["ZADD", key], scoresAndMembersOf(set)),
  canGrowBy: (set, count, bytes) => set.hasRoomFor(count, bytes),
};

/** Highest score first, as Redis writes it: then it loads fastest. */
function* writeSortedSet(output: RdbOutput, set: SortedSetValue): Chunks {
  yield* output.length(set.size);
  const place = set.placeAt(set.size - 1);
  for (let left = set.size; left > 0; left--) {
    yield* output.string(place.member);
    yield* output.double(place.score);
    place.back();
  }
}

function addSortedSet(digest: RedisDigest, set: SortedSetValue): void {
  for (let at = set.first(); at >= 0; at = set.next(at)) {
    addPair(digest, set.memberAt(at), formatByGrisu(set.scoreAt(at)));
  }
}

function* scoresAndMembersOf(set: SortedSetValue): Iterable<string> {
  const place = set.placeAt(0);
  for (let left = set.size; left > 0; left--, place.forward())
    yield* [formatDouble(place.score), place.member];
}
