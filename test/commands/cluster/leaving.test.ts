// How nodes leave and change their shard. The whole, by redis-cli, is in test/integration/cluster/redis-cli.test.ts.

import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { shardErrors } from "../../../src/resp/shard-errors.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { viewOf } from "../../server/fake-cluster.ts";
import { serveTests } from "../serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
const name = (id: number): string => `${cluster.clusterId}${id.toString(16).padStart(8, "0")}`;
const other = "b".repeat(32);
const stranger = (id: number): string => `${other}0000000${id}`;

beforeEach(() => {
  cluster.members = [
    viewOf(8, 6380, { leader: true }),
    viewOf(7, 6379, { myself: true }),
    viewOf(9, 6381, { connected: false }),
  ];
  cluster.leading = false;
  cluster.outcome = { error: null };
  cluster.asked.length = 0;
});

afterEach(() => {
  cluster.keyspace = null;
});

/** This node is the only one of a shard, beside another one with two nodes. */
function besideAnother(ownSlots: number): Shard {
  const keyspace = new Keyspace(databaseCount);
  const shard = new Shard(cluster.clusterId, other);
  const nodes = [1, 2].map((id) => ({ id, address: `10.0.0.${id}:7000`, tlsPort: 0 }));
  const first = ownSlots;
  shard.hear({ id: other, asOf: 1, nodes, slots: [{ first, last: 16383, epoch: 1 }] });
  for (let slot = 0; slot < ownSlots; slot++) shard.table.set(slot, shard.id, 2);
  keyspace.shard = shard;
  cluster.keyspace = keyspace;
  cluster.members = [viewOf(7, 6379, { myself: true, leader: true })];
  return shard;
}

describe("CLUSTER FORGET", () => {
  test("removes a node, by way of the leader", async () => {
    expect(await ask("CLUSTER", "FORGET", name(9))).toBe("OK");
    cluster.members = [viewOf(7, 6379, { myself: true, leader: true }), viewOf(8, 6380)];
    cluster.leading = true;
    expect(await ask("CLUSTER", "FORGET", name(8))).toBe("OK");
    expect(cluster.asked).toEqual(["leader: RAFT.NODE REMOVE 9", "remove 8"]);
  });

  test("is done when the node has been removed before", async () => {
    expect(await ask("CLUSTER", "FORGET", name(2_147_483_647))).toBe("OK");
    expect(cluster.asked).toEqual([]);
  });

  test("is confirmed by a node that has just joined, whatever it knows", async () => {
    const leader = viewOf(8, 6380, { leader: true });
    for (const members of [[leader], [leader, viewOf(7, 6379, { myself: true, voting: false })]]) {
      cluster.members = members;
      expect(await ask("CLUSTER", "FORGET", stranger(1))).toBe("OK");
    }
    cluster.members = [leader, viewOf(7, 6379, { myself: true })];
    cluster.isLoading = true;
    expect(await ask("CLUSTER", "FORGET", stranger(1))).toBe("OK");
    cluster.isLoading = false;
    expect(cluster.asked).toEqual([]);
  });

  test("spares the leader and the node that is asked", async () => {
    expect(await ask("CLUSTER", "FORGET", name(7))).toBe("-ERR I tried hard but I can't forget myself...");
    expect(await ask("CLUSTER", "FORGET", name(8))).toBe("-ERR Can't forget my master!");
    expect(await ask("CLUSTER", "FORGET", "foo")).toBe("-ERR Unknown node foo");
    expect(cluster.asked).toEqual([]);
  });
});

test("CLUSTER RESET confirms that a node which was forgotten has left", async () => {
  cluster.isLeaving = true;
  expect(await ask("CLUSTER", "RESET", "SOFT")).toBe("OK");
  cluster.isLeaving = false;
});

test("CLUSTER REPLICATE confirms what is so", async () => {
  expect(await ask("CLUSTER", "REPLICATE", name(8))).toBe("OK");
  expect(await ask("CLUSTER", "REPLICATE", name(7))).toBe("-ERR Can't replicate myself");
  expect(await ask("CLUSTER", "REPLICATE", name(9))).toBe(
    "-ERR I can only replicate a master, not a replica.",
  );
});

test("CLUSTER FORGET has the other shard take out a replica, or the shard itself leave with its master", async () => {
  const shard = besideAnother(1);
  cluster.outcome = { error: "ERR node id does not exist" };
  await ask("CLUSTER", "FORGET", stranger(2));
  cluster.outcome = { error: shardErrors.shardNeeded };
  expect(await ask("CLUSTER", "FORGET", stranger(1))).toBe(`-${shardErrors.shardNeeded}`);
  expect(cluster.asked).toEqual([
    "10.0.0.1:7000: RAFT.NODE REMOVE 2",
    `10.0.0.1:7000: RAFT.RELAY ${other} raft.union leave ${other}`,
  ]);
  shard.remoteShards.clear();
  shard.departed.add(other);
  expect(await ask("CLUSTER", "FORGET", stranger(1))).toBe("OK");
});

test("CLUSTER REPLICATE has a node without slots of its own join another shard", async () => {
  besideAnother(1);
  expect(await ask("CLUSTER", "REPLICATE", stranger(1))).toBe(`-${shardErrors.replicaNotEmpty}`);
  expect(await ask("CLUSTER", "REPLICATE", stranger(3))).toBe(`-ERR Unknown node ${stranger(3)}`);
  expect(cluster.asked).toEqual([]);
  besideAnother(0);
  expect(await ask("CLUSTER", "REPLICATE", stranger(1))).toBe("OK");
  expect(cluster.asked).toEqual([
    `ask 0: raft.union leave ${cluster.clusterId}`,
    `10.0.0.1:7000: RAFT.RELAY ${other} raft.union part ${other} ${cluster.clusterId}`,
    "leave",
    "join 10.0.0.1 7000, 10.0.0.2 7000",
  ]);
});

test("CLUSTER RESET has a node leave, unless slots or keys would be lost", async () => {
  expect(await ask("CLUSTER", "RESET", "now")).toBe("-ERR syntax error");
  besideAnother(1);
  expect(await ask("CLUSTER", "RESET")).toBe(`-${shardErrors.shardNeeded}`);
  cluster.keyspace = new Keyspace(databaseCount);
  cluster.keyspace.db(0).set("a", "1");
  expect(await ask("CLUSTER", "RESET")).toBe(`-${shardErrors.resetWithKeys}`);
  expect(cluster.asked).toEqual([]);
  cluster.keyspace = new Keyspace(databaseCount);
  expect(await ask("CLUSTER", "RESET", "HARD")).toBe("OK");
  expect(cluster.asked).toEqual(["leave"]);
});
