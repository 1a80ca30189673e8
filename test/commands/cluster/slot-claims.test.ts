// Slots that nobody owns, and nodes without cluster, as redis-cli meets them when it creates one. The whole is in
// test/integration/cluster/redis-cli.test.ts.

import { afterEach, beforeEach, expect, test } from "bun:test";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { viewOf } from "../../server/fake-cluster.ts";
import { serveTests } from "../serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
const { clusterId } = cluster;
const founder = "b".repeat(32);

beforeEach(() => {
  cluster.keyspace = new Keyspace(databaseCount);
  cluster.keyspace.shard = Shard.bootstrap(clusterId, [{ first: 0, last: 9 }]);
  cluster.members = [viewOf(7, 6379, { leader: true, myself: true })];
  cluster.asked.length = 0;
});

afterEach(() => {
  cluster.keyspace = null;
  cluster.members = [];
  cluster.prospect = null;
  cluster.clusterId = clusterId;
});

test.each([
  ["ADDSLOTS x", "Invalid or out of range slot"],
  ["ADDSLOTS 16384", "Invalid or out of range slot"],
  ["ADDSLOTS 11 12 11", "Slot 11 specified multiple times"],
  ["ADDSLOTS 11 9", "Slot 9 is already busy"],
  ["ADDSLOTSRANGE 5 20", "Slot 5 is already busy"],
  ["ADDSLOTSRANGE 12 11", "start slot number 12 is greater than end slot number 11"],
  ["ADDSLOTSRANGE 12 13 14", "wrong number of arguments for 'cluster|addslotsrange' command"],
  ["SET-CONFIG-EPOCH -1", "Invalid config epoch specified: -1"],
  ["SET-CONFIG-EPOCH x", "value is not an integer or out of range"],
])("CLUSTER %s is refused", async (words, reason) => {
  expect(await ask("CLUSTER", ...words.split(" "))).toBe(`-ERR ${reason}`);
  expect(cluster.asked).toEqual([]);
});

test("slots that are nobody's are taken by an entry, from the shard that has founded the sharded cluster", async () => {
  expect(await ask("CLUSTER", "ADDSLOTS", "12", "10", "11")).toBe("OK");
  expect(cluster.asked).toEqual([`ask 0: raft.union claim ${clusterId} 10-12 ${clusterId}`]);
  cluster.asked.length = 0;
  const shard = new Shard(clusterId, founder);
  (cluster.keyspace as Keyspace).shard = shard;
  expect(await ask("CLUSTER", "ADDSLOTS", "12")).toStartWith("-TRYAGAIN");
});

test("a node without cluster is shown under the names that it would have in one of its own", async () => {
  cluster.clusterId = "";
  cluster.prospect = { clusterId: founder, nodeId: 9 };
  cluster.members = [viewOf(0, 6379, { leader: true, myself: true })];
  expect(await ask("CLUSTER", "NODES")).toBe(
    `${founder}00000009 127.0.0.1:6379@6379 myself,master - 0 0 3 connected\n`,
  );
  expect(await ask("CLUSTER", "MYID")).toBe(`${founder}00000009`);
  expect(await ask("CLUSTER", "MYSHARDID")).toBe(`${founder}00000000`);
  expect(await ask("CLUSTER", "SET-CONFIG-EPOCH", "1")).toBe("OK");
  expect(await ask("CLUSTER", "ADDSLOTSRANGE", "0", "1", "3", "3")).toBe("OK");
  expect(cluster.asked).toEqual(["init random 0-1,3"]);
});

test("while a slot is nobody's its commands and the whole cluster are down", async () => {
  expect(await ask("CLUSTER", "INFO")).toContain("cluster_state:fail\r\ncluster_slots_assigned:10\r\n");
  (cluster.keyspace as Keyspace).shard = Shard.bootstrap(clusterId, []);
  expect(await ask("CLUSTER", "SLOTS")).toEqual([]);
});

test("a node founds a cluster for others to meet, unless it is to join one itself", async () => {
  cluster.clusterId = "";
  cluster.prospect = { clusterId: founder, nodeId: 9 };
  cluster.keyspace = null;
  expect(await ask("RAFT.INTRODUCE", "begin")).toBe("OK");
  expect(cluster.asked).toEqual(["init random "]);
  const origin = { kind: "flag", detail: "--bootstrap-expect" } as const;
  serving.config.load("bootstrap-expect", "3", origin);
  expect(await ask("RAFT.INTRODUCE", "begin")).toStartWith("-NOCLUSTER");
  serving.config.load("bootstrap-expect", "0", origin);
});
