// What people have of a Redis beside one RDB file: append-only files, clusters, and data where a new vlot is started.

import { expect } from "bun:test";
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { keySlot } from "../../../src/base/key-slot.ts";
import { RedisServer, redisServerPath } from "../../differential/targets/redis-server.ts";
import { rdbFile, string } from "../../rdb/rdb-bytes.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const masterCount = 3;
const slotCount = 16_384;
const keyCount = 300;

interface Redis {
  readonly port: number;
  readonly client: RespClient;
  readonly folder: string;
}

async function startRedis(place: Place, port: number, args: readonly string[]): Promise<Redis> {
  const server = await RedisServer.start({ args: ["--port", String(port), "--bind", "127.0.0.1", ...args] });
  place.atEnd(() => server.stop());
  return { port, client: await place.connect(port), folder: dirname(server.dumpPath) };
}

/** Masters with a third of the slots each, which all know of each other. */
async function startCluster(place: Place): Promise<Redis[]> {
  const ports = freePorts(2 * masterCount).map(String);
  const masters = await Promise.all(
    ports.slice(0, masterCount).map((port, at) => {
      const busPort = ports[masterCount + at]!;
      const args = ["--cluster-enabled", "yes", "--cluster-port", busPort, "--repl-diskless-sync-delay", "0"];
      return startRedis(place, Number(port), args);
    }),
  );
  for (const [at, { client }] of masters.entries()) {
    const [from, to] = [at, at + 1].map((third) => Math.floor((third * slotCount) / masterCount));
    await client.ask("CLUSTER", "SET-CONFIG-EPOCH", String(at + 1));
    await client.ask("CLUSTER", "ADDSLOTSRANGE", String(from), String(to! - 1));
    if (at > 0) await client.ask("CLUSTER", "MEET", "127.0.0.1", ports[0]!, ports[masterCount]!);
  }
  await until("all masters know all slots", async () => {
    const infos = await Promise.all(masters.map(({ client }) => client.ask("CLUSTER", "INFO")));
    const slots = await Promise.all(masters.map(({ client }) => client.ask("CLUSTER", "SLOTS")));
    return (
      infos.every((info) => String(info).includes("cluster_state:ok")) &&
      slots.every((ranges) => Array.isArray(ranges) && ranges.length === masterCount)
    );
  });
  return masters;
}

if (redisServerPath === null)
  scenario("there is no redis-server whose files could be imported", async () => {
    expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  });
else {
  scenario("import reads the append-only file of a Redis that was killed", async (place) => {
    const [port = 0] = freePorts(1);
    const { client, folder } = await startRedis(place, port, ["--appendonly", "yes"]);
    await writeSamples(port);
    await client.ask("BGREWRITEAOF");
    await until("the file was rewritten", async () =>
      String(await client.ask("INFO", "persistence")).includes("aof_rewrite_in_progress:0"),
    );
    await client.askAll([
      ["MULTI"],
      ["INCRBY", "integer", "100"],
      ["PERSIST", "deadline"],
      ["EXEC"],
      ["LPOP", "list:3"],
      ["SELECT", "7"],
      ["SET", "later", "1"],
    ]);
    const contents = await contentsOf(port);
    const copied = join(place.folder, "appendonlydir");
    cpSync(join(folder, "appendonlydir"), copied, { recursive: true });
    const manifest = readFileSync(join(copied, "appendonly.aof.manifest"), "utf8");
    const [, last = ""] = /file (\S+) seq \d+ type i/.exec(manifest) ?? [];
    appendFileSync(join(copied, last), "*3\r\n$3\r\nSET\r\n$5\r\nlat");
    const node = await foundedNode(place, "whole", ["import", "appendonlydir"]);
    expect(await contentsOf(node.port)).toEqual(contents);

    const [, base = ""] = /file (\S+) seq \d+ type b/.exec(manifest) ?? [];
    const alone = await runVlot(place, ["import", join(copied, base), "--dir", "alone", "--port", "1"]);
    expect([alone.status, alone.errors]).toEqual([4, expect.stringContaining("Name their directory")]);
  });

  long(scenario)("import takes the keys of all masters of a Redis Cluster", async (place) => {
    const masters = await startCluster(place);
    const expected: string[] = [];
    for (let number = 0; number < keyCount; number++) {
      const key = `key:${number}`;
      const master = masters[Math.floor((keySlot(key) * masterCount) / slotCount)]!;
      expect(await master.client.ask("SET", key, String(number))).toBe("OK");
      expected.push(JSON.stringify([0, key, String(number), -1]));
    }
    const [first, second] = masters as [Redis, Redis, Redis];
    const source = `redis://127.0.0.1:${second.port}`;
    const node = await foundedNode(place, "all", ["import", source]);
    expect(await contentsOf(node.port)).toEqual(expected.toSorted());

    const target = String(await second.client.ask("CLUSTER", "MYID"));
    await first.client.ask("CLUSTER", "SETSLOT", "0", "MIGRATING", target);
    const moving = await runVlot(place, ["import", source, "--dir", "moving", "--port", "1"]);
    expect([moving.status, moving.errors]).toEqual([1, expect.stringContaining("is migrating slots")]);
  });
}

scenario("a cluster that begins beside a dump.rdb says how to begin with its data", async (place) => {
  const [port = 0] = freePorts(1);
  const node = new VlotProcess(place, { name: "n", port, flags: ["--init"] });
  mkdirSync(node.directory);
  const dump = join(node.directory, "dump.rdb");
  writeFileSync(dump, rdbFile(`\x00${string("k")}${string("v")}`));
  await node.start();
  const lines = readFileSync(node.logPath, "utf8").split("\n");
  const hints = lines.filter((line) => line.includes(`vlot import ${dump} --dir `));
  expect(hints).toHaveLength(1);
  const imported = await foundedNode(place, "m", ["import", dump]);
  expect(await imported.ask("GET", "k")).toBe("v");
});
