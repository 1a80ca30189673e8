// What cluster clients make of CLUSTER's replies, each with its own parser: who leads, who replicates, where to read. And
// what they and plain clients get from a follower in each of its modes.

import { describe, expect } from "bun:test";
import { Cluster as IoRedisCluster, type NodeRole, Redis as IoRedis } from "ioredis";
import { createClient, createCluster } from "redis";
import { Cluster } from "../../support/cluster.ts";
import { redisCli, redisCliPath } from "../../support/redis-cli.ts";
import { pythonWithRedis, redisPy } from "../../support/redis-py.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const host = "127.0.0.1";
const shared = new SharedCluster(3);
const automatic = new SharedCluster(3, { flags: ["--follower-mode", "auto"] });

/** An ioredis client that is ready. */
async function ioredisCluster(
  place: Place,
  cluster: Cluster,
  scaleReads: NodeRole = "master",
): Promise<IoRedisCluster> {
  const seeds = cluster.ports.map((port) => ({ host, port }));
  const client = new IoRedisCluster(seeds, { scaleReads, slotsRefreshInterval: 500 });
  client.on("error", () => undefined);
  place.atEnd(() => client.disconnect());
  await until("ioredis is ready", () => client.status === "ready");
  return client;
}

function nodeRedisCluster(cluster: Cluster, useReplicas: boolean) {
  const client = createCluster({
    rootNodes: cluster.nodes.map(({ address }) => ({ url: `redis://${address}` })),
    useReplicas,
  });
  client.on("error", () => undefined);
  return client;
}

/** How often a node has run a command. */
async function calls(node: VlotProcess, command: string): Promise<number> {
  const text = String(await node.ask("INFO", "commandstats"));
  return Number(new RegExp(`cmdstat_${command.replace("|", "\\|")}:calls=(\\d+)`).exec(text)?.[1] ?? 0);
}

/** Commands that the nodes have passed on to the leader. */
async function proxied(nodes: readonly VlotProcess[]): Promise<number> {
  const counts = await Promise.all(nodes.map((node) => node.field("proxy_reqs")));
  return counts.reduce((sum, count) => sum + Number(count), 0);
}

const portsOf = (nodes: readonly VlotProcess[]): number[] =>
  nodes.map(({ port }) => port).toSorted((a, b) => a - b);

const python = `
import json, sys
from redis.cluster import RedisCluster, ClusterNode
ports = [int(port) for port in sys.argv[1:]]
r = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", port) for port in ports], decode_responses=True, read_from_replicas=True)
nodes = r.cluster_nodes()
r.set("key", "value")
any = r.get_random_node()
primary = r.get_primaries()[0]
print(json.dumps({
  "primaries": sorted(node.port for node in r.get_primaries()),
  "replicas": sorted(node.port for node in r.get_replicas()),
  "masterLines": sorted(address for address, node in nodes.items() if "master" in node["flags"]),
  "slots": [node["slots"] for node in nodes.values() if node["slots"]],
  "state": r.cluster_info(target_nodes=any)["cluster_state"],
  "keyslot": r.cluster_keyslot("key"),
  "count": r.cluster_countkeysinslot(r.cluster_keyslot("key")),
  "replicasOfPrimary": len(r.cluster_replicas(nodes[primary.name]["node_id"], target_nodes=any)),
  "links": len(r.cluster_links(primary)),
}))
`;

describe("the topology is read as it is", () => {
  scenario("by ioredis and node-redis", async (place) => {
    const cluster = await shared.lend(place);
    const leader = await cluster.leader();
    const followers = portsOf(cluster.others(leader));
    const ioredis = await ioredisCluster(place, cluster);
    const portsFor = (role: "master" | "slave"): (number | undefined)[] =>
      ioredis.nodes(role).map(({ options }) => options.port);
    await until("ioredis knows all nodes", () => portsFor("slave").length === 2);
    expect(portsFor("master")).toEqual([leader.port]);
    expect(portsFor("slave").toSorted((a, b) => Number(a) - Number(b))).toEqual(followers);

    const nodeRedis = nodeRedisCluster(cluster, true);
    await nodeRedis.connect();
    place.atEnd(() => void nodeRedis.destroy());
    expect(nodeRedis.masters.map(({ port }) => port)).toEqual([leader.port]);
    expect(nodeRedis.replicas.map(({ port }) => port).toSorted((a, b) => a - b)).toEqual(followers);
    expect(nodeRedis.slots).toHaveLength(16384);
    expect(nodeRedis.slots.every(({ master }) => master.port === leader.port)).toBe(true);
  });

  scenario("by clients that come while a node is down", async (place) => {
    const cluster = await shared.lend(place);
    const leader = await cluster.leader();
    const [dead, follower] = cluster.others(leader);
    await dead?.kill();
    // It waits for every node that it is shown before it serves.
    const nodeRedis = nodeRedisCluster(cluster, true);
    const connected = nodeRedis.connect();
    place.atEnd(() => void nodeRedis.destroy());
    await until("node-redis has connected", () => Bun.peek.status(connected) !== "pending");
    await connected;
    expect(nodeRedis.replicas.map(({ port }) => port)).toEqual([follower?.port ?? 0]);
    expect(await nodeRedis.set("k", "v")).toBe("OK");
  });

  // Where there is no redis-py there is nothing to test.
  if (pythonWithRedis !== null)
    scenario("by redis-py", async (place) => {
      const cluster = await shared.lend(place);
      const leader = await cluster.leader();
      expect(await redisPy(python, ...cluster.ports.map(String))).toEqual({
        primaries: [leader.port],
        replicas: portsOf(cluster.others(leader)),
        masterLines: [leader.address],
        slots: [[["0", "16383"]]],
        state: "ok",
        keyslot: 12539,
        count: 1,
        replicasOfPrimary: 2,
        links: 2,
      });
    });

  scenario("also while nobody leads: it is never empty, and never an error", async (place) => {
    const cluster = await Cluster.form(place, 3, { flags: ["--election-timeout", "700"] });
    const leader = await cluster.leader();
    const [survivor, stopped] = cluster.others(leader);
    if (survivor === undefined || stopped === undefined) throw new Error("three nodes");
    const client = await survivor.connect();
    await Promise.all([leader.kill(), stopped.kill()]);
    const endMs = performance.now() + 2000;
    while (performance.now() < endMs) {
      const slots = (await client.ask("CLUSTER", "SLOTS")) as unknown[][];
      expect(slots).toHaveLength(1);
      expect(slots[0]?.length).toBeGreaterThanOrEqual(3);
      expect(await client.ask("CLUSTER", "SHARDS")).toHaveLength(1);
      expect(await client.ask("CLUSTER", "NODES")).toContain(" 0-16383\n");
      await Bun.sleep(20);
    }
    await until("the survivor reports the failure", async () =>
      String(await client.ask("CLUSTER", "INFO")).includes("cluster_state:fail"),
    );
    expect(await client.ask("CLUSTER", "SLOTS")).toHaveLength(1);
    // A node that starts alone knows no leader either.
    await survivor.kill();
    await survivor.start();
    expect(await survivor.ask("CLUSTER", "SLOTS")).toHaveLength(1);
  });
});

describe("READONLY", () => {
  scenario("lets followers answer the reads of cluster clients", async (place) => {
    const cluster = await shared.lend(place);
    const leader = await cluster.leader();
    const followers = cluster.others(leader);
    const ioredis = await ioredisCluster(place, cluster, "slave");
    const nodeRedis = nodeRedisCluster(cluster, true);
    await nodeRedis.connect();
    place.atEnd(() => void nodeRedis.destroy());
    await ioredis.set("k", "value");
    for (const client of [ioredis, nodeRedis]) {
      await until("the followers have it", async () => (await client.get("k")) === "value");
      const before = await Promise.all(followers.map((node) => calls(node, "get")));
      const replies = await Promise.all(Array.from({ length: 60 }, () => client.get("k")));
      expect(new Set(replies)).toEqual(new Set(["value"]));
      const after = await Promise.all(followers.map((node) => calls(node, "get")));
      expect(after.every((count, at) => count > (before[at] ?? 0))).toBe(true);
    }
    expect(await proxied(followers)).toBe(0);
  });

  scenario("ends where the data are too old, and at writes", async (place) => {
    const flags = ["--follower-read-max-age", "1500", "--leader-wait-timeout", "100"];
    const cluster = await Cluster.form(place, 3, { flags });
    const leader = await cluster.leader();
    const [follower, other] = cluster.others(leader);
    if (follower === undefined || other === undefined) throw new Error("three nodes");
    await leader.ask("SET", "k", "v");
    await leader.ask("SET", "short", "v");
    const client = await follower.connect();
    expect(await client.ask("GET", "k")).toStartWith("-MOVED 7629 ");
    expect(await client.ask("READONLY")).toBe("OK");
    await until("the entries are there", async () => (await client.ask("GET", "short")) === "v");
    expect(await client.ask("MGET", "k", "nothing")).toEqual(["v", null]);
    expect(await client.ask("SET", "k", "w")).toBe(`-MOVED 7629 ${leader.address}`);
    await leader.ask("PEXPIRE", "short", "700");
    await until("the deadline is there", async () => (await client.ask("PTTL", "short")) !== -1);
    await Promise.all([leader.kill(), other.kill()]);
    // Nobody can move the clock by which keys expire; the deadline counts all the same.
    await until("the key is gone", async () => (await client.ask("GET", "short")) === null);
    expect(await client.ask("GET", "k")).toBe("v");
    await until("the data are too old", async () =>
      String(await client.ask("GET", "k")).startsWith("-CLUSTERDOWN"),
    );
    expect(await client.ask("READWRITE")).toBe("OK");
    expect(await client.ask("GET", "k")).toBe("-CLUSTERDOWN No raft leader");
  });
});

/** Replies to MULTI, the command and EXEC. */
function transaction(client: RespClient, command: string): Promise<unknown> {
  return client.askAll([["MULTI"], command.split(" "), ["EXEC"]]);
}

const aborted = "-EXECABORT Transaction discarded because of previous errors.";

describe("transactions on a follower", () => {
  scenario("go by READONLY as single commands do", async (place) => {
    const cluster = await shared.lend(place);
    const leader = await cluster.leader();
    const client = await cluster.others(leader)[0]!.connect();
    const moved = `-MOVED 7629 ${leader.address}`;
    await leader.ask("SET", "k", "v");
    expect(await transaction(client, "GET k")).toEqual(["OK", moved, aborted]);
    await client.ask("READONLY");
    await until("the follower has it", async () => (await client.ask("GET", "k")) === "v");
    expect(await transaction(client, "GET k")).toEqual(["OK", "QUEUED", ["v"]]);
    expect(await transaction(client, "SET k w")).toEqual(["OK", moved, aborted]);
    // Redirected, its EXEC would go over another connection of the cluster client, which watches nothing.
    expect(await client.ask("WATCH", "k")).toBe("OK");
    expect(await transaction(client, "SET k v")).toEqual(["OK", "QUEUED", ["OK"]]);
    // Who waits needs somebody who can tell when the time is up.
    expect(await client.ask("XREAD", "BLOCK", "10", "STREAMS", "no stream", "$")).toBeNull();
  });

  scenario("go by follower-mode as single commands do", async (place) => {
    const cluster = await automatic.lend(place);
    const leader = await cluster.leader();
    const client = await cluster.others(leader)[0]!.connect();
    await client.ask("READONLY");
    expect(await transaction(client, "SET k w")).toEqual(["OK", `-MOVED 7629 ${leader.address}`, aborted]);
    await client.ask("RESET");
    expect(await transaction(client, "SET k w")).toEqual(["OK", "QUEUED", ["OK"]]);
  });
});

describe("follower-mode auto", () => {
  scenario("serves plain clients on any node", async (place) => {
    const cluster = await automatic.lend(place);
    const followers = cluster.others(await cluster.leader());
    for (const { port, address } of followers) {
      const ioredis = new IoRedis(port, host);
      place.atEnd(() => ioredis.disconnect());
      expect(await ioredis.set("k", "ioredis")).toBe("OK");
      expect(await ioredis.get("k")).toBe("ioredis");
      const nodeRedis = createClient({ url: `redis://${address}` });
      await nodeRedis.connect();
      place.atEnd(() => nodeRedis.destroy());
      expect(await nodeRedis.set("k", "node-redis")).toBe("OK");
      expect(await nodeRedis.get("k")).toBe("node-redis");
      if (redisCliPath !== null) expect(await redisCli(port, "GET", "k")).toBe("node-redis");
    }
  });

  scenario("sends cluster clients to the leader, and costs none an error", async (place) => {
    const cluster = await automatic.lend(place);
    const leader = await cluster.leader();
    const [successor] = cluster.others(leader);
    const ioredis = await ioredisCluster(place, cluster);
    const nodeRedis = nodeRedisCluster(cluster, false);
    await nodeRedis.connect();
    place.atEnd(() => void nodeRedis.destroy());
    for (let count = 1; count <= 20; count++) {
      expect([await ioredis.incr("a"), await nodeRedis.incr("b")]).toEqual([count, count]);
      if (count === 10) expect(await successor?.ask("CLUSTER", "FAILOVER")).toBe("OK");
    }
    await until("ioredis has heard of the new leader", async () => {
      const before = await proxied(cluster.nodes);
      await ioredis.incr("a");
      return (await proxied(cluster.nodes)) === before;
    });
    // Once a connection has shown what it is, a command of it is redirected.
    const client = await leader.connect();
    expect(await client.ask("GET", "b")).toBe("20");
    await client.ask("CLUSTER", "SLOTS");
    expect(await client.ask("GET", "b")).toBe(`-MOVED 3300 ${successor?.address}`);
    expect(await client.ask("RESET")).toBe("RESET");
    expect(await client.ask("GET", "b")).toBe("20");
  });
});

describe("the commands of an operator of Redis Cluster", () => {
  scenario("FAILOVER and FORGET do here what they do there", async (place) => {
    const cluster = await Cluster.form(place, 3);
    const leader = await cluster.leader();
    const [next, last] = cluster.others(leader);
    if (next === undefined || last === undefined) throw new Error("three nodes");
    expect(await leader.ask("CLUSTER", "FAILOVER")).toBe(
      "-ERR You should send CLUSTER FAILOVER to a replica",
    );
    expect(await next.ask("CLUSTER", "FAILOVER")).toBe("OK");
    expect(await next.field("role")).toBe("leader");
    // An election that begins before the last one is known of would be for the same term, and lost.
    await until(
      "all nodes know of it",
      async () => (await last.field("leader_id")) === (await next.field("node_id")),
    );
    expect(await last.ask("CLUSTER", "FAILOVER", "FORCE")).toBe("OK");
    await until("the next leader is there", async () => (await last.field("role")) === "leader");
    await cluster.settled();

    const gone = String(await leader.ask("CLUSTER", "MYID"));
    // redis-cli tells every other node, followers included, and then the node itself.
    if (redisCliPath !== null) {
      const output = await redisCli(next.port, "--cluster", "del-node", next.address, gone);
      expect(output).toContain("Sending CLUSTER RESET SOFT to the deleted node");
      expect(output).not.toContain("ERR");
    } else {
      for (const node of [next, last]) expect(await node.ask("CLUSTER", "FORGET", gone)).toBe("OK");
    }
    expect(await leader.exited).toBe(0);
    const nodes = String(await last.ask("CLUSTER", "NODES"));
    expect(nodes.trimEnd().split("\n")).toHaveLength(2);
    expect(nodes).not.toContain(gone);
  });
});
