// The Bloom filter type's record in the table of value types. In RDB files and DUMP payloads a filter is a value of RedisBloom, with these
// parts:
//
//   items, sub-filters, options, expansion (from version 4 on)
//   for each   capacity, error rate, hashes, bits per item, bits, exponent, the bits as a string, items

import { guaranteesLevel } from "../../base/version.ts";
import { moduleValueFacts } from "../module-value.ts";
import { PagedBytes } from "../pages/paged-bytes.ts";
import {
  readBytesPart,
  readDoublePart,
  readUnsignedPart,
  writeDoublePart,
  writeUnsignedPart,
} from "../rdb/module-parts.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { loadingCommands } from "../sketches/chunks.ts";
import { filterCosts } from "../sketches/record-facts.ts";
import { sketchBytesMax, writeRowPart } from "../sketches/rows.ts";
import type { CollectionRecord } from "../value-type.ts";
import { BloomFilter } from "./bloom-filter.ts";
import { encodeHeader, itemCountOf } from "./header.ts";
import { isSound, subFiltersMax } from "./sizing.ts";
import { SubFilter } from "./sub-filter.ts";

const snapshotForm = 36;
const expansionVersion = 4;

export const bloomType: CollectionRecord<BloomFilter> = {
  level: guaranteesLevel,
  noun: "Bloom filter",
  commandGroups: { bf: "bloom" },
  ...moduleValueFacts({
    name: "MBbloom--",
    versions: { oldest: 2, written: expansionVersion, newest: expansionVersion },
    lacksCopy: true,
    compared: "payload",
    write: writeFilter,
    read: readFilter,
  }),
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => BloomFilter.read(reader) },
    readTables: (reader) => BloomFilter.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        yield* value.take("t");
        yield* value.repeated("t");
      },
    },
  },
  costs: filterCosts,
  elementCommands: (key, filter) => loadingCommands(["BF.LOADCHUNK", key], encodeHeader(filter), filter.rows),
};

function* writeFilter(output: RdbOutput, filter: BloomFilter): Chunks {
  for (const number of [itemCountOf(filter), filter.subFilters.length, filter.options, filter.expansion])
    yield* writeUnsignedPart(output, number);
  for (const subFilter of filter.subFilters) {
    const { count, shape } = subFilter;
    yield* writeUnsignedPart(output, shape.capacity);
    yield* writeDoublePart(output, shape.errorRate);
    yield* writeUnsignedPart(output, shape.hashes);
    yield* writeDoublePart(output, shape.bitsPerItem);
    yield* writeUnsignedPart(output, 8 * shape.bytes);
    yield* writeUnsignedPart(output, shape.exponent);
    yield* writeRowPart(output, subFilter.bits);
    yield* writeUnsignedPart(output, count);
  }
}

/** Each sub-filter is checked before its bits are read. */
function* readFilter(input: RdbInput, version: number): Steps<BloomFilter | null> {
  const itemCount = yield* readUnsignedPart(input);
  const length = yield* readUnsignedPart(input);
  const options = yield* readUnsignedPart(input);
  const expansion = version >= expansionVersion ? yield* readUnsignedPart(input) : 2;
  if (length > subFiltersMax) return null;
  const subFilters: SubFilter[] = [];
  let bitBytes = 0;
  while (subFilters.length < length) {
    const shape = {
      capacity: yield* readUnsignedPart(input),
      errorRate: yield* readDoublePart(input),
      hashes: yield* readUnsignedPart(input),
      bitsPerItem: yield* readDoublePart(input),
      bytes: (yield* readUnsignedPart(input)) / 8,
      exponent: yield* readUnsignedPart(input),
    };
    bitBytes += shape.bytes;
    if (!isSound({ options, expansion, subFilters: [{ shape, count: 0 }] })) return null;
    if (input.exceeds(bitBytes > sketchBytesMax)) return null;
    input.checkMemory(bitBytes);
    const bytes = yield* readBytesPart(input);
    if (bytes.length !== shape.bytes) return null;
    const bits = new PagedBytes(shape.bytes);
    bits.write(0, bytes);
    subFilters.push(new SubFilter(shape, yield* readUnsignedPart(input), bits));
  }
  const header = { options, expansion, subFilters };
  return isSound(header) && itemCountOf(header) === itemCount ? BloomFilter.from(header, subFilters) : null;
}
