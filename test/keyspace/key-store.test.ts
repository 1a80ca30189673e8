// Keys in blocks against a plain model: random commands on names and values of all lengths, with `defragment` between them at any time.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { HashValue } from "../../src/values/hash/hash-value.ts";
import { ListValue } from "../../src/values/list/list-value.ts";
import { SetValue } from "../../src/values/set/set-value.ts";
import { SortedSetValue } from "../../src/values/sorted-set/sorted-set-value.ts";
import type { Database } from "../../src/keyspace/database.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { StringBuffer } from "../../src/values/string/string-buffer.ts";
import type { Value } from "../../src/values/value.ts";
import { contentOf } from "../support/value-content.ts";
import { long } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);

const lengths = [0, 1, 5, 16, 17, 100, 120, 1000, 1024, 1025, 4000, 4096, 5000];

function textOf(random: SeededRandom, prefix: string): string {
  return prefix + "x".repeat(lengths[random.below(lengths.length)]!);
}

function numberedText(at: number): string {
  return `value ${at}`.repeat(1 + (at % 20));
}

function randomValue(random: SeededRandom): Value {
  const text = textOf(random, String(random.below(1000)));
  switch (random.below(8)) {
    case 0:
      return random.below(2 ** 53);
    case 1:
      return new StringBuffer(text);
    case 2: {
      const hash = new HashValue();
      for (let at = random.below(20); at >= 0; at--) hash.set(`f${at}`, text.slice(0, 60));
      return hash;
    }
    case 3: {
      const list = new ListValue();
      for (let at = random.below(20); at >= 0; at--) list.pushBack(text);
      return list;
    }
    case 4: {
      const set = new SetValue();
      for (let at = random.below(20); at >= 0; at--) set.add(random.below(3) === 0 ? text : String(at * 7));
      return set;
    }
    case 5: {
      const set = new SortedSetValue();
      for (let at = random.below(20); at >= 0; at--) set.set(`m${at}`, at / 2);
      return set;
    }
    default:
      return text;
  }
}

function expectSame(db: Database, model: ReadonlyMap<string, unknown>): void {
  expect(db.size).toBe(model.size);
  let count = 0;
  for (const { key, value } of db.listing.entries()) {
    count++;
    if (!Bun.deepEquals(contentOf(value), model.get(key)))
      expect([key, contentOf(value)]).toEqual([key, model.get(key)]);
  }
  expect(count).toBe(model.size);
}

test(`keys hold what they were given, however they are moved (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const keyspace = new Keyspace(databaseCount);
  const db = keyspace.db(0);
  const model = new Map<string, unknown>();
  keyspace.beginEntry(1000);
  for (const removals of [5, 45, 95, 20]) {
    for (let step = 0; step < 700; step++) {
      const key = textOf(random, `${random.below(3000)}:`);
      if (random.below(100) < removals) {
        expect(db.remove(key)).toBe(model.delete(key));
        const any = db.listing.randomEntry(random);
        if (any !== undefined && removals > 50) {
          model.delete(any.key);
          db.remove(any.key);
        }
      } else {
        const value = randomValue(random);
        model.set(key, contentOf(value));
        const entry = db.set(key, value);
        if (random.below(4) === 0) db.setExpiry(entry, 2000 + random.below(1000));
      }
      const used = db.listing.randomEntry(random)?.key;
      if (used !== undefined) {
        const found = db.find(used)!;
        // Whoever finds a collection during a command gets the same.
        if (found.object !== null) expect(db.find(used)!.value).toBe(found.value);
        expect(contentOf(found.value)).toEqual(model.get(used));
      }
      if (random.below(3) === 0) keyspace.defragment();
    }
    expectSame(db, model);
    while (keyspace.defragment());
    expectSame(db, model);
  }
});

test("a block that is half empty goes, though its records have no room in others", () => {
  const keyspace = new Keyspace(1);
  const db = keyspace.db(0);
  const value = "x".repeat(1000);
  for (let at = 0; at < 1000; at++) db.set(`key:${at}`, value);
  const full = db.storedBytes;
  for (let at = 0; at < 1000; at += 2) db.remove(`key:${at}`);
  while (keyspace.defragment());
  expect(db.storedBytes).toBeLessThan(full * 0.6);
  for (let at = 1; at < 1000; at += 2) expect(db.peek(`key:${at}`)?.value).toBe(value);
});

long(test)("what is left of many keys moves together", () => {
  const keyspace = new Keyspace(1);
  const db = keyspace.db(0);
  const count = 150_000;
  for (let at = 0; at < count; at++) {
    const entry = db.set(`key:${at}`, numberedText(at));
    if (at % 4 === 0) db.setExpiry(entry, 1_000_000 - at);
  }
  const full = db.storedBytes;
  for (let at = 0; at < count; at++) if (at % 10 !== 0) db.remove(`key:${at}`);
  const hash = new HashValue();
  hash.set("field", "value");
  hash.setDeadline("field", 5000);
  db.set("hash", hash);
  while (keyspace.defragment());
  expect(db.storedBytes).toBeLessThan(full / 4);
  const names = Array.from({ length: count / 10 }, (_, at) => `key:${at * 10}`);
  expect(Array.from(db.listing.entries(), ({ key }) => key)).toEqual([...names, "hash"]);
  for (let at = 0; at < count; at += 10) expect(db.peek(`key:${at}`)?.value).toBe(numberedText(at));
  // Keys and fields end when they should, wherever their rows are now.
  keyspace.beginEntry(5000);
  expect(db.peek("hash")).toBeUndefined();
  for (let clockMs = 850_000; db.volatileSize > 0; clockMs += 10_000) {
    keyspace.beginEntry(clockMs);
    expect(db.volatileSize).toBe(Math.ceil((1_000_000 - clockMs) / 20));
  }
});

test("collections that were changed while in use are packed as they are then", () => {
  const keyspace = new Keyspace(1);
  const db = keyspace.db(0);
  const hash = new HashValue();
  hash.set("a", "1");
  db.set("h", hash);
  for (let at = 0; at < 100; at++) {
    for (let round = 0; round < 3; round++) keyspace.defragment();
    const entry = db.find("h")!;
    if (!(entry.value instanceof HashValue)) throw new Error("a hash");
    expect(entry.value.size).toBe(at + 1);
    entry.value.set(`f${at}`, "x");
    db.changed(entry);
  }
});

test("a slot has its keys and no others, also when it outgrows the table that it shares", () => {
  const db = new Keyspace(1).db(0);
  const tagged = 20_000;
  for (let at = 0; at < tagged; at++) db.set(`{tag}${at}`, at);
  for (let at = 0; at < 20_000; at++) db.set(`key:${at}`, at);
  const slot = keySlot("tag");
  const others = Array.from({ length: 20_000 }, (_, at) => `key:${at}`);
  const inSlot = others.filter((key) => keySlot(key) === slot).length;
  const keysIn = (only: number): string[] =>
    Array.from(db.bySlot().entriesIn({ first: only, last: only }), ({ key }) => key);
  expect(db.bySlot().countIn(slot)).toBe(tagged + inSlot);
  expect(new Set(keysIn(slot)).size).toBe(tagged + inSlot);
  const counts = new Float64Array(16_384);
  db.bySlot().countEachIn({ first: 0, last: 16_383 }, counts);
  expect([counts[slot], counts.reduce((sum, count) => sum + count)]).toEqual([tagged + inSlot, db.size]);
  for (const other of [0, 1, 16_383, keySlot("key:5")])
    expect(keysIn(other).toSorted()).toEqual(others.filter((key) => keySlot(key) === other).toSorted());
  for (let at = 0; at < tagged; at++) expect(db.remove(`{tag}${at}`)).toBe(true);
  expect(db.bySlot().countIn(slot)).toBe(inSlot);
  db.set("{tag}", 1);
  expect(db.peek("{tag}")?.value).toBe(1);
});
