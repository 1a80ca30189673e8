// The list type's record in the table of value types.

import { oldestLevel } from "../../base/version.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import type { RedisDigest } from "../redis-digest.ts";
import { type CollectionRecord, oldestRdbVersion } from "../value-type.ts";
import { ListValue } from "./list-value.ts";
import { listFormats } from "./rdb-reader.ts";
import { dumpElementsSteps, restoreElementsSteps } from "../collections/costs.ts";
import { batches } from "../command-text.ts";

const snapshotForm = 8;

export const listType: CollectionRecord<ListValue> = {
  level: oldestLevel,
  commandGroups: { list: "list" },
  eventClass: "l",
  otherEvents: ["sortstore"],
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => ListValue.read(reader) },
    readTables: (reader) => ListValue.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        const count = yield* value.count();
        yield* value.take("n");
        for (let left = count; left > 0; left--) yield* value.take("nt");
      },
    },
  },
  rdb: { formatOf: () => 1, versionOf: () => oldestRdbVersion, write: writeList, readers: () => listFormats },
  digest: { typeNumber: 1, add: addList },
  costs: { dump: dumpElementsSteps, restore: (list) => restoreElementsSteps(list, 0) },
  elementCommands: (key, list) => batches(["RPUSH", key], elementsOf(list)),
};

function* writeList(output: RdbOutput, list: ListValue): Chunks {
  yield* output.length(list.size);
  for (const element of elementsOf(list)) yield* output.string(element);
}

function addList(digest: RedisDigest, list: ListValue): void {
  for (const element of elementsOf(list)) digest.chain(element);
}

function* elementsOf(list: ListValue): Iterable<string> {
  const place = list.placeAt(0);
  for (let left = list.size; left > 0; left--, place.forward()) yield place.text;
}
