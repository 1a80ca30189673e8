// Pinned databases as one shard sees them.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { pinGuard } from "../../src/engine/transactions/watch-tokens.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { crossShardErrors } from "../../src/resp/cross-shard-errors.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { CommandHarness } from "./harness.ts";

/** Database 3 has the keys a and b. It is pinned, and then the slots of `gone` become another shard's. */
function pinnedWithout(...gone: readonly string[]): CommandHarness {
  const harness = new CommandHarness();
  harness.dbIndex = 3;
  harness.run("MSET a 1 b 2");
  expect(harness.run("CLUSTER PINDB 3")).toBe("OK");
  const shard = Shard.first("one");
  shard.hear({ id: "two", asOf: 1, nodes: [{ id: 9, address: "127.0.0.1:7000", tlsPort: 0 }], slots: [] });
  for (const key of gone) shard.table.set(keySlot(key), "two", 2);
  harness.keyspace.shard = shard;
  return harness;
}

test("keys that were there before the pin are in the database's slot", () => {
  const harness = pinnedWithout("a", "b");
  expect(harness.run("INCR a")).toBe("(integer) 2");
  expect([keySlot("3"), keySlot("a")].map((slot) => harness.keyspace.db(3).bySlot().countIn(slot))).toEqual([
    2, 0,
  ]);
  expect(harness.run("MOVE a 0")).toBe(`(error) MOVED ${keySlot("a")} 127.0.0.1:7000`);
  harness.dbIndex = 0;
  expect(harness.run("GET a")).toStartWith("(error) MOVED");
});

test("a command that was routed by other pins is refused", () => {
  const harness = pinnedWithout("3");
  for (const line of ["SET a 1", "EVAL return 0"])
    expect(harness.run(line)).toBe(`(error) MOVED ${keySlot("3")} 127.0.0.1:7000`);
  const size = transactionArgs([pinGuard(4)], [{ dbIndex: 4, args: ["dbsize"] }], false);
  expect(harness.runArgs(size)).toBe(`(error) ${crossShardErrors.pinsChanged}`);
  expect(harness.run("CLUSTER PINDB 4")).toBe(`(error) ${crossShardErrors.pinsWhileShardsChange}`);
});

test("the pins are in snapshots and digests", () => {
  const harness = new CommandHarness();
  harness.run("CLUSTER PINDB 15");
  const { keyspace } = harness;
  const copy = new Keyspace(databaseCount);
  const loader = snapshotLoader(copy);
  for (const chunk of keyspaceChunks(keyspace)) loader.load(chunk);
  loader.finish();
  expect([copy.pins, stateDigest(copy)]).toEqual([
    { epoch: 1, mask: 1 << 15, prefixes: [] },
    stateDigest(keyspace),
  ]);
  copy.pins = { epoch: 1, mask: 2, prefixes: [] };
  expect(stateDigest(copy)).not.toBe(stateDigest(keyspace));
});

test("SWAPDB leaves the pins with the numbers", () => {
  const harness = new CommandHarness();
  for (const line of ["SET a 1", "CLUSTER PINDB 3", "SWAPDB 0 3"]) expect(harness.run(line)).toBe("OK");
  const { keyspace } = harness;
  expect([keyspace.db(0).bySlot().pinnedSlot, keyspace.db(3).bySlot().countIn(keySlot("3"))]).toEqual([
    null,
    1,
  ]);
});

test("with several shards, the pins do not change while a slot migrates or has no owner", () => {
  const harness = pinnedWithout("a");
  const { shard } = harness.keyspace;
  expect(harness.run("RAFT.PINCHECK pindb 4")).toBe("OK");
  shard!.outgoingMigrations.set("migration", { stage: "copying", slots: [{ first: 0, last: 0 }] });
  expect(harness.run("RAFT.PINCHECK pindb 4")).toBe(`(error) ${crossShardErrors.pinsWhileShardsChange}`);
  shard!.outgoingMigrations.clear();
  shard!.table.set(0, "", 2);
  expect(harness.run("RAFT.PINCHECK pindb 4")).toBe(`(error) ${crossShardErrors.pinsWithUnownedSlots}`);
});

test("a live import into several shards is refused while a database is pinned", () => {
  const harness = pinnedWithout("a");
  harness.run("FLUSHALL");
  expect(harness.run("RAFT.FOLLOW BEGIN importer")).toBe(`(error) ${crossShardErrors.importIntoPins}`);
});

test("MOVE and COPY into a pinned database need its slot", () => {
  const harness = pinnedWithout("3");
  harness.dbIndex = 0;
  expect(harness.run("SET c 1")).toBe("OK");
  for (const line of ["MOVE c 3", "COPY c c DB 3"])
    expect(harness.run(line)).toBe(`(error) MOVED ${keySlot("3")} 127.0.0.1:7000`);
});
