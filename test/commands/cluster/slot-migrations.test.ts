// What the commands about moves refuse, in the words of Valkey. Moves themselves are in test/sim/shards and test/integration/cluster/shards.test.ts.

import { afterEach, beforeEach, expect, test } from "bun:test";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { viewOf } from "../../server/fake-cluster.ts";
import { serveTests } from "../serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
const other = "b".repeat(32);
const own = `${cluster.clusterId}00000007`;
const target = `${other}00000009`;

beforeEach(() => {
  const keyspace = new Keyspace(databaseCount);
  const shard = Shard.first(cluster.clusterId);
  const nodes = [{ id: 9, address: "127.0.0.1:7000", tlsPort: 0 }];
  shard.hear({ id: other, asOf: 1, nodes, slots: [] });
  for (const slot of [100, 101]) shard.table.set(slot, other, 2);
  keyspace.shard = shard;
  cluster.keyspace = keyspace;
  cluster.members = [viewOf(7, 6379, { leader: true, myself: true })];
  cluster.outcome = { error: null };
  cluster.asked.length = 0;
});

afterEach(() => {
  cluster.keyspace = null;
  cluster.members = [];
});

test.each([
  ["INVALID 0 1", "syntax error"],
  ["SLOTSRANGE 0", "No end slot for final slot range"],
  ["SLOTSRANGE 16380 16388", "Invalid or out of range slot"],
  ["SLOTSRANGE 1 0 NODE x", "Start slot number 1 is greater than end slot number 0."],
  ["SLOTSRANGE 0 0", "syntax error"],
  ["SLOTSRANGE NODE x", "No slot ranges specified"],
  [`SLOTSRANGE 0 5 NODE ${target} SLOTSRANGE 3 6 NODE ${target}`, "Slot ranges in migrations overlap"],
  ["SLOTSRANGE 0 0 NODE x", "Invalid node name: x"],
  [`SLOTSRANGE 0 0 NODE ${"a".repeat(40)}`, `Unknown node name: ${"a".repeat(40)}`],
  [`SLOTSRANGE 100 100 NODE ${target}`, "Slots are not served by this node."],
  [`SLOTSRANGE 0 0 NODE ${own}`, "Target node can not be this node."],
])("CLUSTER MIGRATESLOTS %s is refused", async (words, reason) => {
  expect(await ask("CLUSTER", "MIGRATESLOTS", ...words.split(" "))).toBe(`-ERR ${reason}`);
  expect(cluster.asked).toEqual([]);
});

test("CLUSTER MIGRATESLOTS has the log begin the moves, and says so when slots are leaving already", async () => {
  await ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "9", "20", "20", "NODE", target);
  expect(cluster.asked.length).toBe(1);
  expect(cluster.asked[0]).toMatch(new RegExp(`^ask 0: raft.move begin [0-9a-f]{40} ${other} 0-9,20$`));
  // As valkey-cli sends it.
  await ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE\0", "200", "1300", "NODE", target);
  expect(cluster.asked[1]).toMatch(/ ([0-9a-f]{40}):1\/2 b+ 200-1223 \1:2\/2 b+ 1224-1300$/);
  cluster.keyspace?.shard?.begin("m", other, [{ first: 5, last: 6 }]);
  expect(await ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "4", "9", "NODE", target)).toBe(
    "-ERR I am already migrating slot 5.",
  );
});

test("CLUSTER GETSLOTMIGRATIONS lists moves, and CANCELSLOTMIGRATIONS ends them", async () => {
  expect(await ask("CLUSTER", "CANCELSLOTMIGRATIONS")).toBe("-ERR No migrations ongoing");
  await ask("HELLO", "3");
  const shard = cluster.keyspace?.shard as Shard;
  shard.nowMs = 1_700_000_000_000;
  shard.begin("m", other, [{ first: 5, last: 6 }]);
  const shown = {
    name: "m",
    operation: "EXPORT",
    slot_ranges: "5-6",
    target_node: target,
    source_node: own,
    create_time: 1_700_000_000,
    last_update_time: 1_700_000_000,
    last_ack_time: 1_700_000_000,
    state: "snapshotting",
    message: "",
    cow_size: 0,
    moves: 1,
    moves_done: 0,
  };
  expect(await ask("CLUSTER", "GETSLOTMIGRATIONS")).toEqual([shown]);
  expect(await ask("CLUSTER", "CANCELSLOTMIGRATIONS")).toBe("OK");
  expect(cluster.asked).toEqual(["ask 0: raft.move cancel m"]);
  shard.cancel("m");
  shard.end("m");
  expect(await ask("CLUSTER", "GETSLOTMIGRATIONS")).toEqual([{ ...shown, state: "cancelled" }]);
});

test("GETSLOTMIGRATIONS puts the slots of a job's moves together", async () => {
  const shard = cluster.keyspace?.shard as Shard;
  shard.begin("job:2/3", other, [{ first: 20, last: 29 }]);
  shard.begin("job:1/3", other, [{ first: 10, last: 19 }]);
  shard.begin("job:3/3", other, [{ first: 31, last: 31 }]);
  await ask("HELLO", "3");
  expect(await ask("CLUSTER", "GETSLOTMIGRATIONS")).toMatchObject([
    { name: "job", slot_ranges: "10-29 31-31", moves: 3 },
  ]);
});

test("all nodes are shown with the slots of their shards", async () => {
  const rows = (await ask("CLUSTER", "SLOTS")) as [number, number, [string, number, string]][];
  expect(rows.map(([first, last, [, port, name]]) => [first, last, port, name])).toEqual([
    [0, 99, 6379, own],
    [102, 16383, 6379, own],
    [100, 101, 7000, target],
  ]);
  const nodes = String(await ask("CLUSTER", "NODES")).split("\n");
  expect(nodes[0]).toEndWith(" connected 0-99 102-16383");
  expect(nodes[1]).toStartWith(`${target} 127.0.0.1:7000@7000 master - 0 0 `);
  expect(await ask("CLUSTER", "INFO")).toContain("cluster_size:2");
  expect(await ask("CLUSTER", "REPLICAS", target)).toEqual([]);
});

test("CLUSTER MEET says whom it has not found", async () => {
  expect(await ask("CLUSTER", "MEET", "127.0.0.1", "0")).toBe(
    "-ERR Invalid node address specified: 127.0.0.1:0",
  );
  cluster.outcome = { error: "ERR what?" };
  expect(await ask("CLUSTER", "MEET", "127.0.0.1", "7000")).toBe(
    "-ERR no node of another cluster answers at 127.0.0.1:7000; the reply was: ERR what?",
  );
});
