// Small sets of integers when packed: as wide as their widest member, and the same when unpacked.

import { expect, test } from "bun:test";
import { int64Max, int64Min } from "../../src/base/numbers/parse-integer.ts";
import { type Integer, IntegerRow } from "../../src/values/set/integer-row.ts";
import { SetValue } from "../../src/values/set/set-value.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";

const rows: readonly (readonly [width: number, integers: Integer[]])[] = [
  [1, [0]],
  [1, [-128, 0, 127]],
  [2, [0, 128]],
  [2, [-129, 127]],
  [2, [-32_768, 32_767]],
  [3, [32_768]],
  [4, [-(2 ** 31), 5, 2 ** 31 - 1]],
  [5, [2 ** 31]],
  [6, [-(2 ** 47), 2 ** 47 - 1]],
  [8, [2 ** 47]],
  [8, [-(2 ** 47) - 1, 3]],
  [8, [int64Min, -Number.MAX_SAFE_INTEGER, 0, Number.MAX_SAFE_INTEGER, int64Max]],
];

test.each(rows)("a row of integers of %i bytes holds %p", (width, integers) => {
  const row = new IntegerRow();
  const contents = () => Array.from({ length: row.size }, (_, at) => row.at(at));
  const add = (integer: Integer) => row.insert(row.placeOf(integer), integer);
  for (const integer of integers.toReversed()) add(integer);
  expect([row.usedBytes, contents()]).toEqual([1 + width * integers.length, integers]);
  // It becomes as wide as can be, and then as narrow as before.
  add(int64Max - 1n);
  expect(row.usedBytes).toBe(1 + 8 * (integers.length + 1));
  row.removeAt(row.placeOf(int64Max - 1n));
  expect([row.usedBytes, contents()]).toEqual([1 + width * integers.length, integers]);
});

test("sets of integers take little while packed, and are unchanged when unpacked", () => {
  const keyspace = new Keyspace(1);
  const db = keyspace.db(0);
  const setCount = 3000;
  const members = Array.from({ length: 10 }, (_, at) => String(at * 700_000));
  for (let at = 0; at < setCount; at++) {
    const set = new SetValue();
    for (const member of members) set.add(member);
    db.set(`set:${at}`, set);
  }
  for (let round = 0; round < 2; round++) {
    while (keyspace.defragment());
    // The key, its name and 1 + 10 * 3 bytes.
    expect(db.peek("set:7")?.recordBytes).toBe(72 + 5 + 31);
    for (let at = 0; at < setCount; at++) {
      const set = db.find(`set:${at}`)?.value;
      if (!(set instanceof SetValue)) throw new Error("a set");
      expect([set.encoding, set.size, set.add("700000"), set.memberAt(9)]).toEqual([
        "intset",
        10,
        false,
        "6300000",
      ]);
    }
  }
});
