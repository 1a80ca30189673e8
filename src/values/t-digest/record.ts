// The t-digest type's record in the table of value types. In RDB files and DUMP payloads a digest is compressed, and a value of RedisBloom
// with these parts:
//
//   doubles    compression, minimum, maximum
//   integers   capacity, merged nodes, unmerged nodes, compressions
//   doubles    merged weight, unmerged weight, the means of the merged nodes, their weights

import { sketchesLevel } from "../../base/version.ts";
import { moduleValueFacts } from "../module-value.ts";
import { readDoublePart, readUnsignedPart, writeDoublePart, writeUnsignedPart } from "../rdb/module-parts.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import { type Chunks, noBytes, type RdbOutput } from "../rdb/rdb-output.ts";
import { sketchCosts } from "../sketches/record-facts.ts";
import type { CollectionRecord } from "../value-type.ts";
import { compressionMax, Header, nodeBytes, weightLimit } from "./header.ts";
import { dataBytesFor, TDigest } from "./t-digest.ts";

const snapshotForm = 56;
const headerSteps = 4000;
const stepsPerNode = 200;

export const tDigestType: CollectionRecord<TDigest> = {
  level: sketchesLevel,
  noun: "t-digest",
  commandGroups: { tdigest: "tdigest" },
  ...moduleValueFacts({
    name: "TDIS-TYPE",
    versions: { oldest: 0, written: 0, newest: 0 },
    lacksCopy: true,
    write: writeDigest,
    read: readDigest,
  }),
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => TDigest.read(reader) },
    readTables: (reader) => TDigest.readTables(reader),
    layouts: {
      *[snapshotForm](value) {
        yield* value.take("nnnnnnn");
        yield* value.repeated("nn");
      },
    },
  },
  costs: sketchCosts(({ size }) => headerSteps + size * stepsPerNode),
};

/** A single observation is written as merged, because the format has no place for an unmerged node. */
function* writeDigest(output: RdbOutput, digest: TDigest): Chunks {
  output.memory?.add(digest.size * nodeBytes);
  const steps = digest.compressed();
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) yield noBytes;
  const { header, nodes } = step.value;
  const { capacity, compression, compressionCount, max, min, nodeCount, weight } = header;
  for (const number of [compression, min, max]) yield* writeDoublePart(output, number);
  for (const count of [capacity, nodeCount, 0, compressionCount]) yield* writeUnsignedPart(output, count);
  for (const number of [weight, 0]) yield* writeDoublePart(output, number);
  for (let node = 0; node < nodeCount; node++) yield* writeDoublePart(output, nodes[2 * node]!);
  for (let node = 0; node < nodeCount; node++) yield* writeDoublePart(output, nodes[2 * node + 1]!);
}

function* readDigest(input: RdbInput): Steps<TDigest | null> {
  const compression = yield* readDoublePart(input);
  if (!Number.isInteger(compression) || compression < 1 || input.exceeds(compression > compressionMax))
    return null;
  const header = new Header(compression);
  header.min = yield* readDoublePart(input);
  header.max = yield* readDoublePart(input);
  const capacity = yield* readUnsignedPart(input);
  const mergedCount = yield* readUnsignedPart(input);
  const unmergedCount = yield* readUnsignedPart(input);
  header.compressionCount = yield* readUnsignedPart(input);
  // The weights are those of the nodes.
  for (let left = 2; left > 0; left--) yield* readDoublePart(input);
  if (capacity !== header.capacity || mergedCount > capacity) return null;
  if (unmergedCount > (mergedCount === 0 ? 1 : 0) || !Number.isSafeInteger(header.compressionCount))
    return null;
  if (!Number.isFinite(header.min) || !Number.isFinite(header.max)) return null;
  input.checkMemory(dataBytesFor(header));
  const digest = new TDigest(header);
  if (!(yield* readNodes(input, digest, mergedCount))) return null;
  // RedisBloom leaves out the node of a single observation, which is also the minimum.
  if (unmergedCount === 1) digest.addAll([header.min], input.budget);
  return digest;
}

/** False if they are malformed. */
function* readNodes(input: RdbInput, digest: TDigest, count: number): Steps<boolean> {
  const { header } = digest;
  const means: number[] = [];
  while (means.length < count) means.push(yield* readDoublePart(input));
  for (const mean of means) {
    const weight = yield* readDoublePart(input);
    // Where RedisBloom has loaded a single observation itself, it has a node without weight.
    if (weight === 0) continue;
    if (!Number.isFinite(mean) || !Number.isInteger(weight) || weight < 0) return false;
    digest.setNode(header.nodeCount++, mean, weight);
    header.mergedWeight += weight;
  }
  header.mergedCount = header.nodeCount;
  return header.mergedWeight < weightLimit;
}
