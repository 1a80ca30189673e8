// The Top-K type's record in the table of value types. In RDB files and DUMP payloads a sketch is a value of RedisBloom, with these parts:
//
//   k, width, depth, decay, the buckets as a string
//   the heap as a string; for each place   fingerprint: 4   length of the item: 4   unused: 8   count: 4   unused: 4
//   for each place, the item and a zero byte as a string

import { sketchesLevel } from "../../base/version.ts";
import { moduleValueFacts } from "../module-value.ts";
import {
  readBytesPart,
  readDoublePart,
  readTextPart,
  readUnsignedPart,
  writeDoublePart,
  writeStringPart,
  writeUnsignedPart,
} from "../rdb/module-parts.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { restoringCommands, sketchCosts } from "../sketches/record-facts.ts";
import { readRowPart, sketchBytesMax, writeRowPart } from "../sketches/rows.ts";
import type { CollectionRecord } from "../value-type.ts";
import { bucketBytes, dataBytesFor, fingerprintOf, isSound, TopK } from "./top-k.ts";

const snapshotForm = 52;
const placeBytes = 24;
const countOffset = 16;
const placesPerPiece = 1024;
const headerSteps = 1500;
const stepsPerPlace = 500;

export const topKType: CollectionRecord<TopK> = {
  level: sketchesLevel,
  noun: "Top-K sketch",
  commandGroups: { topk: "topk" },
  ...moduleValueFacts({
    name: "TopK-TYPE",
    versions: { oldest: 0, written: 0, newest: 0 },
    lacksCopy: true,
    write: writeSketch,
    read: readSketch,
  }),
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => TopK.read(reader) },
    readTables: (reader) => TopK.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        yield* value.take("nnnn");
        yield* value.repeated("t");
        yield* value.repeated("nnt");
      },
    },
  },
  costs: sketchCosts<TopK>(({ settings }) => headerSteps + settings.k * stepsPerPlace),
  elementCommands: restoringCommands,
};

function* writeSketch(output: RdbOutput, sketch: TopK): Chunks {
  const { decay, depth, k, width } = sketch.settings;
  for (const number of [k, width, depth]) yield* writeUnsignedPart(output, number);
  yield* writeDoublePart(output, decay);
  yield* writeRowPart(output, sketch.buckets);
  yield* writeStringPart(output, k * placeBytes, piecesOfHeap(sketch));
  for (let index = 0; index < k; index++) {
    const item = sketch.heap.itemAt(index) ?? "";
    yield* writeStringPart(output, item.length + 1, [item, "\0"]);
  }
}

function* piecesOfHeap({ heap, settings }: TopK): Generator<string, void, void> {
  for (let from = 0; from < settings.k; from += placesPerPiece) {
    const bytes = Buffer.alloc(Math.min(placesPerPiece, settings.k - from) * placeBytes);
    for (let at = 0, index = from; at < bytes.length; at += placeBytes, index++) {
      const item = heap.itemAt(index);
      if (item === null) continue;
      bytes.writeUInt32LE(fingerprintOf(item), at);
      bytes.writeUInt32LE(item.length, at + 4);
      bytes.writeUInt32LE(heap.countAt(index), at + countOffset);
    }
    yield bytes.latin1Slice();
  }
}

function* readSketch(input: RdbInput): Steps<TopK | null> {
  const settings = {
    k: yield* readUnsignedPart(input),
    width: yield* readUnsignedPart(input),
    depth: yield* readUnsignedPart(input),
    decay: yield* readDoublePart(input),
  };
  if (input.exceeds(dataBytesFor(settings) === Infinity) || !isSound(settings)) return null;
  input.checkMemory(dataBytesFor(settings));
  const buckets = yield* readRowPart(input, settings.width * settings.depth * bucketBytes);
  if (buckets === null) return null;
  const places = Buffer.from(yield* readBytesPart(input));
  if (places.length !== settings.k * placeBytes) return null;
  const sketch = new TopK(settings, buckets);
  for (let index = 0; index < settings.k; index++) {
    const text = yield* readTextPart(input);
    if (!text.endsWith("\0")) return null;
    const item = text.slice(0, -1);
    const isVacant = item === "" && places.readUInt32LE(index * placeBytes) !== fingerprintOf(item);
    // RedisBloom cuts an item at its first zero byte, so two of them can have become equal.
    if (isVacant || sketch.heap.has(item)) continue;
    sketch.heap.put({ index, count: places.readUInt32LE(index * placeBytes + countOffset), item });
    if (input.exceeds(sketch.dataBytes > sketchBytesMax)) return null;
  }
  return sketch;
}
