// The count-min sketch type's record in the table of value types. In RDB files and DUMP payloads a sketch is a value of RedisBloom, with these
// parts:
//
//   width, depth, total, the counters as a string

import { sketchesLevel } from "../../base/version.ts";
import { moduleValueFacts } from "../module-value.ts";
import { readUint64Part, readUnsignedPart, writeUnsignedPart } from "../rdb/module-parts.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { restoringCommands, sketchCosts } from "../sketches/record-facts.ts";
import { readRowPart, sketchBytesMax, writeRowPart } from "../sketches/rows.ts";
import type { CollectionRecord } from "../value-type.ts";
import { counterBytes, CountMinSketch, dataBytesFor } from "./count-min-sketch.ts";

const snapshotForm = 48;
const headerSteps = 600;

export const countMinType: CollectionRecord<CountMinSketch> = {
  level: sketchesLevel,
  noun: "count-min sketch",
  commandGroups: { cms: "cms" },
  ...moduleValueFacts({
    name: "CMSk-TYPE",
    versions: { oldest: 0, written: 0, newest: 0 },
    lacksCopy: true,
    compared: "payload",
    write: writeSketch,
    read: readSketch,
  }),
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => CountMinSketch.read(reader) },
    readTables: (reader) => CountMinSketch.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        yield* value.take("nnnn");
        yield* value.repeated("t");
      },
    },
  },
  costs: sketchCosts(() => headerSteps),
  elementCommands: restoringCommands,
};

function* writeSketch(output: RdbOutput, { counters, depth, total, width }: CountMinSketch): Chunks {
  for (const number of [width, depth, total]) yield* writeUnsignedPart(output, number);
  yield* writeRowPart(output, counters);
}

function* readSketch(input: RdbInput): Steps<CountMinSketch | null> {
  const grid = { width: yield* readUnsignedPart(input), depth: yield* readUnsignedPart(input) };
  const total = yield* readUint64Part(input);
  if (grid.width === 0 || grid.depth === 0 || input.exceeds(dataBytesFor(grid) > sketchBytesMax)) return null;
  input.checkMemory(dataBytesFor(grid));
  const counters = yield* readRowPart(input, grid.width * grid.depth * counterBytes);
  return counters === null ? null : new CountMinSketch(grid, total, counters);
}
