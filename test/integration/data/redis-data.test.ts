// Data from Redis to vlot and back, each way that there is, compared key by key.

import { expect } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RedisServer, redisServerPath } from "../../differential/targets/redis-server.ts";
import { values } from "../../rdb/values.ts";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { freePorts } from "../../support/free-ports.ts";
import { redisCliPath } from "../../support/redis-cli.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

interface Redis {
  readonly port: number;
  readonly server: RedisServer;
}

async function startRedis(place: Place, dump?: Uint8Array): Promise<Redis> {
  const [port = 0] = freePorts(1);
  const args = ["--port", String(port), "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0"];
  const server = await RedisServer.start({ args, ...(dump === undefined ? {} : { dump }) });
  place.atEnd(() => server.stop());
  return { port, server };
}

const isPossible = redisServerPath !== null && redisCliPath !== null;

if (!isPossible)
  scenario("there is no redis-server and redis-cli to exchange data with", async () => {
    expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  });
else {
  scenario("import takes over a running Redis, or its RDB file", async (place) => {
    const { port, server } = await startRedis(place);
    await writeSamples(port);
    const redis = await place.connect(port);
    const contents = await contentsOf(port);
    expect(
      await contentsOf((await foundedNode(place, "i1", ["import", `redis://127.0.0.1:${port}`])).port),
    ).toEqual(contents);

    await redis.askAll([
      ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)"],
      ["SAVE"],
    ]);
    const dump = readFileSync(server.dumpPath);
    writeFileSync(join(place.folder, "dump.rdb"), dump);
    const all = await foundedNode(place, "i2", ["import", "dump.rdb"]);
    expect(await contentsOf(all.port)).toEqual(contents);
    expect(await all.ask("FCALL", "f", "0")).toBe(1);

    // Data of a module before the end, and no checksum.
    const module = values.find(([form]) => form === 7)?.[2] ?? "";
    const end = Buffer.from(`\xf7${module}\xff${"\0".repeat(8)}`, "latin1");
    writeFileSync(join(place.folder, "module.rdb"), Buffer.concat([dump.subarray(0, -9), end]));
    const stopped = await runVlot(place, ["import", "module.rdb", "--dir", "i5", "--port", "1"]);
    expect(stopped.status).toBe(1);
    expect(stopped.errors).toContain("data of the modules TSDB-TYPE");
    expect((await runVlot(place, ["check", "i5"])).output).toContain("no node");
    const rest = await foundedNode(place, "i5", ["import", "module.rdb", "--skip-unsupported"]);
    expect(await contentsOf(rest.port)).toEqual(contents);

    await redis.ask("CONFIG", "SET", "requirepass", "p@ss");
    const one = await foundedNode(place, "i3", [
      "import",
      `redis://:p%40ss@127.0.0.1:${port}/15`,
      "--skip-unsupported",
    ]);
    expect(await contentsOf(one.port)).toEqual(contents.filter((line) => line.startsWith("[15,")));
    const refused = await runVlot(place, ["import", `redis://127.0.0.1:${port}`, "--dir", "i4"]);
    expect([refused.status, refused.errors]).toEqual([1, expect.stringContaining("NOAUTH")]);
    expect((await runVlot(place, ["import", "i3.log", "--dir", "i4"])).status).toBe(4);
    expect((await runVlot(place, ["import", "http://x", "--dir", "i4"])).status).toBe(2);
  });

  scenario("Redis loads what vlot backup --rdb and redis-cli --rdb write", async (place) => {
    const cluster = await Cluster.form(place, 2);
    const first = await cluster.leader();
    await writeSamples(first.port);
    await first.ask(
      "FUNCTION",
      "LOAD",
      "#!lua name=lib\nredis.register_function('f', function() return 1 end)",
    );
    const leader = await cluster.settled();
    const [follower] = cluster.others(leader) as [VlotProcess];
    const contents = await contentsOf(leader.port);
    expect((await runVlot(place, ["backup", follower.address, "b.rdb", "--rdb"])).status).toBe(0);
    const downloads = [
      [leader, "--rdb", "cli.rdb"],
      [follower, "--rdb", "follower.rdb"],
      [follower, "--functions-rdb", "functions.rdb"],
    ] as const;
    for (const [node, flag, file] of downloads) {
      const line = [redisCliPath ?? "", "-p", String(node.port), flag, file];
      const cli = place.adopt(Bun.spawn(line, { cwd: place.folder, stdout: "ignore", stderr: "ignore" }));
      expect(await cli.exited).toBe(0);
    }
    for (const file of ["b.rdb", "cli.rdb", "follower.rdb", "functions.rdb"]) {
      const { port } = await startRedis(place, readFileSync(join(place.folder, file)));
      const redis = await place.connect(port);
      if (file === "functions.rdb") expect(await redis.ask("DBSIZE")).toBe(0);
      else expect(await contentsOf(port)).toEqual(contents);
      expect(await redis.ask("FCALL", "f", "0")).toBe(1);
    }
  });

  scenario(
    "below feature level 13, a Redis that is told to replicate vlot is refused, and keeps its data",
    async (place) => {
      const cluster = await Cluster.form(place, 1, { flags: ["--max-feature-level", "12"] });
      const [node] = cluster.nodes as [VlotProcess];
      await node.ask("SET", "k", "v");
      const { port } = await startRedis(place);
      const redis = await place.connect(port);
      await redis.ask("SET", "own", "1");
      await redis.ask("REPLICAOF", "127.0.0.1", String(node.port));
      const callsOf = async (): Promise<number> => {
        const stats = String(await node.ask("INFO", "commandstats"));
        return Number(/cmdstat_psync:calls=(\d+)/.exec(stats)?.[1] ?? 0);
      };
      await until("it has asked twice", async () => (await callsOf()) >= 2);
      expect(String(await redis.ask("INFO", "replication"))).toContain("master_link_status:down");
      expect(await redis.ask("GET", "own")).toBe("1");
      // Once a second, and not as fast as it can.
      expect(await callsOf()).toBeLessThan(10);
    },
  );
}
