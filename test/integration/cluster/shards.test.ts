// Two clusters that become shards of one, on the built executable: what cluster clients are shown of them, and slots that move with their
// keys while clients write and leaders of both are killed.

import { expect } from "bun:test";
import { Cluster as IoRedisCluster } from "ioredis";
import { createCluster } from "redis";
import { keySlot } from "../../../src/base/key-slot.ts";
import { plain } from "../../server/test-client.ts";
import { Cluster } from "../../support/cluster.ts";
import { CounterLoad } from "../../support/counter-load.ts";
import { FollowingClient } from "../../support/following-client.ts";
import { long, sized } from "../../support/long-tests.ts";
import { redisCli } from "../../support/redis-cli.ts";
import { pythonWithRedis, redisPy } from "../../support/redis-py.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

/** Of clients that write, each its own key. */
const counterCount = 4;

/** `[first, last, [host, port, name], …]` as CLUSTER SLOTS has it, without what differs from node to node. */
type Ranges = readonly (readonly [first: number, last: number, port: number])[];

type Shards = readonly [Cluster, Cluster];

/** Two clusters of three nodes; the second joins the first, which has all slots. */
async function twoShards(place: Place): Promise<Shards> {
  const clusters = await Promise.all([Cluster.form(place, 3), Cluster.form(place, 3, { prefix: "b" })]);
  const [one, two] = clusters;
  await (await one.leader()).ask("SET", "{kept}", "before");
  expect(await two.nodes[1]?.ask("CLUSTER", "MEET", "127.0.0.1", String(one.nodes[2]?.port))).toBe("OK");
  return clusters;
}

async function rangesOf(node: VlotProcess): Promise<Ranges> {
  const rows = (await node.ask("CLUSTER", "SLOTS")) as [number, number, [string, number]][];
  return rows.map(([first, last, [, port]]) => [first, last, port]);
}

/** Waits until every node of both clusters shows these slots. */
async function expectRanges(clusters: readonly Cluster[], expected: () => Promise<Ranges>): Promise<void> {
  await until("all nodes to know the owners", async () => {
    const wanted = JSON.stringify(await expected());
    const nodes = clusters.flatMap(({ running }) => running);
    const shown = await Promise.all(nodes.map(rangesOf));
    return shown.every((ranges) => JSON.stringify(ranges.toSorted(([a], [b]) => a - b)) === wanted);
  });
}

async function noMovesLeft(clusters: readonly Cluster[]): Promise<void> {
  await until("all moves to end", async () => {
    for (const cluster of clusters) {
      const moves = (await (await cluster.leader()).ask("CLUSTER", "GETSLOTMIGRATIONS")) as unknown[][];
      for (const move of moves) if (!/success|failed|cancelled/.test(String(move[17]))) return false;
    }
    return true;
  });
}

long(scenario)(
  "two clusters become shards of one, whose slots move with their keys, channels and clients",
  async (place) => {
    const clusters = await twoShards(place);
    const { port } = await clusters[0].leader();
    await expectRanges(clusters, async () => [[0, 16383, port]]);
    await checkMessages(clusters);
    await checkOwners(clusters);
    await checkDeaths(place, clusters);
  },
);

/** Clients find every key, also the one whose slot has moved. */
async function checkOwners(clusters: Shards): Promise<void> {
  const [one, two] = clusters;
  const [first, second] = [await one.leader(), await two.leader()];
  const slot = keySlot("{kept}");
  const target = String(await second.ask("CLUSTER", "MYID"));
  // Any node may be asked, and the answer comes when the keys are there.
  expect(await one.others(first)[0]?.ask("CLUSTER", "SETSLOT", String(slot), "NODE", target)).toBe("OK");
  await expectRanges(clusters, async () => [
    [0, slot - 1, first.port],
    [slot, slot, second.port],
    [slot + 1, 16383, first.port],
  ]);
  expect(await second.ask("GET", "{kept}")).toBe("before");
  expect(await first.ask("GET", "{kept}")).toBe(`-MOVED ${slot} ${second.address}`);
  expect(await first.ask("SET", "{kept}", "x")).toBe(`-MOVED ${slot} ${second.address}`);
  expect(await first.ask("MGET", "a", "b")).toBe("-CROSSSLOT Keys in request don't hash to the same slot");
  expect(await first.ask("EVAL", "return redis.call('GET', '{kept}')", "0")).toContain("non local key");
  await until("the key to be freed where it was", async () => (await first.ask("DBSIZE")) === 0);
  const info = String(await second.ask("CLUSTER", "INFO"));
  for (const line of [
    "cluster_state:ok",
    "cluster_slots_assigned:16384",
    "cluster_known_nodes:6",
    "cluster_size:2",
  ])
    expect(info).toContain(line);
  const nodes = String(await first.ask("CLUSTER", "NODES"));
  expect(nodes.trim().split("\n").length).toBe(6);
  expect(nodes).toContain(`${target} ${second.address}@${second.port} master - 0 0`);
}

/** Messages reach the subscribers of all shards, and shard channels go with their slots. */
async function checkMessages([one, two]: Shards): Promise<void> {
  const [first, second] = [await one.leader(), await two.leader()];
  const subscribers = await Promise.all([...one.nodes, ...two.nodes].map((node) => node.connect()));
  for (const subscriber of subscribers) await subscriber.call("SUBSCRIBE", "news");
  const sharded = await first.connect();
  await sharded.call("SSUBSCRIBE", "{kept}news");
  const texts = ["1", "2", "3"];
  const heard = subscribers.map((subscriber) => Promise.all(texts.map(() => subscriber.next())));
  for (const text of texts) await second.ask("PUBLISH", "news", text);
  for (const messages of await Promise.all(heard))
    expect(messages.map(plain)).toEqual(texts.map((text) => ["message", "news", text]));
  const slot = String(keySlot("{kept}"));
  const [source, target] = await Promise.all([first, second].map((node) => node.ask("CLUSTER", "MYID")));
  expect(await second.ask("SSUBSCRIBE", "{kept}news")).toBe(`-MOVED ${slot} ${first.address}`);
  const ended = sharded.next();
  expect(await first.ask("CLUSTER", "SETSLOT", slot, "NODE", String(target))).toBe("OK");
  expect(plain(await ended)).toEqual(["sunsubscribe", "{kept}news", 0]);
  expect(await first.ask("SPUBLISH", "{kept}news", "x")).toBe(`-MOVED ${slot} ${second.address}`);
  expect(await second.ask("CLUSTER", "SETSLOT", slot, "NODE", String(source))).toBe("OK");
  for (const client of [...subscribers, sharded]) client.close();
}

/** Slots move there and back while clients write and leaders of both shards are killed. */
async function checkDeaths(place: Place, clusters: Shards): Promise<void> {
  const [one, two] = clusters;
  const ports = [...one.ports, ...two.ports];
  const load = new CounterLoad({ ports, clients: counterCount });
  place.atEnd(() => load.abandon());
  await load.more(20);
  for (const [from, to] of [
    [one, two],
    [two, one],
  ] as const) {
    const target = String(await (await to.leader()).ask("CLUSTER", "MYID"));
    const owned = (await rangesOf(await from.leader())).filter(([, , port]) => from.ports.includes(port));
    const ranges = owned.flatMap(([first, last]) => [String(first), String(last)]);
    expect(
      await (await from.leader()).ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ...ranges, "NODE", target),
    ).toBe("OK");
    for (const cluster of [from, to]) {
      const leader = await cluster.leader();
      await leader.kill();
      await load.more(sized({ quick: 12, long: 30 }));
      await leader.start();
    }
    await noMovesLeft(clusters);
    await load.more(20);
  }
  await load.stop();
  await Promise.all(clusters.map((cluster) => cluster.settled()));
  const reader = new FollowingClient({ ports });
  place.atEnd(() => reader.close());
  await load.verify(async (...args) => {
    const outcome = await reader.call(...args);
    return outcome.kind === "answered" ? plain(outcome.reply) : null;
  });
  // Who has given a slot away frees its keys behind that.
  await until("all counters and the key from the beginning to be in one shard each", async () => {
    const leaders = await Promise.all(clusters.map((cluster) => cluster.leader()));
    const [first = 0, second = 0] = await Promise.all(
      leaders.map(async (leader) => Number(await leader.ask("DBSIZE"))),
    );
    return first + second === counterCount + 1;
  });
}

long(scenario)("redis-cli moves slots between shards, and finds nothing wrong", async (place) => {
  const clusters = await Promise.all([Cluster.form(place, 1), Cluster.form(place, 1, { prefix: "b" })]);
  const [one, two] = clusters.map(({ nodes }) => nodes[0] as VlotProcess) as [VlotProcess, VlotProcess];
  await one.ask("MSET", ...Array.from({ length: 50 }, (_, key) => [`key:${key}`, String(key)]).flat());
  expect(await one.ask("CLUSTER", "MEET", "127.0.0.1", String(two.port))).toBe("OK");
  await expectRanges(clusters, async () => [[0, 16383, one.port]]);
  const [from, to] = [String(await one.ask("CLUSTER", "MYID")), String(await two.ask("CLUSTER", "MYID"))];
  const reshard = [
    "reshard",
    one.address,
    "--cluster-from",
    from,
    "--cluster-to",
    to,
    "--cluster-slots",
    "20",
  ];
  expect(await redisCli(one.port, "--cluster", ...reshard, "--cluster-yes")).not.toContain("ERR");
  await expectRanges(clusters, async () => [
    [0, 19, two.port],
    [20, 16383, one.port],
  ]);
  const check = await redisCli(one.port, "--cluster", "check", one.address);
  expect(check).toContain("[OK] All nodes agree about slots configuration.");
  expect(check).toContain("[OK] All 16384 slots covered.");
  expect(await redisCli(one.port, "--cluster", "info", two.address)).toContain("[OK] 50 keys in 2 masters.");
  // As in Redis 8.4 the one that is to have them asks.
  const task = String(await two.ask("CLUSTER", "MIGRATION", "IMPORT", "20", "8000"));
  await until("the slots have come", async () => {
    const [status] = (await two.ask("CLUSTER", "MIGRATION", "STATUS", "ID", task)) as unknown[][];
    return status?.[11] === "completed";
  });
  await expectRanges(clusters, async () => [
    [0, 8000, two.port],
    [8001, 16383, one.port],
  ]);
});

const pythonClient = `
import json, sys, time
from redis.cluster import RedisCluster, ClusterNode
r = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", int(port)) for port in sys.argv[1:]], decode_responses=True)
errors, rounds = [], 0
while r.get("over") is None:
  for at in range(20):
    try:
      key = "python:%d" % at
      r.set(key, str(rounds))
      if r.get(key) != str(rounds): errors.append("lost")
    except Exception as error: errors.append(repr(error))
  rounds += 1
  time.sleep(0.01)
print(json.dumps({"errors": errors[:5], "rounds": rounds}))
`;

long(scenario)("clients as they come see no error while slots move", async (place) => {
  const clusters = await Promise.all([Cluster.form(place, 1), Cluster.form(place, 1, { prefix: "b" })]);
  const [one, two] = clusters.map(({ nodes }) => nodes[0] as VlotProcess) as [VlotProcess, VlotProcess];
  expect(await two.ask("CLUSTER", "MEET", "127.0.0.1", String(one.port))).toBe("OK");
  await expectRanges(clusters, async () => [[0, 16383, one.port]]);
  const ioredis = new IoRedisCluster([{ host: "127.0.0.1", port: one.port }]);
  place.atEnd(() => ioredis.disconnect());
  const nodeRedis = createCluster({ rootNodes: [{ url: `redis://${one.address}` }] });
  await nodeRedis.connect();
  place.atEnd(() => void nodeRedis.destroy());
  let isOver = false;
  const errors: string[] = [];
  const use = async (
    name: string,
    client: Pick<typeof ioredis, "get"> & { set(key: string, value: string): Promise<unknown> },
  ) => {
    let rounds = 0;
    for (; !isOver; rounds++) {
      const text = String(rounds);
      await Promise.all(
        Array.from({ length: 20 }, async (_, at) => {
          try {
            await client.set(`${name}:${at}`, text);
            if ((await client.get(`${name}:${at}`)) !== text) errors.push(`${name}: a write was lost`);
          } catch (error) {
            errors.push(`${name}: ${String(error)}`);
          }
        }),
      );
      await Bun.sleep(10);
    }
    return rounds;
  };
  const work = [use("ioredis", ioredis), use("node-redis", nodeRedis)];
  const python = pythonWithRedis === null ? null : redisPy(pythonClient, String(one.port), String(two.port));
  if (python !== null) await until("Python's client", async () => (await ioredis.get("python:0")) !== null);
  const names = await Promise.all([two, one].map((node) => node.ask("CLUSTER", "MYID")));
  // There and back.
  for (const [at, from] of [one, two].entries()) {
    const command = ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "8191", "NODE", String(names[at])];
    expect(await from?.ask(...command)).toBe("OK");
    await noMovesLeft(clusters);
  }
  isOver = true;
  await ioredis.set("over", "yes");
  expect((await Promise.all(work)).every((rounds) => rounds > 0)).toBe(true);
  expect(errors).toEqual([]);
  if (python !== null) expect(await python).toMatchObject({ errors: [] });
});
