// Live import from a Redis Cluster, and into several shards. With failovers, slot migrations and kills, which take longer:
//
//     IMPORT_FAULTS=1 bun test test/integration/data/following-shards.test.ts

import { expect } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { realServers } from "../../differential/targets/real-servers.ts";
import { redisServerPath } from "../../differential/targets/redis-server.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { freePorts } from "../../support/free-ports.ts";
import {
  type ClusterNode,
  follow,
  outputOf,
  saysFollowing,
  startClusterNode,
  startRedis,
  startRedisCluster,
  startShards,
} from "../../support/live-import.ts";
import { long, longest } from "../../support/long-tests.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
/** Valkey's cluster has several databases. */
const hasValkey = realServers["valkey-9.1"].path !== null;

async function contentsOfAll(servers: readonly { readonly port: number }[]): Promise<readonly string[]> {
  return (await Promise.all(servers.map(({ port }) => contentsOf(port)))).flat().sort();
}

/** Writes that must not be applied twice, each to the master of its key. */
async function writeRound(masters: readonly ClusterNode[], round: number, databases = ["0"]): Promise<void> {
  for (const database of databases)
    for (const [at, { client }] of masters.entries()) {
      const tags = Array.from({ length: 60 }, (_, tag) => `{${tag}}`).filter(
        (tag) => Math.min(2, Math.floor(keySlot(tag) / 5461)) === at,
      );
      const commands = tags.flatMap((tag) => [
        ["INCR", `${tag}count`],
        ["RPUSH", `${tag}list`, String(round), "x"],
        ["LMOVE", `${tag}list`, `${tag}moved`, "LEFT", "RIGHT"],
        ["SET", `${tag}ttl${round}`, "v", "EX", "3600"],
      ]);
      await client.askAll([["SELECT", database], ...commands, ["SELECT", "0"]]);
    }
}

async function promote(place: Place, args: readonly string[]): Promise<string> {
  const promoted = await runVlot(place, ["import", "--follow", ...args, "--promote", "--pause-source"]);
  expect([promoted.errors, promoted.status]).toEqual(["", 0]);
  return promoted.output;
}

/** DEBUG DIGEST of each server, in their order. */
function digestsOf(servers: readonly Pick<RespClient, "ask">[]): Promise<unknown[]> {
  return Promise.all(servers.map((server) => server.ask("DEBUG", "DIGEST")));
}

if (redisServerPath === null)
  scenario("there is no redis-server to follow", async () => {
    expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  });
else {
  longest(scenario)("three masters are followed into one shard, and into three", async (place) => {
    const databases = hasValkey ? ["0", "3"] : ["0"];
    const [masters, shards, single] = await Promise.all([
      hasValkey
        ? startRedisCluster(place, ["--cluster-databases", "16"], "valkey-9.1")
        : startRedisCluster(place),
      startShards(place, [0, 5461, 10_923]),
      Cluster.form(place, 1, { prefix: "single" }),
    ]);
    const clients = masters.map(({ client }) => client);
    await writeRound(masters, 0, databases);
    for (const client of clients) await client.ask("FUNCTION", "LOAD", library.replace("1", "0"));
    const targets = [shards[1]!, single.nodes[0]!];
    const argsOf = targets.map(({ address }) => [`redis://127.0.0.1:${masters[2]!.port}`, "--into", address]);
    const imports = argsOf.map((args, at) => follow(place, `import${at}`, args));
    for (const at of imports.keys()) await until("it follows", saysFollowing(place, `import${at}`));
    const id = String(await shards[1]!.ask("CLUSTER", "MYID"));
    expect(await shards[0]!.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "9", "NODE", id)).toContain(
      "during a live import",
    );

    // The keys of the other masters stay.
    await clients[0]!.ask("FLUSHALL");
    for (const at of imports.keys())
      await until(
        "it has loaded again",
        () => outputOf(place, `import${at}`).split("Replicating from").length === 3,
      );
    for (const client of clients)
      await client.askAll([
        ["FUNCTION", "DELETE", "lib"],
        ["FUNCTION", "LOAD", library],
      ]);
    for (let round = 1; round < 4; round++) await writeRound(masters, round, databases);
    await Promise.all(argsOf.map((args) => promote(place, args)));
    expect(await Promise.all(imports.map(({ exited }) => exited))).toEqual([0, 0]);
    expect(await digestsOf(shards)).toEqual(await digestsOf(clients));
    expect(await contentsOfAll(single.nodes)).toEqual(await contentsOfAll(masters));
    for (const node of [...shards, ...single.nodes])
      await until("it has the function", async () => (await node.ask("FCALL", "f", "0")) === 1);
  });

  long(scenario)(
    "one server is followed into two shards, with TLS, named users and standalone mode",
    async (place) => {
      const authority = new TestAuthority(place);
      const [tlsPort = 0] = freePorts(1);
      const flags = [...authority.flags(), "--tls-cluster", "yes", "--follower-mode", "standalone"];
      const [port, shards] = await Promise.all([
        startRedis(place, ["--tls-port", String(tlsPort), ...authority.flags("redis")]),
        startShards(place, [0, 8192], { flags, password: "of nodes" }),
      ]);
      const redis = await place.connect(port);
      await writeSamples(port);
      // The permissions that docs/reference/import.md names.
      const rights =
        "~* +@read +ping +info +select +psync +sync +replconf +cluster|slots +cluster|nodes +function|list +client|pause +client|unpause +pubsub|numsub";
      await redis.ask("ACL", "SETUSER", "mover", "on", ">old", ...rights.split(" "));
      const admin = await shards[0]!.connect();
      await admin.ask("ACL", "SETUSER", "admin", "on", ">new", "~*", "&*", "+@all");
      await admin.ask("ACL", "SETUSER", "default", "off");
      const login = { user: "admin", password: "new" };
      await until("the other shard has the users", async () => {
        const other = await place.connect(shards[1]!.port, login);
        return String(await other.ask("ACL", "LIST")).includes("default off");
      });
      const { cert, key } = authority.issue("client");
      const args = [
        `rediss://mover:old@127.0.0.1:${tlsPort}`,
        "--into",
        `rediss://admin:new@${shards[1]!.address}`,
      ];
      args.push("--cacert", authority.ca, "--cert", cert, "--key", key);

      const refused = follow(place, "refused", args);
      await until("it follows", saysFollowing(place, "refused"));
      await redis.askAll([
        ["SET", "a", "1"],
        ["RENAME", "a", "b"],
      ]);
      expect(await refused.exited).toBe(1);
      expect(outputOf(place, "refused")).toContain("RENAME on 'a' and 'b', which are in different shards");

      follow(place, "import", args);
      await until("it follows", saysFollowing(place, "import"));
      await redis.askAll([
        ["MSET", "a", "1", "b", "2", "c", "3", "d", "4"],
        ["DEL", "c", "d", "key:1", "key:2"],
        ["SWAPDB", "15", "4"],
        ["SELECT", "3"],
        ["MSETNX", "a", "1", "b", "2"],
        ["FLUSHDB"],
        ["MULTI"],
        ["INCR", "a"],
        ["INCR", "b"],
        ["EXEC"],
      ]);
      expect(await promote(place, args)).toContain("Source and cluster agree: ");
      const mover = await place.connect(tlsPort, { user: "mover", password: "old", tls: authority.client() });
      expect(await mover.ask("CLIENT", "UNPAUSE")).toBe("OK");
      const found: string[] = [];
      for (const shard of shards) {
        const client = await place.connect(shard.port, login);
        await client.ask("CONFIG", "SET", "follower-mode", "redirect");
        found.push(...(await contentsOf(shard.port, login)));
      }
      expect(found.sort()).toEqual(await contentsOf(port));
    },
  );
}

if (process.env["IMPORT_FAULTS"] !== undefined) {
  scenario("a Redis Cluster is followed through a failover and a slot migration", async (place) => {
    const [masters, replica, shards] = await Promise.all([
      startRedisCluster(place, ["--cluster-node-timeout", "1000"]),
      startClusterNode(place, ["--cluster-node-timeout", "1000"]),
      startShards(place, [0, 8192]),
    ]);
    const [first, second, third] = masters as [ClusterNode, ClusterNode, ClusterNode];
    const ids = await Promise.all(
      masters.map(async ({ client }) => String(await client.ask("CLUSTER", "MYID"))),
    );
    await replica.client.ask("CLUSTER", "MEET", "127.0.0.1", String(first.port), String(first.busPort));
    await until(
      "it replicates",
      async () => (await replica.client.ask("CLUSTER", "REPLICATE", ids[0]!)) === "OK",
    );
    await until("it has the data", async () =>
      String(await replica.client.ask("INFO")).includes("link_status:up"),
    );
    for (const { client } of masters)
      await until("all know the replica", async () =>
        String(await client.ask("CLUSTER", "NODES")).includes(" slave "),
      );
    const args = [`redis://127.0.0.1:${second.port}`, "--into", shards[0]!.address];
    follow(place, "import", args);
    await until("it follows", saysFollowing(place, "import"));
    await writeRound(masters, 0);
    await first.client.ask("WAIT", "2", "5000");
    await first.client.ask("SHUTDOWN", "NOSAVE", "NOW").catch(() => null);
    await until("it follows the new master", () =>
      outputOf(place, "import").includes(`Replicating from redis://127.0.0.1:${replica.port}`),
    );
    expect(String(await replica.client.ask("INFO", "stats"))).toContain("sync_full:0\r\n");
    const now = [replica, second, third];
    for (const { client } of now)
      await until("it is up", async () =>
        String(await client.ask("CLUSTER", "INFO")).includes("cluster_state:ok"),
      );
    await writeRound(now, 1);

    const slot = String(keySlot("{0}"));
    await second.client.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", ids[2]!);
    await third.client.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", ids[1]!);
    const keys = (await third.client.ask("CLUSTER", "GETKEYSINSLOT", slot, "100")) as string[];
    expect(
      await third.client.ask("MIGRATE", "127.0.0.1", String(second.port), "", "0", "5000", "KEYS", ...keys),
    ).toBe("OK");
    const early = await runVlot(place, ["import", "--follow", ...args, "--promote"]);
    expect([early.status, early.errors]).toEqual([1, expect.stringContaining("is migrating slots")]);
    for (const { client } of [second, third, replica])
      await client.ask("CLUSTER", "SETSLOT", slot, "NODE", ids[1]!);
    await second.client.ask("INCR", "{0}count");
    await promote(place, args);
    expect(await contentsOfAll(shards)).toEqual(await contentsOfAll(now));
  });

  long(scenario)("shards that stand at different offsets after kills get each write once", async (place) => {
    const [masters, shards] = await Promise.all([
      startRedisCluster(place, ["--repl-backlog-size", "64mb"]),
      startShards(place, [0, 8192]),
    ]);
    const args = [`redis://127.0.0.1:${masters[0]!.port}`, "--into", shards[0]!.address];
    let round = 0;
    const stop = new AbortController();
    const writing = (async (): Promise<void> => {
      for (; !stop.signal.aborted; await Bun.sleep(10)) await writeRound(masters, round++);
    })();
    for (let kill = 0; kill < 6; kill++) {
      const running = follow(place, `import${kill}`, args);
      await until("it follows", saysFollowing(place, `import${kill}`));
      await Bun.sleep(100 * kill);
      const shard = shards[kill % 2]!;
      shard.pause();
      await Bun.sleep(300);
      running.kill("SIGKILL");
      await shard.kill();
      await shard.start();
      await until("it leads", async () => (await shard.field("role")) === "leader");
    }
    stop.abort();
    await writing;
    await promote(place, args);
    expect(await contentsOfAll(shards)).toEqual(await contentsOfAll(masters));
    for (const { client } of masters)
      expect(String(await client.ask("INFO", "stats"))).toContain("sync_full:1\r\n");
  });
}
