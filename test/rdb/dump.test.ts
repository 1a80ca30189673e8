import { describe, expect, test } from "bun:test";
import { HashValue } from "../../src/values/hash/hash-value.ts";
import { appendEntry, bytesOfPack, emptyListpack } from "../../src/values/collections/listpack.ts";
import { StreamConsumer, StreamGroup } from "../../src/values/stream/stream-group.ts";
import { minStreamId } from "../../src/values/stream/stream-id.ts";
import { StreamValue } from "../../src/values/stream/stream-value.ts";
import { dumpOf, restoredValue } from "../../src/rdb/dump.ts";

/** Of a hash in one listpack, with deadlines of its fields. */
const packedVolatileHash = 25;

function payloadWithDeadline(deadline: string): Buffer {
  const pack = ["field", "value", deadline].reduce(appendEntry, emptyListpack());
  const earliest = Buffer.alloc(8);
  const footer = Buffer.alloc(10);
  const bytes = pack.subarray(0, bytesOfPack(pack));
  return Buffer.concat([Buffer.of(packedVolatileHash), earliest, Buffer.of(bytes.length), bytes, footer]);
}

/** A stream whose one consumer was seen at that time, as a payload. */
function payloadWithTime(seenMs: number): Buffer {
  const stream = new StreamValue();
  stream.append({ ms: 1, seq: 1 }, ["a", "b"]);
  const group = new StreamGroup("group", minStreamId, 0);
  group.addConsumer(new StreamConsumer("consumer", seenMs));
  stream.groups.add(group);
  return Buffer.from(dumpOf(stream) ?? "", "latin1");
}

describe("restoredValue() takes nothing that a snapshot could not hold", () => {
  test("deadlines of fields", () => {
    const hash = restoredValue(payloadWithDeadline("1800000000000"));
    expect((hash as HashValue).deadlines?.of("field")).toBe(1_800_000_000_000);
    for (const deadline of ["1800000000000.5", "1e400", "Infinity", "-1", "x"])
      expect([deadline, restoredValue(payloadWithDeadline(deadline))]).toEqual([deadline, null]);
  });

  test("times of consumers", () => {
    expect(restoredValue(payloadWithTime(1_800_000_000_000))).toBeInstanceOf(StreamValue);
    expect(restoredValue(payloadWithTime(2 ** 60))).toBeNull();
  });
});
