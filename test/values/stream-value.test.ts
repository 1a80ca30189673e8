// Streams against a plain model: entries that come, are deleted and are trimmed, groups that read them, copies, and the way
// through a snapshot.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { type Uint64, uint64Max, uint64Of } from "../../src/base/numbers/uint64.ts";
import { readStream, StreamBuilder } from "../../src/values/stream/stream-builder.ts";
import { pendingEntry, StreamConsumer, StreamGroup } from "../../src/values/stream/stream-group.ts";
import { idText, maxStreamId, minStreamId, type StreamId } from "../../src/values/stream/stream-id.ts";
import { StreamValue } from "../../src/values/stream/stream-value.ts";
import { fromParts, partsOf } from "./collections/parts.ts";
import { awkwardText, commonText } from "./collections/texts.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 12);

interface ModelEntry extends StreamId {
  readonly fields: readonly string[];
}

function shown(stream: StreamValue): unknown {
  return {
    entries: [...stream.entries()],
    counters: [stream.size, stream.firstId, stream.lastId, stream.maxDeletedId, stream.entriesAdded],
    nodes: [stream.nodeCount, stream.radixTreeSize],
    groups: [...stream.groups.from()].map((group) => ({
      head: [group.name, group.lastId, group.entriesRead],
      pending: [...group.pending.from()].map((entry) => [
        idText(entry),
        entry.consumer,
        entry.deliveredMs,
        entry.deliveryCount,
      ]),
      consumers: [...group.consumers.from()].map((consumer) => [
        consumer.name,
        consumer.seenMs,
        consumer.activeMs,
        [...consumer.pending.from()].map(idText),
      ]),
    })),
  };
}

function readBack(stream: StreamValue): StreamValue[] {
  return [1, 7, 1_000_000].map((size) => fromParts(partsOf(stream), readStream, size));
}

/** Every kind of step between two IDs, up to the highest of all. */
function idAbove({ ms, seq }: StreamId, random: SeededRandom): StreamId {
  const kind = random.below(1000);
  if (kind < 500) return { ms, seq: uint64Of(BigInt(seq) + 1n) };
  if (kind < 990 || BigInt(ms) > 2n ** 62n)
    return { ms: uint64Of(BigInt(ms) + BigInt(1 + random.below(300))), seq: random.below(3) };
  return { ms: uint64Of(BigInt(ms) * 3n + 1n), seq: random.below(2) === 0 ? 2 ** 53 - 1 : 5 };
}

test.each([30, 3000])("a stream of %i entries keeps them by ID", (size) => {
  const random = new SeededRandom(seed + size);
  let model: ModelEntry[] = [];
  const stream = new StreamValue();
  for (let step = 0; step < size * 4; step++) {
    const kind = random.below(100);
    if (kind < 80) {
      const id = idAbove(stream.lastId, random);
      const names = random.below(5) === 0 ? [awkwardText(random)] : ["temperature", "12"];
      const fields = names.flatMap((name) => [name, commonText(random, 100)]);
      stream.append(id, fields);
      model.push({ ...id, fields });
    } else if (kind < 99) {
      const doomed = model[random.below(model.length + 1)] ?? maxStreamId;
      expect(stream.delete(doomed)).toBe(model.includes(doomed as ModelEntry));
      expect(stream.has(doomed)).toBe(false);
      model = model.filter((entry) => entry !== doomed);
    } else {
      const left = Math.min(model.length, random.below(size));
      expect(stream.trim({ threshold: left, isApproximate: false, limit: 0 })).toBe(model.length - left);
      model = model.slice(model.length - left);
    }
    expect([stream.size, stream.firstId]).toEqual([model.length, idOf(model[0] ?? minStreamId)]);
    if (step % size !== 0 || model.length === 0) continue;
    for (const each of [stream, stream.fork(), ...readBack(stream)]) {
      expect(shown(each)).toEqual(shown(stream));
      expect([...each.entries()]).toEqual(model);
      expect([...each.entriesBackwards()]).toEqual(model.toReversed());
      const from = random.below(model.length);
      const to = from + random.below(model.length - from);
      expect([...each.entries(model[from], model[to])]).toEqual(model.slice(from, to + 1));
      expect([...each.entriesBackwards(model[from], model[to])]).toEqual(
        model.slice(from, to + 1).toReversed(),
      );
    }
  }
});

function idOf({ ms, seq }: StreamId): StreamId {
  return { ms, seq };
}

test("a stream trims whole nodes when that is near enough", () => {
  const stream = new StreamValue();
  for (let ms = 1; ms <= 250; ms++) stream.append({ ms, seq: 0 }, ["a", "1"]);
  expect(stream.nodeCount).toBe(3);
  expect(stream.trim({ threshold: 151, isApproximate: true, limit: 0 })).toBe(0);
  expect(stream.trim({ threshold: 120, isApproximate: true, limit: 99 })).toBe(0);
  expect(stream.trim({ threshold: 120, isApproximate: true, limit: 100 })).toBe(100);
  expect(stream.trim({ threshold: { ms: 200, seq: 0 }, isApproximate: true, limit: 0 })).toBe(0);
  expect(stream.trim({ threshold: { ms: 200, seq: 1 }, isApproximate: true, limit: 0 })).toBe(100);
  expect([stream.size, stream.firstId.ms, stream.entriesAdded]).toEqual([50, 201, 250]);
});

test("an entry may have more fields than a listpack counts", () => {
  const stream = new StreamValue();
  const fields = Array.from({ length: 80_000 }, (_, index) => String(index));
  stream.append({ ms: 1, seq: 1 }, fields);
  stream.append({ ms: 1, seq: 2 }, fields);
  expect(stream.nodeCount).toBe(2);
  for (const each of [stream, ...readBack(stream)])
    expect([...each.entries()].map((entry) => entry.fields)).toEqual([fields, fields]);
});

test("groups and what is pending in them are copied and read back", () => {
  const stream = new StreamValue();
  const counts: Uint64[] = [1, 2 ** 53 - 1, uint64Max];
  for (const name of ["b", "a", ""]) {
    const group = new StreamGroup(name, { ms: 5, seq: uint64Max }, name === "a" ? null : 7);
    stream.groups.add(group);
    for (const consumerName of ["y", "x"]) {
      const consumer = new StreamConsumer(consumerName, 1000);
      group.addConsumer(consumer);
      if (name === "") continue;
      consumer.activeMs = 900;
      for (const [at, count] of counts.entries())
        group.addPending(
          pendingEntry(
            { ms: at, seq: consumerName.length + at },
            { consumer: consumerName, deliveredMs: 800, deliveryCount: count },
            0,
          ),
        );
      break;
    }
  }
  expect([...stream.groups.from()].map(({ name }) => name)).toEqual(["", "a", "b"]);
  for (const each of [stream.fork(), ...readBack(stream)]) expect(shown(each)).toEqual(shown(stream));
});

test("the radix tree's size is that of a tree with these IDs", () => {
  const random = new SeededRandom(seed);
  const stream = new StreamValue();
  const fields = ["a", "x".repeat(5000)];
  const ids: StreamId[] = [];
  for (let step = 0; step < 400; step++) {
    const id = idAbove(stream.lastId, random);
    stream.append(id, fields);
    ids.push(id);
    if (random.below(3) === 0) stream.delete(ids.splice(random.below(ids.length), 1)[0]!);
    const keys = ids.map(({ ms, seq }) => ((BigInt(ms) << 64n) | BigInt(seq)).toString(16).padStart(32, "0"));
    if (step % 10 === 0) expect(stream.radixTreeSize).toBe(treeSize(keys));
  }
});

/** The nodes of the tree of `keys`, two digits a byte: a row of bytes, a parting or an end each. */
function treeSize(keys: readonly string[]): number {
  if (keys.length === 0) return 1;
  const [first = "", ...others] = keys;
  let shared = first.length;
  for (const key of others) while (!key.startsWith(first.slice(0, shared))) shared -= 2;
  const row = shared > 0 ? 1 : 0;
  if (shared === first.length) return row + 1;
  const byNext = Map.groupBy(keys, (key) => key.slice(shared, shared + 2));
  let size = row + 1;
  for (const branch of byNext.values()) size += treeSize(branch.map((key) => key.slice(shared + 2)));
  return size;
}

test("a builder refuses parts that do not fit together", () => {
  const build = (change: (builder: StreamBuilder, bytes: Uint8Array) => void): (() => void) => {
    const stream = new StreamValue();
    stream.append({ ms: 5, seq: 5 }, ["a", "1"]);
    const [node] = stream.nodes();
    const builder = new StreamBuilder((finding) => new Error(finding));
    return () => {
      change(builder, node!.bytes);
      builder.finish();
    };
  };
  const id = { ms: 5, seq: 5 };
  const good = (builder: StreamBuilder, bytes: Uint8Array): void => {
    builder.addNode(builder.nodeOf(id, bytes));
    builder.setCounters({ lastId: id });
    builder.addGroup("g", id, 1);
    builder.addPending(id, 1, 1);
    builder.addConsumer("c", 1, 1);
  };
  expect(build((builder, bytes) => (good(builder, bytes), builder.assignPending(id)))).not.toThrow();
  expect(build(good)).toThrow("an entry is pending with nobody");
  expect(build((builder, bytes) => (good(builder, bytes), builder.assignPending(maxStreamId)))).toThrow(
    "not pending",
  );
  expect(build((builder, bytes) => (good(builder, bytes), builder.addConsumer("c", 1, 1)))).toThrow("twice");
  const backwards = (builder: StreamBuilder, bytes: Uint8Array): void => {
    for (const each of [id, minStreamId]) builder.addNode(builder.nodeOf(each, bytes));
  };
  expect(build(backwards)).toThrow("not in order");
});

test("a node with any byte changed is refused or can be read", () => {
  const random = new SeededRandom(seed);
  const stream = new StreamValue();
  for (let ms = 1; ms <= 9; ms++)
    stream.append({ ms, seq: 0 }, [ms % 3 === 0 ? "b" : "a", commonText(random, 9)]);
  stream.delete({ ms: 4, seq: 0 });
  const [node] = stream.nodes();
  let refused = 0;
  const steps = sized({ quick: 5000, long: 20_000 });
  for (let step = 0; step < steps; step++) {
    const bytes = Uint8Array.from(node!.bytes);
    for (let changes = 1 + random.below(2); changes > 0; changes--)
      bytes[random.below(bytes.length)] = random.below(256);
    const builder = new StreamBuilder((finding) => new Error(finding));
    try {
      builder.addNode(builder.nodeOf(node!, bytes));
    } catch (error) {
      expect(String(error)).toContain("a node of a stream is none");
      refused++;
      continue;
    }
    builder.setCounters({ lastId: maxStreamId });
    const damaged = builder.finish();
    expect([...damaged.entries()]).toHaveLength(damaged.size);
    expect([...damaged.entriesBackwards()]).toHaveLength(damaged.size);
  }
  expect(refused).toBeGreaterThan(steps / 20);
});
