// CLUSTER MIGRATION, with the replies that redis-server 8.8 gives. That slots move by it is in test/integration/cluster/shards.test.ts.

import { afterEach, beforeEach, expect, test } from "bun:test";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { viewOf } from "../../server/fake-cluster.ts";
import { serveTests } from "../serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
const [second, third] = ["b".repeat(32), "c".repeat(32)];
const task = "d".repeat(40);
const nowMs = Date.now();
let shard: Shard;

beforeEach(async () => {
  shard = Shard.bootstrap(cluster.clusterId, [{ first: 0, last: 99 }]);
  for (const [at, id] of [second, third].entries()) {
    const slots = [{ first: 100 * (at + 1), last: 100 * (at + 1) + 99, epoch: 1 }];
    shard.hear({ id, asOf: 1, nodes: [{ id: 9, address: `10.0.0.${at}:7000`, tlsPort: 0 }], slots });
  }
  shard.nowMs = nowMs;
  cluster.keyspace = new Keyspace(databaseCount);
  cluster.keyspace.shard = shard;
  cluster.members = [viewOf(7, 6379, { leader: true, myself: true })];
  cluster.asked.length = 0;
  await ask("HELLO", "3");
});

afterEach(() => {
  cluster.keyspace = null;
  cluster.members = [];
});

test.each([
  ["STATUS", "wrong number of arguments for 'cluster|migration' command"],
  ["STATUS ID", "wrong number of arguments for 'cluster|migration' command"],
  ["STATUS ALL x", "wrong number of arguments for 'cluster|migration' command"],
  ["CANCEL ID x y", "wrong number of arguments for 'cluster|migration' command"],
  ["IMPORT 0", "wrong number of arguments for 'cluster|migration' command"],
  ["IMPORT 0 1 2", "wrong number of arguments for 'cluster|migration' command"],
  ["STATUS foo", "unknown argument"],
  ["foo bar", "unknown argument"],
  ["IMPORT 5 3", "start slot number 5 is greater than end slot number 3"],
  ["IMPORT 100 105 103 109", "Slot 103 specified multiple times"],
  ["IMPORT x 9", "Invalid or out of range slot"],
  ["IMPORT 1 9", "this node is already the owner of the slot range"],
  ["IMPORT 199 200", "slots belong to different source nodes"],
  ["IMPORT 299 300", "slot has no owner: 300"],
])("CLUSTER MIGRATION %s is refused", async (words, reason) => {
  expect(await ask("CLUSTER", "MIGRATION", ...words.split(" "))).toBe(`-ERR ${reason}`);
  expect(cluster.asked).toEqual([]);
});

test("a task of several moves is done when the last has come", async () => {
  expect(await ask("CLUSTER", "MIGRATION", "STATUS", "ALL")).toEqual([]);
  const arrive = (number: number, slot: number): void => {
    const move = {
      id: `${task}:${number}/2`,
      source: second,
      slots: [{ first: slot, last: slot + 1 }],
      epoch: 2,
    };
    shard.prepare(move);
  };
  arrive(1, 100);
  const shown = {
    id: task,
    slots: "100-101",
    source: `${second}00000009`,
    dest: `${cluster.clusterId}00000007`,
    operation: "import",
    state: "accumulate-buffer",
    last_error: "",
    retries: 0,
    create_time: nowMs,
    start_time: nowMs,
    end_time: -1,
    write_pause_ms: 0,
  };
  expect(await ask("CLUSTER", "MIGRATION", "STATUS", "ID", task)).toEqual([shown]);
  expect(await ask("CLUSTER", "MIGRATION", "IMPORT", "101", "105")).toBe(
    "-ERR overlapping import exists for slot range: 101-105",
  );
  shard.accept(`${task}:1/2`);
  expect(await ask("CLUSTER", "MIGRATION", "STATUS", "ALL")).toEqual([{ ...shown, state: "connecting" }]);
  arrive(2, 104);
  shard.nowMs += 5;
  shard.accept(`${task}:2/2`);
  expect(await ask("CLUSTER", "MIGRATION", "STATUS", "ALL")).toEqual([
    { ...shown, slots: "100-101 104-105", state: "completed", end_time: nowMs + 5 },
  ]);
  expect(await ask("CLUSTER", "MIGRATION", "CANCEL", "ALL")).toBe(0);
});

test("CANCEL gives up the moves of a task where they come from, and says how long nobody was answered", async () => {
  shard.begin(task, second, [{ first: 0, last: 1 }]);
  shard.prepare({ id: `${task}x:1/2`, source: third, slots: [{ first: 200, last: 200 }], epoch: 2 });
  expect(await ask("CLUSTER", "MIGRATION", "CANCEL", "ID", task)).toBe(1);
  cluster.outcome = { error: "ERR no" };
  expect(await ask("CLUSTER", "MIGRATION", "CANCEL", "ID", `${task}x`)).toBe("-ERR no");
  cluster.outcome = { error: null };
  expect(cluster.asked).toEqual([
    `ask 0: raft.move cancel ${task}`,
    `10.0.0.1:7000: RAFT.RELAY ${third} raft.move cancel ${task}x:1/2`,
    `10.0.0.1:7000: RAFT.RELAY ${third} raft.move cancel ${task}x:2/2`,
  ]);
  shard.fence(task);
  shard.nowMs += 8;
  shard.lift(task);
  expect(await ask("CLUSTER", "MIGRATION", "STATUS", "ID", task)).toMatchObject([
    { operation: "migrate", state: "canceled", write_pause_ms: 8, end_time: nowMs + 8 },
  ]);
});
