import { afterEach, beforeEach, expect, test } from "bun:test";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { viewOf } from "../server/fake-cluster.ts";
import { serveTests } from "./serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
const { clusterId } = cluster;
const other = "b".repeat(32);
const nodes = [[`${clusterId}00000007`, "127.0.0.1:6379"]];

beforeEach(() => {
  cluster.members = [viewOf(7, 6379, { leader: true, myself: true })];
});

afterEach(() => {
  cluster.keyspace = null;
  cluster.members = [];
});

test("RAFT.SHARDGROUP GET tells how slots stand, as RedisRaft does", async () => {
  expect(await ask("RAFT.SHARDGROUP", "GET")).toEqual([clusterId, [[0, 16383, 1]], nodes]);
  const shard = Shard.bootstrap(clusterId, [{ first: 0, last: 99 }]);
  shard.hear({ id: other, asOf: 1, nodes: [{ id: 9, address: "10.0.0.1:7000", tlsPort: 0 }], slots: [] });
  shard.begin("m", other, [{ first: 50, last: 59 }]);
  shard.prepare({ id: "n", source: other, slots: [{ first: 200, last: 200 }], epoch: 2 });
  cluster.keyspace = new Keyspace(databaseCount);
  cluster.keyspace.shard = shard;
  const ranges = [
    [0, 49, 1],
    [60, 99, 1],
    [50, 59, 3],
    [200, 200, 2],
  ];
  expect(await ask("RAFT.SHARDGROUP", "get")).toEqual([clusterId, ranges, nodes]);
});

test("RAFT.SHARDGROUP LINK has clusters meet, and nobody deals out slots from outside", async () => {
  expect(await ask("RAFT.SHARDGROUP", "LINK", "nowhere")).toBe("-ERR invalid address/port specified");
  cluster.outcome = { error: "ERR what?" };
  expect(await ask("RAFT.SHARDGROUP", "LINK", "10.0.0.1:7000")).toContain(
    "no node of another cluster answers",
  );
  expect(await ask("RAFT.SHARDGROUP", "REPLACE", "0")).toContain("MIGRATESLOTS");
  expect(await ask("RAFT.SHARDGROUP", "what")).toContain("GET and LINK");
});
