// Writes a collection into chunks of a few parts each and reads it back, as a snapshot does.

import { assert } from "../../../src/base/assert.ts";
import type {
  Collection,
  PartReader,
  PartSteps,
  PartWriter,
} from "../../../src/values/collections/collection.ts";

type Part = string | number;

/** All that `collection` writes, cut at its pauses. */
export function partsOf(collection: Collection): Part[][] {
  const chunks: Part[][] = [[]];
  const add = (part: Part): void => void chunks.at(-1)!.push(part);
  const writer: PartWriter = {
    number: add,
    text: add,
    bulk: add,
    bulkSlice: (bytes, from, to) => add(bytes.latin1Slice(from, to)),
  };
  for (const _ of collection.write(writer)) chunks.push([]);
  return chunks;
}

/** What `read` makes of the parts. With `chunksAtOnce` above 1, that many pauses are not taken. */
export function fromParts<Value>(
  chunks: readonly Part[][],
  read: (reader: PartReader) => PartSteps<Value>,
  chunksAtOnce = 1,
): Value {
  const readers: PartReader[] = [];
  for (let at = 0; at < chunks.length; at += chunksAtOnce)
    readers.push(readerOf(chunks.slice(at, at + chunksAtOnce).flat()));
  const steps = read(readers.shift()!);
  let step = steps.next();
  while (step.done !== true) {
    const reader = readers.shift();
    assert(reader !== undefined, "a chunk for each pause");
    step = steps.next(reader);
  }
  assert(readers.length === 0, "no chunk left over");
  return step.value;
}

function readerOf(parts: Part[]): PartReader {
  const next = (): Part => {
    const part = parts.shift();
    assert(part !== undefined, "a part to read");
    return part;
  };
  const double = (): number => {
    const part = next();
    assert(typeof part === "number", "a number");
    return part;
  };
  return {
    get isAtEnd() {
      return parts.length === 0;
    },
    double,
    integer(what, min, max) {
      const value = double();
      assert(Number.isInteger(value) && value >= min && value <= max, `${what} in its range`);
      return value;
    },
    text() {
      const part = next();
      assert(typeof part === "string", "a text");
      return part;
    },
    damage: (finding) => new Error(finding),
  };
}
