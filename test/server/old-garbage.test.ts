import { expect, test } from "bun:test";
import { ListValue } from "../../src/values/list/list-value.ts";
import type { Database } from "../../src/keyspace/database.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { bytesLeftBehind } from "../../src/keyspace/left-behind.ts";
import { OldGarbage } from "../../src/server/metrics/old-garbage.ts";

const megabyte = 2 ** 20;

/** At which looks there is a collection, when so many megabytes have been left behind by each. */
function turnsOf(counts: readonly number[], heapMegabytes: number): number[] {
  const garbage = new OldGarbage();
  return counts.flatMap((count, at) =>
    garbage.takeTurn(count * megabyte, heapMegabytes * megabyte) ? [at] : [],
  );
}

test("old garbage is collected once, when removing is over", () => {
  expect(turnsOf([0, 100, 200, 300, 300, 300, 300], 400)).toEqual([4]);
});

test("old garbage stays while it is little, or little beside what is in use", () => {
  expect(turnsOf([10, 10, 10], 20)).toEqual([]);
  expect(turnsOf([100, 100, 100], 1000)).toEqual([]);
});

test("old garbage of steady writes is collected rarely", () => {
  expect(turnsOf([...Array(1200).keys()], 100)).toEqual([500, 1000]);
});

const removals: Record<string, (db: Database, key: string) => unknown> = {
  removed: (db, key) => db.remove(key),
  replaced: (db, key) => db.put(key, "short"),
  expired: (db, key) => db.setExpiry(db.find(key)!, 1),
  flushed: (db) => db.clear(),
};

test.each(Object.keys(removals))("large values count as left behind when they are %s", (how) => {
  const keyspace = new Keyspace(1);
  const db = keyspace.db(0);
  const list = new ListValue();
  for (let at = 0; at < 1024; at++) list.pushBack("x".repeat(1024));
  const before = bytesLeftBehind();
  db.set("list", list);
  db.set("text", "x".repeat(megabyte));
  for (const key of ["list", "text"]) removals[how]!(db, key);
  keyspace.beginEntry(2);
  while (keyspace.defragment());
  expect((bytesLeftBehind() - before) / megabyte).toBeWithin(2, 2.5);
});

test.each(["release", "rollBack"])("a savepoint's %s leaves no garbage by the size of a value", (end) => {
  const keyspace = new Keyspace(1);
  const db = keyspace.db(0);
  const list = new ListValue();
  for (let at = 0; at < 1024; at++) list.pushBack("x".repeat(1024));
  db.set("list", list);
  const before = bytesLeftBehind();
  for (let at = 0; at < 20; at++) {
    const savepoint = keyspace.beginSavepoint();
    const entry = db.find("list");
    entry.object.pushBack("y");
    db.changed(entry);
    savepoint[end]();
  }
  expect(db.peek("list").object.size).toBe(end === "release" ? 1044 : 1024);
  expect(bytesLeftBehind() - before).toBeLessThan(megabyte / 4);
});
