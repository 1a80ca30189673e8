// Live import from a replica, from servers that forbid PSYNC or all replication, and under Sentinel; and what a promotion refuses.

import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { realServers } from "../../differential/targets/real-servers.ts";
import { redisServerPath } from "../../differential/targets/redis-server.ts";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { freePorts } from "../../support/free-ports.ts";
import { follow, saysFollowing, startRedis } from "../../support/live-import.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";

/** A source with the options `more`, an empty target, and the arguments that import one into the other. */
async function bothEnds(place: Place, more: readonly string[] = []) {
  const [port, cluster] = await Promise.all([startRedis(place, more), Cluster.form(place, 1)]);
  const node = cluster.nodes[0]!;
  const args = [`redis://127.0.0.1:${port}`, "--into", node.address];
  const promote = (...flags: string[]) =>
    runVlot(place, ["import", "--follow", ...args, "--promote", ...flags]);
  return { port, redis: await place.connect(port), node, args, promote };
}

if (redisServerPath === null)
  scenario("there is no redis-server to follow", async () => {
    expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  });
else {
  scenario(
    "a replica's stream continues in its master's database, and the master is paused",
    async (place) => {
      const masterPort = await startRedis(place);
      const master = await place.connect(masterPort);
      const { redis, node, args, promote } = await bothEnds(place, [
        "--replicaof",
        "127.0.0.1",
        String(masterPort),
      ]);
      await master.askAll([
        ["SET", "zero", "0"],
        ["SELECT", "3"],
      ]);
      await until("the replica has a write from the stream", async () => {
        await master.ask("INCR", "three");
        return (await master.ask("WAIT", "1", "50")) === 1;
      });
      await master.ask("INCR", "three");
      await master.ask("WAIT", "1", "5000");
      follow(place, "import", args);
      await until("it follows", saysFollowing(place, "import"));
      await master.askAll([
        ["INCR", "three"],
        ["SELECT", "5"],
        ["RPUSH", "five", "a"],
      ]);
      const promoted = await promote("--pause-source");
      expect([promoted.errors, promoted.status]).toEqual(["", 0]);
      expect(await node.ask("DEBUG", "DIGEST")).toBe(await master.ask("DEBUG", "DIGEST"));
      expect(promoted.output).toContain(
        `paused for a day on redis://127.0.0.1:${masterPort}. CLIENT UNPAUSE`,
      );
      const late = master.ask("SET", "late", "1");
      const admin = await place.connect(masterPort);
      await until("the write is held back", async () =>
        String(await admin.ask("INFO", "clients")).includes("blocked_clients:1"),
      );
      await admin.ask("CLIENT", "UNPAUSE");
      expect(await late).toBe("OK");

      await node.ask("FLUSHALL");
      await redis.ask("REPLICAOF", "127.0.0.1", String(freePorts(1)[0]));
      expect((await promote()).errors).toContain("is a replica, and its link to the master is down");
    },
  );

  for (const [how, options] of [
    ["is renamed", ["--rename-command", "PSYNC", ""]],
    [
      "and REPLCONF are denied",
      ["--user", "default", "on", "nopass", "~*", "&*", "+@all", "-psync", "-replconf"],
    ],
  ] as const)
    scenario(`SYNC is followed where PSYNC ${how}`, async (place) => {
      const { redis, node, args, promote } = await bothEnds(place, options);
      await redis.ask("SET", "before", "1");
      follow(place, "import", args);
      await until("it follows", saysFollowing(place, "import"));
      await redis.askAll([
        ["INCR", "before"],
        ["SELECT", "3"],
        ["INCR", "after"],
      ]);
      const promoted = await promote("--pause-source");
      expect([promoted.errors, promoted.status]).toEqual(["", 0]);
      expect(await node.ask("DEBUG", "DIGEST")).toBe(await redis.ask("DEBUG", "DIGEST"));
      expect(String(await redis.ask("INFO", "stats"))).toContain("sync_full:1\r\n");
    });

  scenario("a server that forbids PSYNC and SYNC is copied with SCAN and DUMP", async (place) => {
    const forbidden = ["--rename-command", "PSYNC", "", "--rename-command", "SYNC", ""];
    const { port, redis, node, args, promote } = await bothEnds(place, forbidden);
    await writeSamples(port);
    await redis.ask("FUNCTION", "LOAD", library);
    const [copied, founded] = await Promise.all([
      runVlot(place, ["import", "--follow", ...args]),
      foundedNode(place, "founded", ["import", args[0]!]),
    ]);
    expect(await contentsOf(founded.port)).toEqual(await contentsOf(port));
    expect([copied.status, copied.output]).toEqual([0, expect.stringContaining("not a point-in-time copy")]);
    expect(await node.ask("SET", "own", "1")).toContain("READONLY");
    await redis.ask("RENAME", "key:1", "later");
    const promoted = await promote("--pause-source");
    expect([promoted.errors, promoted.status]).toEqual(["", 0]);
    expect(await contentsOf(node.port)).toEqual(await contentsOf(port));
    for (const target of [node, founded]) expect(await target.ask("FCALL", "f", "0")).toBe(1);
  });

  scenario("--pause-source is refused while Sentinel monitors the source", async (place) => {
    const { port, redis, node, promote } = await bothEnds(place);
    const [sentinelPort = 0] = freePorts(1);
    const file = join(place.folder, "sentinel.conf");
    writeFileSync(file, `port ${sentinelPort}\nbind 127.0.0.1\nsentinel monitor old 127.0.0.1 ${port} 1\n`);
    place.adopt(Bun.spawn([redisServerPath!, file, "--sentinel"], { stdout: "ignore", stderr: "ignore" }));
    const isMonitored = async (): Promise<boolean> => String(await redis.ask("PUBSUB", "CHANNELS")) !== "";
    await until("Sentinel has connected", isMonitored);
    const refused = await promote("--pause-source", "--force");
    expect([refused.status, refused.errors]).toEqual([1, expect.stringContaining("SENTINEL REMOVE")]);
    expect(await redis.ask("SET", "k", "v")).toBe("OK");
    await (await place.connect(sentinelPort)).ask("SENTINEL", "REMOVE", "old");
    await until("Sentinel has left", async () => !(await isMonitored()));
    expect((await promote("--pause-source")).status).toBe(0);
    expect(await node.ask("GET", "k")).toBe("v");
  });

  scenario("a promotion is refused where source and cluster differ, unless it is forced", async (place) => {
    const { redis, node, args, promote } = await bothEnds(place);
    await redis.askAll([
      ["SADD", "value", "a", "b"],
      ["SET", "ttl", "v", "PXAT", "4000000000000"],
      ["SET", "gone", "v"],
    ]);
    const running = follow(place, "import", args);
    await until("it follows", saysFollowing(place, "import"));
    const unreplicated = `redis.set_repl(redis.REPL_NONE) redis.call('SADD', 'value', 'c') redis.call('PEXPIREAT', 'ttl', 4000000000007)
      redis.call('EXPIRE', 'gone', 1000) redis.call('SELECT', 2) redis.call('SET', 'new', 1)`;
    await redis.ask("EVAL", unreplicated, "0");
    const refused = await promote("--pause-source");
    expect(refused.status).toBe(1);
    expect(refused.errors.split("\n").sort()).toEqual([
      "",
      "  database 0, key 'gone': only the source has a TTL",
      "  database 0, key 'ttl': the expiry times differ by 7 ms",
      "  database 0, key 'value': the values differ",
      "  database 0: the source has 3 keys (2 with a TTL), the cluster 3 (1)",
      "  database 2, key 'new': missing in the cluster",
      "  database 2: the source has 1 key (0 with a TTL), the cluster 0 (0)",
      "--force promotes anyway. The cluster was not promoted.",
      "vlot import: the comparison of source and cluster failed:",
    ]);
    expect(await redis.ask("SET", "unpaused", "1")).toBe("OK");
    await until("the import continues", async () => (await node.ask("GET", "unpaused")) === "1");
    expect(await node.ask("SET", "own", "1")).toContain("READONLY");
    const ofVlot = await runVlot(place, ["import", "--follow", `redis://${node.address}`, ...args.slice(1)]);
    expect([ofVlot.status, ofVlot.errors]).toEqual([1, expect.stringContaining("is a vlot node")]);
    const forced = await promote("--force");
    expect([forced.status, forced.output]).toEqual([0, expect.stringContaining("WARNING: database 2")]);
    expect(await node.ask("SET", "own", "1")).toBe("OK");
    expect(await running.exited).toBe(0);
  });
}

if (realServers["redis-8.8"].path !== null)
  scenario("a promotion is refused where clients use commands that vlot does not have", async (place) => {
    const [port, cluster] = await Promise.all([startRedis(place, [], "redis-8.8"), Cluster.form(place, 1)]);
    await (
      await place.connect(port)
    ).askAll([
      ["ARLEN", "a"],
      ["ARLEN", "b"],
      ["CONFIG", "GET", "port"],
      ["SET", "k", "v"],
    ]);
    const args = [
      "import",
      "--follow",
      `redis://127.0.0.1:${port}`,
      "--into",
      cluster.addresses[0]!,
      "--promote",
    ];
    const refused = await runVlot(place, args);
    expect([refused.status, refused.errors]).toEqual([
      1,
      expect.stringContaining("does not have: ARLEN (2 calls)\n"),
    ]);
    expect((await runVlot(place, [...args, "--force"])).status).toBe(0);
    expect(await cluster.nodes[0]!.ask("GET", "k")).toBe("v");
  });
