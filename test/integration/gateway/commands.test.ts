// What a gateway answers by itself: the commands about connections and the server, and its other ports.

import { expect } from "bun:test";
import { createConnection } from "node:net";
import { join } from "node:path";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { isReady, launchGateway, startGateway } from "../../support/gateway-process.ts";
import { askByHttp } from "../../support/http-nodes.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

scenario(
  "a client that sends a whole pipeline before it reads gets all replies, however large",
  async (place) => {
    const cluster = await Cluster.form(place, 1);
    const gateway = await startGateway(place, cluster.nodes);
    const value = "x".repeat(1_000_000);
    await (await gateway.connect()).ask("SET", "large", value);
    const gets = Array.from({ length: 100 }, () => ["GET", "large"]);
    const sets = Array.from({ length: 30 }, () => ["SET", "other", value]);
    for (const { port } of [cluster.nodes[0], gateway]) {
      const socket = createConnection(port, "127.0.0.1").pause();
      await new Promise((resolve) => socket.write(encodeRequests([...gets, ...sets, ["QUIT"]]), resolve));
      let bytes = 0;
      for await (const chunk of socket) bytes += chunk.length;
      expect(bytes).toBe(
        gets.length * `$1000000\r\n${value}\r\n`.length + (sets.length + 1) * "+OK\r\n".length,
      );
    }
  },
);

scenario("INFO, CLIENT LIST, CONFIG and SLOWLOG answer as on a single Redis", async (place) => {
  const cluster = await Cluster.form(place, 1);
  const gateway = await startGateway(place, cluster.nodes);
  const [client, other] = [await gateway.connect(), await gateway.connect()];
  await other.askAll([
    ["CLIENT", "SETNAME", "other"],
    ["SELECT", "2"],
    ["SET", "key", "value"],
  ]);

  const info = await client.ask("INFO");
  for (const line of [
    "redis_mode:standalone",
    "role:master",
    "cluster_enabled:0",
    "loading:0",
    "connected_clients:2",
    `tcp_port:${gateway.port}`,
  ])
    expect(info).toContain(`\r\n${line}\r\n`);
  expect(info).toMatch(/^db2:keys=1,/m);
  expect(info).toMatch(/^used_memory:[1-9]/m);
  expect((await client.ask("CLIENT", "LIST")).trimEnd().split("\n")).toEqual([
    expect.stringContaining(" cmd=client|list "),
    expect.stringMatching(/ name=other .* db=2 /),
  ]);

  expect(await client.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")).toBe("OK");
  for (const asked of [client, cluster.nodes[0]])
    expect(await asked.ask("CONFIG", "GET", "maxmemory-policy")).toEqual(["maxmemory-policy", "allkeys-lru"]);

  expect(await client.ask("CONFIG", "SET", "slowlog-log-slower-than", "0")).toBe("OK");
  await other.ask("SET", "slow", "value");
  expect((await client.ask("SLOWLOG", "GET", "-1")).map(([, , , args]) => args)).toContainEqual([
    "SET",
    "slow",
    "value",
  ]);
  expect(await client.ask("SLOWLOG", "RESET")).toBe("OK");
});

scenario("a gateway serves RESP3, a Unix socket, HTTP and metrics once it is ready", async (place) => {
  const cluster = await Cluster.start(place, 1);
  const [path, [httpPort]] = [join(place.folder, "socket"), freePorts(1)];
  const gateway = launchGateway(place, cluster.nodes, [
    "--unixsocket",
    path,
    "--http-port",
    String(httpPort),
  ]);
  expect(await until("an answer to /readyz", async () => [await isReady(gateway)])).toEqual([false]);
  await cluster.nodes[0].ask("RAFT.CLUSTER", "INIT");
  await until("the gateway is ready", () => isReady(gateway));

  const local = await SocketTarget.connect("the gateway", { path });
  const replies = await local.exchange([
    ["HELLO", "3"],
    ["HSET", "hash", "field", "value"],
    ["HGETALL", "hash"],
    ["GET", "none"],
  ]);
  expect(replies.slice(1)).toEqual([":1\r\n", "%1\r\n$5\r\nfield\r\n$5\r\nvalue\r\n", "_\r\n"]);
  await local.close();

  const answer = await askByHttp(`http://127.0.0.1:${httpPort}/`, ["HGET", "hash", "field"]);
  expect(answer).toEqual({ status: 200, body: { result: "value" } });
  expect(await (await fetch(`${gateway.metricsUrl}/metrics`)).text()).toMatch(/^\w+_connected_clients \d/m);

  gateway.child.kill("SIGTERM");
  expect(await gateway.child.exited).toBe(0);
});

/** The arguments for commands that do nothing with numbers alone. None has the address of another process. */
const calls = [
  ["config", "get", "*"],
  ["info", "everything"],
  ["client", "tracking", "on", "bcast"],
  ["client", "kill", "type", "pubsub"],
  ["client", "pause", "0"],
  ["acl", "getuser", "default"],
  ["acl", "dryrun", "default", "get", "key"],
  ["commandlog", "get", "1", "slow"],
  ["debug", "digest"],
  ["debug", "object", "key"],
  ["raft.config", "get", "*"],
  ["raft.debug", "digest"],
  ["raft.halt", "state"],
  ["raft.snapshot", "create"],
  ["replicaof", "no", "one"],
  ["waitaof", "1", "0", "1"],
  ["ft.config", "get", "*"],
];
/** These end the process, take long, or get no reply. */
const leftOut = new Set(["shutdown", "pfselftest", "replconf"]);
/** These get a port that is no number, so that they connect nowhere. */
const withAddress = new Set(["migrate", "replicaof", "slaveof", "meet"]);

function shortestCallOf({ arity, container, name }) {
  const words = container === undefined ? [name] : [container, name];
  return Array.from(
    { length: Math.abs(arity) },
    (_, at) => words[at] ?? (withAddress.has(name) ? "none" : "0"),
  );
}

scenario("a gateway answers every command that a node answers by itself", async (place) => {
  const cluster = await Cluster.form(place, 1, { flags: ["--enable-debug-command", "yes"] });
  const gateway = await startGateway(place, cluster.nodes, ["--enable-debug-command", "yes"]);
  const shortest = allCommands
    .flatMap((command) => (command.scope === "container" ? command.subcommands : [command]))
    .filter(({ name, scope }) => scope === "local" && !leftOut.has(name))
    .map(shortestCallOf);
  for (const args of [...shortest, ...calls]) {
    const client = await gateway.connect();
    await client.call(...args).catch((error) => {
      throw new Error(`no reply to ${args.join(" ")}`, { cause: error });
    });
    client.close();
  }
  expect(await (await gateway.connect()).ask("INCR", "key")).toBe(1);
});
