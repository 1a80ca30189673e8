// Stock clients with certificates on a cluster that they reach by TLS only: each finds the leader, also the next one.

import { expect } from "bun:test";
import { Cluster as IoRedisCluster, Redis as IoRedis } from "ioredis";
import { createCluster } from "redis";
import { type CertificatePaths, TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { redisCli, redisCliPath } from "../../support/redis-cli.ts";
import { pythonWithRedis, redisPy } from "../../support/redis-py.ts";
import type { ClientTls } from "../../support/client-socket.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const host = "127.0.0.1";

interface Counter {
  readonly name: string;
  readonly increment: () => Promise<number>;
}

/** Three nodes whose TLS ports are elsewhere than their others; the first may be behind a tunnel. */
async function form(place: Place, authority: TestAuthority, tunnelPort = 0) {
  const tlsPorts = freePorts(3);
  const cluster = await Cluster.form(place, 3, {
    flags: authority.flags(),
    envOf: (name) => ({
      VLOT_TLS_PORT: String(tlsPorts[Number(name.slice(1)) - 1]),
      VLOT_CLUSTER_ANNOUNCE_TLS_PORT: name === "n1" ? String(tunnelPort) : "0",
    }),
  });
  return { cluster, tlsPorts };
}

function ioRedis(place: Place, ports: readonly number[], tls: ClientTls): Counter {
  const client = new IoRedisCluster(
    ports.map((port) => ({ host, port })),
    { redisOptions: { tls: { ...tls } } },
  );
  client.on("error", () => undefined);
  place.atEnd(() => client.disconnect());
  return { name: "ioredis", increment: () => client.incr("ioredis") };
}

/** Which knows nothing of clusters, and asks the nodes as its Sentinels. */
function plainIoRedis(place: Place, ports: readonly number[], tls: ClientTls): Counter {
  const client = new IoRedis({
    sentinels: ports.map((port) => ({ host, port })),
    name: "mymaster",
    enableTLSForSentinelMode: true,
    sentinelTLS: { ...tls },
    tls: { ...tls },
  });
  client.on("error", () => undefined);
  place.atEnd(() => client.disconnect());
  return { name: "plain ioredis", increment: () => client.incr("plain-ioredis") };
}

async function nodeRedis(place: Place, ports: readonly number[], tls: ClientTls): Promise<Counter> {
  const client = createCluster({
    rootNodes: ports.map((port) => ({ url: `rediss://${host}:${port}` })),
    defaults: { socket: { tls: true, ...tls } },
    // Five seconds without a word about it.
    topologyRefreshOnReconnectionAttemptStrategy: 250,
  });
  client.on("error", () => undefined);
  place.atEnd(() => client.destroy());
  await client.connect();
  return { name: "node-redis", increment: () => client.incr("node-redis") };
}

function redisCliCounter(ports: readonly number[], ca: string, { cert, key }: CertificatePaths): Counter {
  const flags = ["-c", "--tls", "--cacert", ca, "--cert", cert, "--key", key];
  let next = 0;
  const increment = async (): Promise<number> => {
    const value = Number(await redisCli(ports[next++ % ports.length] ?? 0, ...flags, "INCR", "redis-cli"));
    if (!(value > 0)) throw new Error("no number");
    return value;
  };
  return { name: "redis-cli", increment };
}

const pythonProgram = `
import json, sys, redis.cluster
ports, ca, cert, key = json.loads(sys.argv[1])
nodes = [redis.cluster.ClusterNode("127.0.0.1", port) for port in ports]
client = redis.cluster.RedisCluster(startup_nodes=nodes, ssl=True, ssl_ca_certs=ca, ssl_certfile=cert, ssl_keyfile=key)
print(json.dumps(client.incr("redis-py")))
`;

function redisPyCounter(ports: readonly number[], ca: string, { cert, key }: CertificatePaths): Counter {
  const settings = JSON.stringify([ports, ca, cert, key]);
  return { name: "redis-py", increment: async () => Number(await redisPy(pythonProgram, settings)) };
}

long(scenario)("clients with certificates follow a killed leader by TLS", async (place) => {
  const authority = new TestAuthority(place);
  const { cluster, tlsPorts } = await form(place, authority);
  const paths = authority.issue("client");
  const tls = authority.client();
  const counters = [
    ioRedis(place, tlsPorts, tls),
    plainIoRedis(place, tlsPorts, tls),
    await nodeRedis(place, tlsPorts, tls),
  ];
  if (redisCliPath !== null) counters.push(redisCliCounter(tlsPorts, authority.ca, paths));
  if (pythonWithRedis !== null) counters.push(redisPyCounter(tlsPorts, authority.ca, paths));
  for (const { increment } of counters) expect(await increment()).toBe(1);
  await (await cluster.leader()).kill();
  await cluster.leader();
  await Promise.all(
    counters.map(({ name, increment }) => until(`${name} goes on`, async () => (await increment()) > 1)),
  );
});

function portsIn(value: unknown, pattern: RegExp): number[] {
  return [...JSON.stringify(value).matchAll(pattern)].map(([, port]) => Number(port)).sort();
}

scenario(
  "whoever comes by TLS is sent to ports for TLS, also through a tunnel, and others to the others",
  async (place) => {
    const authority = new TestAuthority(place);
    const tunnelPort = 4433;
    const { cluster, tlsPorts } = await form(place, authority, tunnelPort);
    const toldPorts = [tunnelPort, ...tlsPorts.slice(1)].sort();
    // The one behind the tunnel.
    const leader = cluster.nodes[0]!;
    const follower = cluster.nodes[1];
    const encrypted = await place.connect(tlsPorts[1] ?? 0, { tls: authority.client() });
    expect(await encrypted.ask("GET", "k")).toBe(`-MOVED 7629 ${host}:${tunnelPort}`);
    expect(await follower?.ask("GET", "k")).toBe(`-MOVED 7629 ${host}:${leader.port}`);

    const inSlots = /"127\.0\.0\.1",(\d+)/g;
    // Nodes tell each other their ports when they connect.
    const told = JSON.stringify(toldPorts);
    await until(
      "all ports to be known",
      async () => JSON.stringify(portsIn(await encrypted.ask("CLUSTER", "SLOTS"), inSlots)) === told,
    );
    expect(portsIn(await follower?.ask("CLUSTER", "SLOTS"), inSlots)).toEqual([...cluster.ports].sort());
    const inNodes = /127\.0\.0\.1:(\d+)@/g;
    expect(portsIn(await encrypted.ask("CLUSTER", "NODES"), inNodes)).toEqual(toldPorts);
    const shards = await follower?.ask("CLUSTER", "SHARDS");
    expect(portsIn(shards, /"tls-port",(\d+)/g)).toEqual(toldPorts);
    expect(portsIn(shards, /"port",(\d+)/g)).toEqual([...cluster.ports].sort());
    const master = ["SENTINEL", "GET-MASTER-ADDR-BY-NAME", "any"];
    expect(await encrypted.ask(...master)).toEqual([host, String(tunnelPort)]);

    // A follower that passes commands on does so for these clients, too.
    await follower?.ask("CONFIG", "SET", "follower-mode", "proxy");
    expect(await encrypted.ask("SET", "k", "v")).toBe("OK");
    expect(await leader.ask("GET", "k")).toBe("v");
  },
);
