import { afterAll, expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { serveTests } from "../serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
cluster.keyspace = new Keyspace(databaseCount);
for (const key of ["{a}1", "b", "{a}2", "c", "{a}3"]) cluster.keyspace.db(0).set(key, "");
const slot = String(keySlot("a"));

afterAll(() => {
  cluster.keyspace = null;
});

test("CLUSTER COUNTKEYSINSLOT counts the keys of the selected database", async () => {
  expect(await ask("CLUSTER", "COUNTKEYSINSLOT", slot)).toBe(3);
  await ask("SELECT", "2");
  expect(await ask("CLUSTER", "COUNTKEYSINSLOT", slot)).toBe(0);
  await ask("SELECT", "0");
});

test("CLUSTER GETKEYSINSLOT gives as many names as asked for", async () => {
  const keys = await ask("CLUSTER", "GETKEYSINSLOT", slot, "10");
  expect(Array.isArray(keys) && keys.toSorted()).toEqual(["{a}1", "{a}2", "{a}3"]);
  expect(await ask("CLUSTER", "GETKEYSINSLOT", slot, "2")).toHaveLength(2);
  expect(await ask("CLUSTER", "GETKEYSINSLOT", slot, "0")).toEqual([]);
});

test.each([
  [["COUNTKEYSINSLOT", "x"], "value is not an integer or out of range"],
  [["COUNTKEYSINSLOT", "16384"], "Invalid slot"],
  [["COUNTKEYSINSLOT", "-1"], "Invalid slot"],
  [["GETKEYSINSLOT", "1", "x"], "value is not an integer or out of range"],
  [["GETKEYSINSLOT", "1", "-1"], "Invalid slot or number of keys"],
  [["GETKEYSINSLOT", "16384", "1"], "Invalid slot or number of keys"],
])("CLUSTER %j is answered as by Redis", async (args, error) => {
  expect(await ask("CLUSTER", ...args)).toBe(`-ERR ${error}`);
});

test("while the data are loaded nothing is counted", async () => {
  cluster.stateErrorText = "LOADING Raft module is loading data";
  expect(await ask("CLUSTER", "COUNTKEYSINSLOT", slot)).toBe("-LOADING Raft module is loading data");
  expect(await ask("CLUSTER", "GETKEYSINSLOT", slot, "1")).toBe("-LOADING Raft module is loading data");
  cluster.stateErrorText = null;
});
