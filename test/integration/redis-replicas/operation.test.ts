// Redis replicas in operation: what INFO shows, slow replicas, restarts, TLS and users, several shards, and the way back to Redis.

import { expect } from "bun:test";
import { join } from "node:path";
import { pathOfRelease } from "../../differential/targets/redis-server.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { redisCli, redisCliPath } from "../../support/redis-cli.ts";
import { infoField, RedisReplica } from "../../support/redis-replica.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const hasRedis = pathOfRelease("any") !== null && redisCliPath !== null;
const longScenario = hasRedis ? long(scenario) : () => undefined;

async function oneNode(place: Place, flags: readonly string[] = []): Promise<VlotProcess> {
  return (await Cluster.form(place, 1, { flags })).nodes[0]!;
}

async function expectSameData(replica: RedisReplica, node: VlotProcess): Promise<void> {
  const digests = await replica.digests(node);
  expect(digests.replica).toBe(digests.node);
}

longScenario("a replica is listed, can be killed, and is no member", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: ["--follower-mode", "redirect"] });
  const [leader, follower] = cluster.nodes as [VlotProcess, VlotProcess];
  const client = await leader.connect();
  await client.ask(
    "FUNCTION",
    "LOAD",
    "#!lua name=lib\nredis.register_function('f', function() return 1 end)",
  );
  const first = await RedisReplica.start(place);
  await first.follow(leader.port);
  // The second replica's RDB file is made while the stream has database 5 selected.
  await client.askAll([
    ["SELECT", "5"],
    ["SET", "a", "1"],
  ]);
  const second = await RedisReplica.start(place);
  await second.follow(follower.port);
  await client.ask("SET", "b", "2");
  await expectSameData(first, leader);
  await expectSameData(second, leader);
  expect(await second.client.ask("FCALL_RO", "f", "0")).not.toContain("Function not found");

  const offset = await infoField(leader, "master_repl_offset");
  const line = `ip=127.0.0.1,port=${first.client.port},state=online,offset=${offset},`;
  await until("the acknowledgement", async () => (await infoField(leader, "slave2")).startsWith(line));
  expect(await infoField(leader, "connected_slaves")).toBe("3");
  expect(await infoField(follower, "connected_redis_replicas")).toBe("1");
  expect(((await leader.ask("ROLE")) as unknown[][])[2]).toContainEqual([
    "127.0.0.1",
    String(first.client.port),
    offset,
  ]);
  expect(await leader.ask("CLIENT", "LIST", "TYPE", "replica")).toMatch(/^[^\n]* flags=S [^\n]*\n$/);
  expect(await client.ask("WAIT", "3", "100")).toBe(2);
  for (const args of [
    ["CLUSTER", "NODES"],
    ["SENTINEL", "REPLICAS", "mymaster"],
  ])
    expect(JSON.stringify(await leader.ask(...args))).not.toContain(String(first.client.port));
  expect(JSON.stringify(await runVlot(place, ["doctor", leader.address]))).not.toContain(
    String(first.client.port),
  );

  expect(await follower.ask("CLIENT", "KILL", "TYPE", "replica")).toBe(1);
  await client.ask("SET", "c", "3");
  await expectSameData(second, leader);
  expect([await infoField(follower, "sync_full"), await infoField(follower, "sync_partial_ok")]).toEqual([
    "1",
    "1",
  ]);
});

longScenario("a node without a majority disconnects and refuses replicas", async (place) => {
  const flags = ["--repl-ping-replica-period", "1", "--repl-timeout", "2"];
  const cluster = await Cluster.form(place, 2, { flags });
  const [leader, follower] = cluster.nodes as [VlotProcess, VlotProcess];
  const replica = await RedisReplica.start(place);
  await replica.follow(follower.port);
  await leader.kill();
  await until("the link is down", async () => (await replica.field("master_link_status")) === "down");
  expect(await follower.ask("PSYNC", "?", "-1")).toStartWith("-NOMASTERLINK");
  await leader.start();
  await (await cluster.leader()).ask("SET", "a", "1");
  await expectSameData(replica, await cluster.leader());
  expect(await infoField(follower, "sync_full")).toBe("1");
});

longScenario("a non-voting replica that installs a snapshot disconnects its Redis replica", async (place) => {
  const cluster = await Cluster.form(place, 1, {
    flags: ["--log-segment-size", "16kb", "--log-max-file-size", "16kb"],
  });
  const leader = cluster.nodes[0]!;
  const learner = await cluster.grow();
  await learner.stop();
  await learner.start(["--voting", "no", "--join", leader.address]);
  const replica = await RedisReplica.start(place);
  await replica.follow(learner.port);
  const installed = Number(await learner.field("snapshots_received"));
  learner.pause();
  // Otherwise the entries would wait in the buffers of the link.
  await until("the leader has closed its link", () => /Link to node .* lost/.test(leader.log));
  const client = await leader.connect();
  for (let count = 0; count < 30; count++) await client.ask("SET", "a", String(count).repeat(10_000));
  await client.ask("SAVE");
  learner.resume();
  await expectSameData(replica, leader);
  expect(Number(await learner.field("snapshots_received"))).toBeGreaterThan(installed);
  expect(await infoField(learner, "sync_full")).toBe("2");
});

longScenario("the stream survives a restart from a snapshot, and ends after its TTL", async (place) => {
  const node = await oneNode(place);
  const replica = await RedisReplica.start(place);
  await replica.follow(node.port);
  await node.ask("RPUSH", "list", "a");
  await node.ask("SAVE");
  await replica.catchUp(node);
  await replica.client.ask("REPLICAOF", "127.0.0.1", String(freePorts(1)[0]));
  await node.ask("RPUSH", "list", "b");
  await node.kill();
  await node.start();
  await replica.follow(node.port);
  await expectSameData(replica, node);
  expect([await infoField(node, "sync_full"), await infoField(node, "sync_partial_ok")]).toEqual(["0", "1"]);

  const id = await infoField(node, "master_replid");
  await node.ask("CONFIG", "SET", "repl-backlog-ttl", "1", "repl-ping-replica-period", "1");
  await node.ask("CLIENT", "KILL", "TYPE", "replica");
  await until("a renewal", async () => (await infoField(node, "sync_partial_ok")) === "2");
  await replica.client.ask("REPLICAOF", "127.0.0.1", String(freePorts(1)[0]));
  await until("the stream has ended", async () => {
    await node.ask("INCR", "count");
    return (await infoField(node, "repl_backlog_active")) === "0";
  });
  await replica.follow(node.port);
  await expectSameData(replica, node);
  expect(await infoField(node, "master_replid")).not.toBe(id);
  expect(await infoField(node, "sync_partial_err")).toBe("1");
});

longScenario("a cluster that is restored from a backup has another replication id", async (place) => {
  const node = await oneNode(place);
  const replica = await RedisReplica.start(place);
  await replica.follow(node.port);
  await node.ask("SET", "a", "in the backup");
  const backup = join(place.folder, "backup");
  expect((await runVlot(place, ["backup", node.address, backup])).status).toBe(0);
  await node.ask("SET", "a", "lost");
  await replica.catchUp(node);
  const id = await infoField(node, "master_replid");
  await node.kill();
  await Bun.$`rm -r ${node.directory}`;
  const args = [
    "restore",
    backup,
    "--dir",
    node.directory,
    "--addr",
    node.address,
    "--port",
    String(node.port),
  ];
  expect((await runVlot(place, args)).status).toBe(0);
  await node.start();
  await expectSameData(replica, node);
  expect(await replica.field("master_replid")).not.toBe(id);
  expect(await replica.client.ask("GET", "a")).toBe("in the backup");
});

longScenario(
  "a recovered cluster has another replication id, and stops without waiting for its replica",
  async (place) => {
    const cluster = await Cluster.form(place, 2);
    const node = cluster.nodes[0]!;
    const replica = await RedisReplica.start(place);
    await replica.follow(node.port);
    await node.ask("SET", "a", "1");
    const id = await infoField(node, "master_replid");
    await Promise.all(cluster.nodes.map((each) => each.kill()));
    expect(
      (await runVlot(place, ["recover", "--dir", node.directory, "--force-new-cluster", "--yes"])).status,
    ).toBe(0);
    await node.start(["--shutdown-drain-timeout", "120000"]);
    await expectSameData(replica, node);
    expect(await replica.field("master_replid")).not.toBe(id);
    expect(await node.stop()).toBe(0);
  },
);

longScenario("a replica that stops reading is disconnected, and holds up no write", async (place) => {
  const node = await oneNode(place, ["--repl-backlog-size", "1mb"]);
  await node.ask("CONFIG", "SET", "client-output-buffer-limit", "replica 4mb 0 0");
  const replica = await RedisReplica.start(place);
  await replica.follow(node.port);
  const pid = Number(/process_id:(\d+)/.exec(String(await replica.client.ask("INFO", "server")))![1]);
  const client = await node.connect();
  process.kill(pid, "SIGSTOP");
  try {
    for (let count = 0; count < 40; count++)
      expect(await client.ask("SET", "large", String(count % 10).repeat(1_000_000))).toBe("OK");
    expect(await infoField(node, "connected_redis_replicas")).toBe("0");
    expect(await infoField(node, "client_output_buffer_limit_disconnections")).toBe("1");
    await client.ask("SET", "small", "1");
    expect(Number(await infoField(node, "repl_backlog_histlen"))).toBeLessThan(1_400_000);
  } finally {
    process.kill(pid, "SIGCONT");
  }
  await expectSameData(replica, node);
  expect(await infoField(node, "sync_full")).toBe("2");
});

longScenario("a replica connects over TLS as a user, and syncs under load", async (place) => {
  const authority = new TestAuthority(place);
  const [tlsPort = 0] = freePorts(1);
  const node = await oneNode(place, ["--tls-port", String(tlsPort), ...authority.flags()]);
  await node.ask("ACL", "SETUSER", "copier", "on", ">word", "+psync", "+replconf", "+ping");
  const login = ["--tls-replication", "yes", "--masteruser", "copier", "--masterauth", "word"];
  const replica = await RedisReplica.start(place, "any", [...authority.flags("replica"), ...login]);
  const client = await node.connect();
  for (let count = 0; count < 20; count++) await client.ask("SET", `large:${count}`, "x".repeat(1_000_000));
  const state = { isUp: false };
  const following = replica.follow(tlsPort).finally(() => (state.isUp = true));
  while (!state.isUp)
    await client.askAll([
      ["INCR", "count"],
      ["RPUSH", "list", "x".repeat(500)],
    ]);
  await following;
  await expectSameData(replica, node);
  expect(await node.ask("CLIENT", "LIST", "TYPE", "replica")).toContain(" user=copier ");
  expect(await infoField(node, "sync_full")).toBe("1");
});

longScenario(
  "redis-cli --replica prints the writes, while --rdb and vlot import get the data once",
  async (place) => {
    const node = await oneNode(place);
    const command = [redisCliPath!, "-h", "127.0.0.1", "-p", String(node.port), "--replica"];
    const child = place.adopt(Bun.spawn(command, { stdout: "pipe", stderr: "ignore" }));
    await until("redis-cli is online", async () =>
      (await infoField(node, "slave0")).includes("state=online"),
    );
    await node.ask("SET", "greeting", "hello");
    let printed = "";
    for await (const chunk of child.stdout) {
      printed += Buffer.from(chunk).toString();
      if (printed.includes("hello")) break;
    }
    expect(printed).toContain('"SELECT","0"\n"SET","greeting","hello"\n');
    const file = join(place.folder, "dump.rdb");
    await redisCli(node.port, "--rdb", file);
    expect(await Bun.file(file).text()).toContain("greeting");
    const imported = await runVlot(place, ["import", `redis://${node.address}`, "--dir", "imported"]);
    expect([imported.status, imported.output]).toEqual([0, expect.stringContaining("1 key")]);
  },
);

longScenario("each shard has its replica, through cross-shard commands and a migration", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 1]);
  const { nodes } = shards;
  const replicas = await Promise.all(nodes.map(() => RedisReplica.start(place)));
  await Promise.all(replicas.map((replica, at) => replica.follow(nodes[at]!.port)));
  const client = await nodes[0]!.connect();
  const write = async (round: number): Promise<void> => {
    const [a, b] = [shards.keyOn(0, `a${round}`), shards.keyOn(1, `b${round}`)];
    const replies = await client.askAll([
      ["MSET", a, "1", b, "2"],
      ...[["MULTI"], ["INCR", a], ["EXPIRE", b, "1000"], ["EXEC"]],
      ["RENAME", b, `${a}:renamed`],
      ["SADD", b, "x", "y", "z"],
      ["SMOVE", b, `${a}:set`, "x"],
      ["SUNIONSTORE", `${b}:union`, b, `${a}:set`],
      ["EVAL", "redis.call('INCR', KEYS[1]) redis.call('SPOP', KEYS[2])", "2", a, b],
    ]);
    expect(replies.filter((reply) => String(reply).startsWith("-"))).toEqual([]);
  };
  const expectAllSame = async (): Promise<void> => {
    for (const [at, node] of nodes.entries()) await expectSameData(replicas[at]!, node);
  };
  for (let round = 0; round < 20; round++) await write(round);
  await expectAllSame();
  await shards.migrate([0, 4000], 0, 1);
  await write(20);
  await until("the source has freed the migrated keys", async () => {
    const sizes = await Promise.all(replicas.map(({ client: each }) => each.ask("DBSIZE")));
    return Number(sizes[0]) + Number(sizes[1]) === (await client.ask("DBSIZE"));
  });
  await expectAllSame();
  expect(await infoField(nodes[0]!, "sync_full")).toBe("1");
  expect(Number(await infoField(nodes[1]!, "sync_full"))).toBeGreaterThan(1);
});

longScenario("the way back to Redis loses no acknowledged write", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: ["--follower-mode", "proxy"] });
  const leader = await cluster.leader();
  const follower = cluster.others(leader)[0]!;
  const replica = await RedisReplica.start(place);
  const writer = await follower.connect();
  let acknowledged = 0;
  const writing = (async () => {
    for (;;) acknowledged = Number(await writer.ask("INCR", "count"));
  })().catch(() => undefined);
  await replica.follow(leader.port);
  for (const node of cluster.nodes) await node.ask("CLIENT", "PAUSE", "600000", "WRITE");
  await until("no write is under way", async () =>
    String(await follower.ask("CLIENT", "LIST")).includes(" flags=b "),
  );
  await expectSameData(replica, leader);
  await replica.client.ask("REPLICAOF", "NO", "ONE");
  for (const node of cluster.nodes) await node.ask("CLIENT", "KILL", "TYPE", "normal");
  await writing;
  expect(acknowledged).toBeGreaterThan(0);
  expect(await replica.client.ask("INCR", "count")).toBe(acknowledged + 1);
});

for (const [release, hasFieldTtls] of [
  ["redis-7.2", false],
  ["redis-8.8", true],
  ["valkey-9.1", true],
] as const) {
  if (pathOfRelease(release) === null) continue;
  longScenario(
    `${release} loads the RDB file, and ${hasFieldTtls ? "takes" : "rejects"} a later TTL of a field`,
    async (place) => {
      const node = await oneNode(place);
      const client = await node.connect();
      await client.askAll([
        ["HSET", "hash", "a", "1"],
        ["SET", "text", "v", "EX", "1000"],
        ["XADD", "stream", "*", "a", "1"],
        ["XGROUP", "CREATE", "stream", "group", "0"],
        ["XREADGROUP", "GROUP", "group", "reader", "STREAMS", "stream", ">"],
      ]);
      const replica = await RedisReplica.start(place, release);
      await replica.follow(node.port);
      await expectSameData(replica, node);
      await client.ask("HEXPIRE", "hash", "1000", "FIELDS", "1", "a");
      await replica.catchUp(node);
      expect(await replica.field("unexpected_error_replies")).toBe(hasFieldTtls ? "0" : "1");
      const later = await RedisReplica.start(place, release);
      await later.client.ask("REPLICAOF", "127.0.0.1", String(node.port));
      if (release === "redis-8.8") {
        await later.catchUp(node);
        expect(await later.client.ask("HPEXPIRETIME", "hash", "FIELDS", "1", "a")).toEqual(
          await client.ask("HPEXPIRETIME", "hash", "FIELDS", "1", "a"),
        );
      } else {
        await until("it asks for the file again", async () => Number(await infoField(node, "sync_full")) > 2);
        expect(await later.field("master_link_status")).toBe("down");
      }
    },
  );
}
