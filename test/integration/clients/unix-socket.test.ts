// Clients that come through a unix socket, on the built executable, as they do to Redis.

import { expect } from "bun:test";
import { existsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { redisCliPath } from "../../support/redis-cli.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const flagsFor = (path: string): string[] => ["--unixsocket", path, "--unixsocketperm", "770"];

function connect(place: Place, path: string): Redis {
  const client = new Redis(path, { lazyConnect: true });
  place.atEnd(() => client.disconnect());
  return client;
}

scenario("a client on the unix socket is served and shown as in Redis", async (place) => {
  const path = join(place.folder, "socket");
  const cluster = await Cluster.form(place, 1, { flags: flagsFor(path) });
  const [node] = cluster.nodes;
  expect(statSync(path).mode & 0o777).toBe(0o770);
  const client = connect(place, path);
  expect(await client.set("key", "value")).toBe("OK");
  expect(await client.client("INFO")).toMatch(new RegExp(` addr=${path}:0 laddr=${path}:0 .* flags=U `));
  expect(await node.ask("INFO", "server")).toContain(`listener1:name=unix,bind=${path}\r\n`);

  const watching = await client.monitor();
  const seen = Promise.withResolvers();
  watching.on("monitor", (_time, args, source) => seen.resolve([args, source]));
  await client.get("key");
  expect(await seen.promise).toEqual([["get", "key"], `unix:${path}`]);
  watching.disconnect();

  const waiting = connect(place, path);
  void waiting.blpop("queue", 0).catch(() => "gone");
  const blocked = async (count) =>
    (await node.ask("INFO", "clients")).includes(`blocked_clients:${count}\r\n`);
  await until("a client that waits", () => blocked(1));
  waiting.disconnect();
  await until("nobody who waits", () => blocked(0));

  if (redisCliPath !== null) {
    const answer = Bun.spawnSync([redisCliPath, "-s", path, "GET", "key"]);
    expect(answer.stdout.toString()).toBe("value\n");
  }
  const large = "x".repeat(3_000_000);
  await client.set("large", large);
  expect((await client.get("large")) === large).toBeTrue();
  expect(await node.stop()).toBe(0);
  expect(existsSync(path)).toBeFalse();
});

scenario("protected mode takes clients on the unix socket for local", async (place) => {
  const path = join(place.folder, "socket");
  const cluster = await Cluster.form(place, 1, { flags: ["--protected-mode", "yes", ...flagsFor(path)] });
  expect(await connect(place, path).ping()).toBe("PONG");
  expect(await cluster.nodes[0].ask("CONFIG", "GET", "unixsocket*")).toEqual([
    "unixsocket",
    path,
    "unixsocketperm",
    "770",
    "unixsocketgroup",
    "",
  ]);
});

scenario("a socket that was left behind is replaced, one in use and other files are not", async (place) => {
  const path = join(place.folder, "socket");
  const cluster = await Cluster.form(place, 1, { flags: flagsFor(path) });
  const [node] = cluster.nodes;
  await node.kill();
  expect(existsSync(path)).toBeTrue();
  await node.start();
  const client = connect(place, path);
  expect(await client.ping()).toBe("PONG");

  const [port] = freePorts(1);
  const start = (socket: string) =>
    runVlot(place, ["--port", String(port), "--bind", "127.0.0.1", "--dir", "other", ...flagsFor(socket)]);
  expect(await start(path)).toMatchObject({ status: 1, output: expect.stringContaining("EADDRINUSE") });
  expect(await client.ping()).toBe("PONG");
  const file = join(place.folder, "file");
  writeFileSync(file, "text");
  expect(await start(file)).toMatchObject({ status: 1 });
  expect(await Bun.file(file).text()).toBe("text");
});
