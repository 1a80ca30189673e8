// A cluster follows a Redis whose clients go on, and has the same data at the end, whatever is cut and killed meanwhile. For longer:
//
//     FOLLOWED_SECONDS=60 bun test test/integration/data/following.test.ts

import { expect } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { realServers } from "../../differential/targets/real-servers.ts";
import { redisServerPath } from "../../differential/targets/redis-server.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, largeSampleSize, writeSamples } from "../../support/contents.ts";
import { CuttingProxy } from "../../support/cutting-proxy.ts";
import { freePorts } from "../../support/free-ports.ts";
import { follow, saysFollowing, startRedis } from "../../support/live-import.ts";
import { long } from "../../support/long-tests.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const seconds = Number(process.env["FOLLOWED_SECONDS"] ?? 2);
const writesPerSecond = 800;
const burstMs = 25;

/** What clients do with sessions, counters, queues and rankings; each burst ends in the database in which it began. */
function burst(random: SeededRandom, at: number): string[][] {
  const commands: string[][] = [];
  const count = (writesPerSecond * burstMs) / 1000;
  while (commands.length < count) {
    const n = String(random.below(300));
    const member = `m${random.below(1000)}`;
    const choices: readonly string[][][] = [
      [["SET", `session:${n}`, member, "PX", String(200 + random.below(800))]],
      [["PEXPIRE", `session:${n}`, "1000"]],
      [["SET", `text:${n}`, member.repeat(20), "EX", "3600"]],
      [
        ["INCR", `limit:${n}`],
        ["PEXPIRE", `limit:${n}`, "300", "NX"],
      ],
      [["INCRBYFLOAT", `sum:${n}`, "0.1"]],
      [
        ["RPUSH", "queue", member, n],
        ["LPOP", "queue"],
      ],
      [["ZADD", "ranking", String(random.below(1e6)), member]],
      [
        ["SADD", `set:${n}`, member, `${member}x`],
        ["SPOP", `set:${n}`],
      ],
      [
        ["HSET", `hash:${n}`, member, n],
        ["HDEL", `hash:${n}`, `m${n}`],
      ],
      [
        ["XADD", "stream", "MAXLEN", "~", "1000", "*", "f", member],
        ["XREADGROUP", "GROUP", "g", "c", "COUNT", "1", "STREAMS", "stream", ">"],
      ],
      [["MULTI"], ["INCR", "a"], ["SELECT", "7"], ["INCR", "a"], ["SELECT", "0"], ["EXEC"]],
      [["EVAL", "redis.call('SET', KEYS[1], redis.call('TIME')[2]) redis.call('INCR', 'b')", "1", `t:${n}`]],
    ];
    commands.push(...choices[random.below(choices.length)]!);
  }
  if (at % 100 === 99) commands.push(["SWAPDB", "5", "7"], ["RENAME", "ranking", "ranking:old"]);
  return commands;
}

/** Writes until the connection is closed; returns how many commands that were. */
async function write(client: RespClient): Promise<number> {
  const random = new SeededRandom(Number(process.env["SEED"] ?? 1));
  const startedMs = performance.now();
  let count = 0;
  for (let at = 0; ; at++) {
    const commands = burst(random, at);
    const replies = client.pipeline(commands);
    if (
      !(await replies.then(
        () => true,
        () => false,
      ))
    )
      return count;
    count += commands.length;
    // Later more slowly, so that an import on a busy machine catches up.
    const isEarly = at * burstMs < seconds * 1000;
    await Bun.sleep(isEarly ? Math.max(0, startedMs + (at + 1) * burstMs - performance.now()) : 10 * burstMs);
  }
}

/** Without what a Redis does not tell its replicas: how many entries a group has read, and when a consumer was seen. */
function sharedWithReplicas(contents: readonly string[]): string[] {
  return contents.map((line) =>
    line.replace(/(\["group","g","[^"]*"),[^\]]*/, "$1").replace(/(\["consumer","c"),[^\]]*/, "$1"),
  );
}

if (redisServerPath === null)
  scenario("there is no redis-server to follow", async () => {
    expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  });
else {
  long(scenario)("a cluster follows a Redis through broken connections and kills", async (place) => {
    const port = await startRedis(place);
    const redis = await place.connect(port);
    await writeSamples(port);
    await redis.askAll([
      ["XGROUP", "CREATE", "stream", "g", "0", "MKSTREAM"],
      ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)"],
    ]);
    const proxy = new CuttingProxy(place, port, 1e12);
    const source = `redis://127.0.0.1:${proxy.port}`;
    // A killed leader is replaced at once, and a busy machine must not depose the next one.
    const cluster = await Cluster.form(place, 3, { flags: ["--election-timeout", "10000"] });
    const leader = await cluster.leader();
    const args = [source, "--into", leader.address];
    const first = follow(place, "first", args);
    const writer = await place.connect(port);
    const writing = write(writer);
    await until("the first import follows", saysFollowing(place, "first"));
    expect(await leader.ask("SET", "own", "1")).toContain("READONLY");

    const stepMs = (seconds * 1000) / 3;
    const resumed = async (): Promise<number> =>
      Number(/sync_partial_ok:(\d+)/.exec(String(await redis.ask("INFO", "stats")))?.[1]);
    for (let cuts = 1; cuts <= 3; cuts++) {
      await Bun.sleep(stepMs);
      proxy.cut();
      if (cuts === 2) await leader.kill();
      await until("it is connected again", async () => (await resumed()) >= cuts);
    }
    await leader.start();
    // The second import gives up on a node that is still loading.
    await cluster.caughtUp();
    await redis.ask("SET", "kept", "v", "PX", "500");
    await redis.ask("WAIT", "1", "5000");
    first.kill("SIGKILL");
    await first.exited;
    // The deadline that the cluster knows comes before the commands that prolong it.
    for (let step = 0; step < 4; step++) {
      await redis.ask("PEXPIRE", "kept", "500");
      await Bun.sleep(200);
    }
    await redis.ask("PERSIST", "kept");
    const second = follow(place, "second", args);
    await until("the second import follows", saysFollowing(place, "second"));
    const promotion = await runVlot(place, ["import", "--follow", ...args, "--promote", "--pause-source"]);
    expect([promotion.errors, promotion.status]).toEqual(["", 0]);
    expect(promotion.output).toContain("The cluster was promoted");
    expect(await second.exited).toBe(0);
    // What it has under way is held back, and never runs.
    writer.close();
    expect(await writing).toBeGreaterThan((seconds * writesPerSecond) / 2);
    await redis.ask("CLIENT", "UNPAUSE");

    const last = await cluster.leader();
    await until("what lives for a second has ended", async () => {
      const keys = [redis, last].flatMap((side) => [
        side.ask("KEYS", "session:*"),
        side.ask("KEYS", "limit:*"),
      ]);
      return (await Promise.all(keys)).flat().length === 0;
    });
    expect(sharedWithReplicas(await contentsOf(last.port))).toEqual(
      sharedWithReplicas(await contentsOf(port)),
    );
    // Other versions have other digits for fractions.
    if (realServers["redis-7.2"].path === null)
      for (const side of [redis, last]) await side.ask("DEL", "zset:3", `zset:${largeSampleSize}`);
    expect(await last.ask("DEBUG", "DIGEST")).toBe(await redis.ask("DEBUG", "DIGEST"));
    expect(await last.ask("FCALL", "f", "0")).toBe(1);
    expect(new Set(await cluster.digests()).size).toBe(1);
    expect(await last.ask("SET", "own", "1")).toBe("OK");
    // Whoever began anew went on where the others were.
    expect(String(await redis.ask("INFO", "stats"))).toContain("sync_full:1\r\n");
    expect(await resumed()).toBeGreaterThanOrEqual(4);
  });

  scenario("--promote alone moves all data, and --as-is needs no server any more", async (place) => {
    const port = await startRedis(place);
    const redis = await place.connect(port);
    await redis.askAll([
      ["SET", "a", "1"],
      ["SELECT", "3"],
      ["RPUSH", "b", "1", "2"],
    ]);
    const cluster = await Cluster.form(place, 1);
    const [node] = cluster.nodes as [VlotProcess];
    const args = ["import", "--follow", `redis://127.0.0.1:${port}`, "--into", node.address];
    const moved = await runVlot(place, [...args, "--promote"]);
    expect([moved.errors, moved.status]).toEqual(["", 0]);
    expect(moved.output).toEndWith(`The cluster was promoted: point your clients to ${node.address}.\n`);
    expect(await contentsOf(node.port)).toEqual(await contentsOf(port));

    const refused = await runVlot(place, args);
    expect([refused.status, refused.errors]).toEqual([
      1,
      expect.stringContaining("has data and is not a target"),
    ]);

    await node.ask("FLUSHALL");
    const running = follow(place, "running", args.slice(2));
    await until("it follows", saysFollowing(place, "running"));
    // It cannot go on where the import was: all data take the place of what there is.
    await redis.askAll([
      ["DEBUG", "CHANGE-REPL-ID"],
      ["CLIENT", "KILL", "TYPE", "replica"],
      ["SELECT", "0"],
      ["RENAME", "a", "c"],
    ]);
    await until("it has begun anew", async () => (await node.ask("GET", "c")) === "1");
    expect(await contentsOf(node.port)).toEqual(await contentsOf(port));
    await redis.ask("SHUTDOWN", "NOSAVE").catch(() => null);
    expect((await runVlot(place, [...args, "--promote"])).status).toBe(1);
    expect(await node.ask("SET", "own", "1")).toContain("READONLY");
    expect((await runVlot(place, [...args, "--promote", "--as-is"])).status).toBe(0);
    expect(await running.exited).toBe(0);
    expect(await node.ask("SET", "own", "1")).toBe("OK");
    expect(await node.ask("GET", "c")).toBe("1");
  });
  long(scenario)("by TLS, too, from a server and into a cluster that speak nothing else", async (place) => {
    const authority = new TestAuthority(place);
    const [tlsPort = 0] = freePorts(1);
    const port = await startRedis(place, ["--tls-port", String(tlsPort), ...authority.flags("redis")]);
    const redis = await place.connect(port);
    await redis.ask("SET", "a", "1");
    const flags = [...authority.flags(), "--tls-cluster", "yes"];
    const [node] = (await Cluster.form(place, 1, { flags })).nodes as [VlotProcess];
    const args = [`rediss://127.0.0.1:${tlsPort}`, "--into", node.address, "--tls"];
    const { cert, key } = authority.issue("client");
    const shown = ["--cert", cert, "--key", key];
    const problemWith = async (...files: string[]): Promise<string> =>
      (await runVlot(place, ["import", "--follow", ...args, ...shown, ...files])).errors;
    const rogue = new TestAuthority(place, "rogue");
    expect(await problemWith("--cacert", rogue.ca)).toContain("not signed by a trusted CA");
    expect(await problemWith("--cacert", authority.ca, "--sni", "x.example")).toContain("not for x.example");

    const trusting = [...args, "--cacert", authority.ca, ...shown];
    const running = follow(place, "running", trusting);
    await until("it follows", saysFollowing(place, "running"));
    await redis.ask("CLIENT", "KILL", "TYPE", "replica");
    await redis.ask("SET", "b", "2");
    await until("it is connected again", async () => (await node.ask("GET", "b")) === "2");
    const promotion = ["import", "--follow", ...trusting, "--promote", "--pause-source"];
    const promoted = await runVlot(place, promotion);
    expect([promoted.errors, promoted.status]).toEqual(["", 0]);
    expect(await running.exited).toBe(0);
    expect(await contentsOf(node.port)).toEqual(await contentsOf(port));
  });
}
