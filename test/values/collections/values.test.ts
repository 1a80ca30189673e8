// Each type against a plain model of it: random changes, everything it tells, its copies, and the way through a snapshot.

import { expect, test } from "bun:test";
import { type Random, SeededRandom } from "../../../src/base/random.ts";
import type { Collection, PartReader, PartSteps } from "../../../src/values/collections/collection.ts";
import { HashValue } from "../../../src/values/hash/hash-value.ts";
import { soughtText } from "../../../src/values/collections/listpack-entry.ts";
import { ListValue } from "../../../src/values/list/list-value.ts";
import { SetValue } from "../../../src/values/set/set-value.ts";
import { SortedSetValue } from "../../../src/values/sorted-set/sorted-set-value.ts";
import { recountValue } from "../../keyspace/recount.ts";
import { fromParts, partsOf } from "./parts.ts";
import { awkwardText, commonText } from "./texts.ts";
import { sized } from "../../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 12);

/** What a snapshot brings back, in chunks of several sizes. */
function readBack<Value extends Collection>(
  value: Value,
  read: (reader: PartReader) => PartSteps<Value>,
): Value[] {
  const parts = partsOf(value);
  const copies = [1, 7, 1_000_000].map((size) => fromParts(parts, read, size));
  const expected = [value.encoding, recountValue(value)];
  for (const each of [value, value.fork(), ...copies])
    expect([each.encoding, each.dataBytes]).toEqual(expected);
  return copies;
}

/** Grows to about `size` elements and shrinks again, several times; texts that no compact form takes come late. */
function* steps(random: Random, size: number): Generator<{ grows: boolean; text: string; check: boolean }> {
  for (let step = 0; step < size * 8; step++) {
    const text =
      step > size * 4 && random.below(20) === 0 ? awkwardText(random) : commonText(random, size * 2);
    yield {
      grows: random.below(10) < (step % (size * 4) < size * 2 ? 9 : 2),
      text,
      check: step % size === 0,
    };
  }
}

function elementsOf<Element>(
  value: { first(): number; next(position: number): number },
  at: (position: number) => Element,
): Element[] {
  const elements: Element[] = [];
  for (let position = value.first(); position >= 0; position = value.next(position))
    elements.push(at(position));
  return elements;
}

test.each([20, 700])("a hash of %i fields is a map", (size) => {
  const random = new SeededRandom(seed + size);
  const model = new Map<string, string>();
  const hash = new HashValue();
  for (const { grows, text, check } of steps(random, size)) {
    const value = commonText(random, 1000);
    if (grows) {
      if (random.below(2) === 0) hash.setAt(hash.positionOf(text), text, value);
      else expect(hash.set(text, value)).toBe(!model.has(text));
      model.set(text, value);
    } else {
      expect(hash.delete(text)).toBe(model.delete(text));
    }
    expect(hash.get(text)).toBe(model.get(text));
    if (!check || model.size === 0) continue;
    for (const each of [hash, hash.fork(), ...readBack(hash, HashValue.read)]) {
      const fields = elementsOf(
        each,
        (position) => [each.fieldAt(position), each.valueAt(position)] as const,
      );
      expect(fields).toHaveLength(each.size);
      expect(new Map(fields)).toEqual(model);
      expect(fields.map((_, index) => each.fieldAt(each.positionAt(index)))).toEqual(
        fields.map(([name]) => name),
      );
      expect(fields).toEqual(
        elementsOf(hash, (position) => [hash.fieldAt(position), hash.valueAt(position)]),
      );
    }
  }
});

test.each([20, 200, 900])("a set of %i members is a set", (size) => {
  const random = new SeededRandom(seed + size);
  const model = new Set<string>();
  const set = new SetValue();
  for (const { grows, text, check } of steps(random, size)) {
    if (grows) expect(set.add(text)).toBe(!model.has(text));
    else expect(set.delete(text)).toBe(model.delete(text));
    if (grows) model.add(text);
    expect(set.has(text)).toBe(grows);
    if (!check || model.size === 0) continue;
    for (const each of [set, set.fork(), ...readBack(set, SetValue.read)]) {
      const members = elementsOf(each, (position) => each.memberAt(position));
      expect([each.size, new Set(members)]).toEqual([model.size, model]);
      expect(members.map((_, index) => each.memberAt(each.positionAt(index)))).toEqual(members);
      expect(members).toEqual(elementsOf(set, (position) => set.memberAt(position)));
    }
  }
});

test("a set takes the forms of Redis 7.2", () => {
  const set = new SetValue();
  for (let value = 511; value >= 0; value--) set.add(String(value));
  expect([set.encoding, set.memberAt(0), set.memberAt(511)]).toEqual(["intset", "0", "511"]);
  set.add("512");
  expect(set.encoding).toBe("hashtable");
  const small = new SetValue();
  for (const member of ["3", "-9223372036854775808", "1", "x"]) small.add(member);
  expect([small.encoding, small.memberAt(small.first())]).toEqual(["listpack", "-9223372036854775808"]);
  small.add("y".repeat(65));
  expect(small.encoding).toBe("hashtable");
});

test.each([20, 600])("a sorted set of %i members keeps them by score", (size) => {
  const random = new SeededRandom(seed + size);
  const scores = [0, -0, 1, 1.5, -2.25, 1e300, 2 ** 53, -(2 ** 60), Infinity, -Infinity, 0.1];
  const model = new Map<string, number>();
  const set = new SortedSetValue();
  for (const { grows, text, check } of steps(random, size)) {
    const score = random.below(3) === 0 ? scores[random.below(scores.length)]! : random.below(size);
    if (grows) set.set(text, score);
    else expect(set.delete(text)).toBe(model.delete(text));
    if (grows) model.set(text, score);
    expect((set.scoreOf(text) ?? NaN) + 0).toBe((model.get(text) ?? NaN) + 0);
    if (!check || model.size === 0) continue;
    const expected = [...model].sort(([x, a], [y, b]) => (a === b ? (x < y ? -1 : 1) : a - b));
    for (const each of [set, set.fork(), ...readBack(set, SortedSetValue.read)]) {
      const place = each.placeAt(0);
      for (const [rank, [member, score]] of expected.entries()) {
        expect([place.member, place.score + 0]).toEqual([member, score + 0]);
        if (rank % 7 === 0) expect(each.countBefore(score, member)).toBe(rank);
        place.forward();
      }
      const members = elementsOf(each, (position) => each.memberAt(position));
      expect(new Set(members)).toEqual(new Set(model.keys()));
      expect(members).toEqual(elementsOf(set, (position) => set.memberAt(position)));
    }
  }
});

test.each([100, 5000])("a sorted set of %i members loses a range of ranks", (size) => {
  const set = new SortedSetValue();
  for (let at = 0; at < size; at++) set.set(`m${at}`, at % 7);
  const ranked = Array.from({ length: size }, (_, rank) => set.placeAt(rank).member);
  set.deleteRange(3, 3);
  set.deleteRange(10, size - 20);
  const left = [...ranked.slice(0, 10), ...ranked.slice(size - 20)];
  expect(Array.from({ length: set.size }, (_, rank) => set.placeAt(rank).member)).toEqual(left);
  expect(ranked.filter((member) => set.scoreOf(member) !== undefined)).toEqual(left);
  for (const member of left) expect(set.scoreOf(member)).toBe(Number(member.slice(1)) % 7);
  set.deleteRange(0, set.size);
  expect([set.isSpent, set.first()]).toEqual([true, -1]);
});

test.each([30, 6000])("a list of %i elements is an array", (size) => {
  const random = new SeededRandom(seed + size);
  const model: string[] = [];
  const list = new ListValue();
  for (const { grows, text, check } of steps(random, size)) {
    const index = random.below(model.length + 1);
    const long = random.below(200) === 0 ? text.repeat(3000) : text;
    const kind = random.below(8);
    if (grows && kind < 3) (model.push(long), list.pushBack(long));
    else if (grows && kind < 6) (model.unshift(long), list.pushFront(long));
    else if (grows) (model.splice(index, 0, long), list.insertAt(index, long));
    else if (kind === 0 && index < model.length) ((model[index] = long), list.replaceAt(index, long));
    else if (kind < 3 && model.length > 0) expect(list.popFront()).toBe(model.shift()!);
    else if (kind < 5 && model.length > 0) expect(list.popBack()).toBe(model.pop()!);
    else {
      const count = random.below(Math.min(kind === 7 ? size : 4, model.length - index + 1));
      model.splice(index, count);
      list.remove(index, count);
    }
    expect(list.size).toBe(model.length);
    if (!check || model.length === 0) continue;
    for (const each of [list, list.fork(), ...readBack(list, ListValue.read)]) {
      const place = each.placeAt(0);
      for (const element of model) {
        if (place.text !== element) expect(place.text).toBe(element);
        place.forward();
      }
      for (let at = model.length - 1; at >= 0; at--) {
        place.back();
        if (place.text !== model[at]) expect(place.text).toBe(model[at]!);
      }
      expect(each.placeAt(model.length >> 1).text).toBe(model[model.length >> 1]!);
    }
  }
});

test.each([40, 4000])("a list of %i elements finds and removes equal ones from either end", (size) => {
  const random = new SeededRandom(seed + size);
  for (let round = 0; round < sized({ quick: 20, long: 60 }); round++) {
    const list = new ListValue();
    let model = Array.from({ length: 1 + random.below(size) }, () =>
      random.below(300) === 0 ? "long".repeat(3000) : commonText(random, 12),
    );
    for (const text of model) list.pushBack(text);
    for (let step = 0; step < 12; step++) {
      const text = step === 11 ? "long".repeat(3000) : commonText(random, 12);
      const fromBack = random.below(2) === 0;
      const limit = random.below(3) === 0 ? Infinity : 1 + random.below(size / 4);
      const lookedMax = random.below(2) === 0 ? Infinity : 1 + random.below(size);
      const order = [...model.keys()];
      if (fromBack) order.reverse();
      const matches = order.filter((index) => model[index] === text);
      const seen = new Set(order.slice(0, lookedMax));
      expect(list.indexesOf({ sought: soughtText(text), fromBack, lookedMax, foundMax: limit })).toEqual(
        matches.filter((index) => seen.has(index)).slice(0, limit),
      );
      const removed = new Set(matches.slice(0, limit));
      expect(list.removeEqual(text, limit, fromBack)).toBe(removed.size);
      model = model.filter((_, index) => !removed.has(index));
      expect(elementsOfList(list)).toEqual(model);
    }
  }
});

test("a list keeps its nodes full when elements come in at one place", () => {
  for (const offset of [0, 1]) {
    const list = new ListValue();
    for (let index = 0; index < 2000; index++) list.pushBack(`element:${index}`);
    for (let index = 0; index < 5000; index++) list.insertAt(1000 + offset, `between:${index}`);
    expect(list.size).toBe(7000);
    // Each takes some 14 bytes, so that 12 nodes would hold them all.
    expect(partsOf(list).length).toBeLessThan(30);
  }
});

test("a list that grows at either end takes little more than its elements", () => {
  for (const isFront of [true, false]) {
    const list = new ListValue();
    for (let index = 0; index < 10_000; index++)
      if (isFront) list.pushFront("x".repeat(98));
      else list.pushBack("x".repeat(98));
    // Each has a head of two bytes and its length behind it.
    // A node writes itself as a slice of its whole buffer.
    let capacity = 0;
    const writer = { number() {}, bulkSlice: (bytes) => (capacity += bytes.length) };
    for (const _ of list.write(writer));
    expect(capacity).toBeGreaterThan(10_000 * 100);
    expect(capacity).toBeLessThan(10_000 * 101 * 1.05);
  }
});

test("a list takes the forms of Redis 7.2", () => {
  const list = new ListValue();
  const push = (text: string, times: number): void => {
    for (let time = 0; time < times; time++) {
      list.expect(text.length);
      list.pushBack(text);
    }
  };
  // 7 bytes of the pack's own and 103 for each but the one that comes, which counts as 100.
  push("x".repeat(100), 79);
  expect(list.encoding).toBe("listpack");
  push("x".repeat(100), 1);
  expect(list.encoding).toBe("quicklist");
  list.remove(0, 40);
  expect([list.encoding, list.fork().encoding]).toEqual(["quicklist", "quicklist"]);
  list.remove(0, 1);
  expect(list.encoding).toBe("listpack");
  list.expect(8193);
  list.replaceAt(3, "y".repeat(8193));
  expect(list.encoding).toBe("quicklist");
  list.replaceAt(3, "y");
  expect(list.encoding).toBe("listpack");
});

function elementsOfList(list: ListValue): string[] {
  const elements: string[] = [];
  list.writeTo(
    {
      bulk: (text) => void elements.push(text),
      bulkSlice: (bytes, from, to) => void elements.push(bytes.latin1Slice(from, to)),
    },
    0,
    list.size,
  );
  return elements;
}

test("a copy of a large collection and the original go their own ways", () => {
  const random = new SeededRandom(5);
  const names = Array.from({ length: 12_000 }, (_, at) => `name${at}`);
  const changed = <Value extends SetValue | HashValue | SortedSetValue>(
    value: Value,
    names: readonly string[],
  ): Value => {
    for (const name of names) {
      if (random.below(2) === 0) value.delete(name);
      else if (value instanceof SetValue) value.add(`${name}!`);
      else if (value instanceof HashValue) value.set(name, String(random.below(100)));
      else value.set(name, random.below(100));
    }
    return value;
  };
  const set = new SetValue();
  const hash = new HashValue();
  const sorted = new SortedSetValue();
  for (const name of names) {
    set.add(name);
    hash.set(name, "value");
    sorted.set(name, random.below(1000));
  }
  for (const value of [set, hash, sorted]) {
    const before = textOfParts(value);
    const copy = value.fork();
    expect(textOfParts(copy)).toBe(before);
    changed(value, names.slice(0, 9000));
    expect(textOfParts(copy)).toBe(before);
    const after = textOfParts(value);
    changed(copy, names);
    expect(textOfParts(value)).toBe(after);
    // What was changed is whole: an equal one can be made of it.
    for (const each of [value, copy]) expect(textOfParts(each.fork())).toBe(textOfParts(each));
  }
});

/** What a snapshot would hold, and the order of a sorted set, which follows from that and is kept beside it. */
function textOfParts(value: SetValue | HashValue | SortedSetValue): string {
  const parts = [JSON.stringify(partsOf(value))];
  if (value instanceof SortedSetValue) {
    const place = value.placeAt(0);
    for (let rank = 0; rank < value.size; rank++, place.forward())
      parts.push(`${place.score} ${place.member}`);
  }
  return parts.join("\n");
}
