// The set type's record in the table of value types.

import { oldestLevel } from "../../base/version.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import type { RedisDigest } from "../redis-digest.ts";
import { type CollectionRecord, oldestRdbVersion } from "../value-type.ts";
import { SetValue } from "./set-value.ts";
import { setFormats } from "./rdb-reader.ts";
import { dumpElementsSteps, packedSearchSteps, restoreElementsSteps } from "../collections/costs.ts";
import { batches } from "../command-text.ts";

const snapshotForm = 12;

export const setType: CollectionRecord<SetValue> = {
  level: oldestLevel,
  commandGroups: { set: "set" },
  eventClass: "s",
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => SetValue.read(reader) },
    readTables: (reader) => SetValue.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        yield* value.take("n");
        yield* value.packOr("t");
      },
    },
  },
  rdb: { formatOf: () => 2, versionOf: () => oldestRdbVersion, write: writeSet, readers: () => setFormats },
  digest: { typeNumber: 2, add: addSet },
  costs: { dump: dumpElementsSteps, restore: (set) => restoreElementsSteps(set, packedSearchSteps(set, 0)) },
  elementCommands: (key, set) => batches(["SADD", key], membersOf(set)),
  canGrowBy: (set, count, bytes) => set.hasRoomFor(count, bytes),
};

function* writeSet(output: RdbOutput, set: SetValue): Chunks {
  yield* output.length(set.size);
  for (let at = set.first(); at >= 0; at = set.next(at)) yield* output.string(set.memberAt(at));
}

function addSet(digest: RedisDigest, set: SetValue): void {
  for (let at = set.first(); at >= 0; at = set.next(at)) digest.toggle(set.memberAt(at));
}

function* membersOf(set: SetValue): Iterable<string> {
  for (let at = set.first(); at >= 0; at = set.next(at)) yield set.memberAt(at);
}
