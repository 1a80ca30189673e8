// The cuckoo filter type's record in the table of value types. In RDB files and DUMP payloads a filter is a value of RedisBloom, with these
// parts:
//
//   sub-filters, buckets, items, deletions, bucket size, kicks, expansion
//   for each   buckets, the slots as a string

import { sketchesLevel } from "../../base/version.ts";
import { moduleValueFacts } from "../module-value.ts";
import type { PagedBytes } from "../pages/paged-bytes.ts";
import { readUnsignedPart, writeUnsignedPart } from "../rdb/module-parts.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { loadingCommands } from "../sketches/chunks.ts";
import { filterCosts } from "../sketches/record-facts.ts";
import { readRowPart, writeRowPart } from "../sketches/rows.ts";
import type { CollectionRecord } from "../value-type.ts";
import { CuckooFilter } from "./cuckoo-filter.ts";
import { dataBytesFor, encodeHeader, isSound } from "./header.ts";

const snapshotForm = 44;

export const cuckooType: CollectionRecord<CuckooFilter> = {
  level: sketchesLevel,
  noun: "cuckoo filter",
  commandGroups: { cf: "cuckoo" },
  ...moduleValueFacts({
    name: "MBbloomCF",
    versions: { oldest: 4, written: 4, newest: 4 },
    lacksCopy: true,
    compared: "payload",
    write: writeFilter,
    read: readFilter,
  }),
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => CuckooFilter.read(reader) },
    readTables: (reader) => CuckooFilter.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        yield* value.take("t");
        yield* value.repeated("t");
      },
    },
  },
  costs: filterCosts,
  elementCommands: (key, filter) => loadingCommands(["CF.LOADCHUNK", key], encodeHeader(filter), filter.rows),
};

function* writeFilter(output: RdbOutput, filter: CuckooFilter): Chunks {
  const { bucketCount, bucketSize, expansion, kickLimit } = filter.settings;
  const counts = [filter.subFilterCount, bucketCount, filter.itemCount, filter.deletionCount];
  for (const number of [...counts, bucketSize, kickLimit, expansion])
    yield* writeUnsignedPart(output, number);
  for (const row of filter.rows) {
    yield* writeUnsignedPart(output, row.length / bucketSize);
    yield* writeRowPart(output, row);
  }
}

function* readFilter(input: RdbInput): Steps<CuckooFilter | null> {
  const subFilterCount = yield* readUnsignedPart(input);
  const bucketCount = yield* readUnsignedPart(input);
  const itemCount = yield* readUnsignedPart(input);
  const deletionCount = yield* readUnsignedPart(input);
  const settings = {
    bucketCount,
    bucketSize: yield* readUnsignedPart(input),
    kickLimit: yield* readUnsignedPart(input),
    expansion: yield* readUnsignedPart(input),
  };
  const header = { settings, itemCount, deletionCount, subFilterCount };
  if (!isSound(header)) return null;
  const dataBytes = dataBytesFor(settings, subFilterCount);
  if (input.exceeds(dataBytes === Infinity)) return null;
  input.checkMemory(dataBytes);
  const rows: PagedBytes[] = [];
  for (let buckets = bucketCount; rows.length < subFilterCount; buckets *= settings.expansion) {
    if ((yield* readUnsignedPart(input)) !== buckets) return null;
    const row = yield* readRowPart(input, buckets * settings.bucketSize);
    if (row === null) return null;
    rows.push(row);
  }
  return new CuckooFilter(header, rows);
}
