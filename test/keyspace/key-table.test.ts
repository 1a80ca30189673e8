import { OpenCollections } from "../../src/keyspace/records/open-collections.ts";
import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { KeyRecords } from "../../src/keyspace/records/key-records.ts";
import { KeyTable, lookAheadMax } from "../../src/keyspace/table/key-table.ts";

/** A new row with this name. */
function rowNamed(records: KeyRecords, key: string): number {
  const row = records.rows.add(1, 1, 0);
  records.create(row, key, "");
  return row;
}

/** Compares the table with a Map that has had the same done to it, for the keys 0 to `keyCount`. */
function expectSame(table: KeyTable, map: Map<string, number>, keyCount: number): void {
  expect(table.size).toBe(map.size);
  for (let key = 0; key < keyCount; key++)
    if (table.rowOf(`key:${key}`) !== (map.get(`key:${key}`) ?? 0)) throw new Error(`key:${key} differs`);
}

describe("KeyTable", () => {
  test("finds what a Map finds, while it grows, shrinks and grows again", () => {
    const records = new KeyRecords(new OpenCollections());
    const table = new KeyTable(records);
    const map = new Map<string, number>();
    const random = new SeededRandom(1);
    const keyCount = 30_000;
    // The share of additions, in hundredths.
    for (const additions of [95, 50, 2, 90]) {
      for (let step = 0; step < 60_000; step++) {
        const key = `key:${random.below(keyCount)}`;
        const stored = map.get(key);
        if (random.below(100) < additions) {
          if (stored !== undefined) continue;
          const row = rowNamed(records, key);
          table.add(key, row);
          map.set(key, row);
        } else if (stored !== undefined) {
          table.delete(key, stored);
          records.delete(stored);
          records.rows.delete(stored);
          map.delete(key);
        }
      }
      expectSame(table, map, keyCount);
    }
  });

  test("looking ahead finds who is there, and changes nothing", () => {
    const records = new KeyRecords(new OpenCollections());
    const table = new KeyTable(records);
    const map = new Map<string, number>();
    for (let key = 0; key < 20_000; key += 2) {
      const row = rowNamed(records, `key:${key}`);
      table.add(`key:${key}`, row);
      map.set(`key:${key}`, row);
    }
    let seen = 0;
    for (let from = 0; from < 20_000; from += lookAheadMax) {
      const keys = Array.from({ length: lookAheadMax }, (_, i) => `key:${from + i}`);
      seen += table.lookAhead(keys, lookAheadMax);
    }
    // Where two have the same tag it may look at the wrong one, which does no harm.
    expect(Math.abs(seen - 10_000)).toBeLessThan(200);
    expectSame(table, map, 20_000);
  });

  test("looking ahead in an empty table finds nothing", () => {
    expect(new KeyTable(new KeyRecords(new OpenCollections())).lookAhead(["a", "b"], 2)).toBe(0);
  });
});
