// MIGRATE on the built executable: from and to a Redis, from one cluster to another, and to servers that do not do what they should.

import { expect } from "bun:test";
import { StringRequestParser } from "../../support/string-parser.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

type Ask = (...args: readonly string[]) => Promise<unknown>;

async function clusterOf(place: Place, count: number): Promise<{ ask: Ask; port: string; cluster: Cluster }> {
  const cluster = await Cluster.form(place, count, { flags: ["--follower-proxy", "yes"] });
  // Any but the leader, where there is another.
  const [node = cluster.nodes[0]] = cluster.others(await cluster.leader());
  const client = await node?.connect();
  return { ask: async (...args) => client?.ask(...args), port: String(node?.port), cluster };
}

const fill = async (ask: Ask): Promise<void> => {
  expect(await ask("SET", "text", "a\r\nb")).toBe("OK");
  await ask("SET", "volatile", "v", "PX", "100000");
  await ask("ZADD", "scores", "1.5", "a", "-0", "b");
  await ask("XADD", "stream", "1-1", "name", "value");
};

const keys = ["text", "volatile", "scores", "stream"];

withRedis("MIGRATE", (redis) => {
  scenario("moves keys to a Redis, and from there back", async (place) => {
    const { ask, port } = await clusterOf(place, 3);
    const target = await SocketTarget.connect("redis-server", { path: redis().socketPath });
    place.atEnd(() => void target.close());
    const redisPort = await openPort(target);
    const there = async (...args: readonly string[]): Promise<string> =>
      (await target.exchange([args])).join("");
    await there("FLUSHALL");
    await fill(ask);
    expect(await ask("MIGRATE", "127.0.0.1", redisPort, "text", "0", "5000", "COPY")).toBe("OK");
    expect(await ask("MIGRATE", "127.0.0.1", redisPort, "", "0", "5000", "KEYS", ...keys, "none")).toBe(
      "-ERR Target instance replied with error: BUSYKEY Target key name already exists.",
    );
    // What has arrived is gone, the rest is still here.
    expect([await ask("EXISTS", "text"), await ask("EXISTS", ...keys)]).toEqual([1, 1]);
    expect(await ask("MIGRATE", "127.0.0.1", redisPort, "text", "0", "5000", "REPLACE")).toBe("OK");
    expect(await ask("EXISTS", ...keys)).toBe(0);
    expect(await there("EXISTS", ...keys)).toBe(":4\r\n");
    expect(await there("MIGRATE", "127.0.0.1", port, "", "0", "5000", "KEYS", ...keys)).toBe("+OK\r\n");
    expect(await ask("EXISTS", ...keys)).toBe(4);
    expect(await ask("PTTL", "volatile")).toBeWithin(1, 100_001);
    expect(await ask("GET", "text")).toBe("a\r\nb");
  });
});

/** Redis listens on its socket alone as the tests start it. */
async function openPort(target: SocketTarget): Promise<string> {
  const port = String(freePorts(1)[0]);
  const opened = await target.exchange([
    ["CONFIG", "SET", "bind", "127.0.0.1"],
    ["CONFIG", "SET", "port", port],
  ]);
  expect(opened).toEqual(["+OK\r\n", "+OK\r\n"]);
  return port;
}

scenario("MIGRATE logs in on another cluster", async (place) => {
  const source = await clusterOf(place, 1);
  const [port = 0] = freePorts(1);
  const node = new VlotProcess(place, { name: "target", port });
  await node.start(["--init"]);
  const target = await node.connect();
  await target.ask("ACL", "SETUSER", "mover", "on", ">secret", "~*", "+@all");
  await target.ask("ACL", "SETUSER", "default", "resetpass", ">other");
  await fill(source.ask);
  const move = (...options: readonly string[]): Promise<unknown> =>
    source.ask("MIGRATE", "127.0.0.1", String(port), "", "3", "5000", ...options, "KEYS", ...keys);
  expect(await move()).toStartWith("-ERR Target instance replied with error: NOAUTH ");
  expect(await move("AUTH", "wrong")).toStartWith("-ERR Target instance replied with error: WRONGPASS ");
  expect(await source.ask("EXISTS", ...keys)).toBe(4);
  expect(await move("COPY", "AUTH", "other")).toBe("OK");
  expect(await move("REPLACE", "AUTH2", "mover", "secret")).toBe("OK");
  expect(await source.ask("EXISTS", ...keys)).toBe(0);
  expect(await source.ask("MIGRATE", "127.0.0.1", String(port), "text", "3", "5000")).toBe("NOKEY");
});

scenario("MIGRATE keeps the keys that nobody has taken", async (place) => {
  const { ask } = await clusterOf(place, 1);
  await fill(ask);
  const nobody = String(freePorts(1)[0]);
  expect(await ask("MIGRATE", "127.0.0.1", nobody, "text", "0", "200")).toStartWith("-IOERR ");
  const silent = pretendRedis(place, () => Promise.resolve(""));
  expect(await ask("MIGRATE", "127.0.0.1", silent, "text", "0", "200")).toBe(
    "-IOERR error or timeout reading to target instance",
  );
  let count = 0;
  const halfway = pretendRedis(place, () => Promise.resolve(++count < 4 ? "+OK\r\n" : ""));
  expect(await ask("MIGRATE", "127.0.0.1", halfway, "", "0", "200", "KEYS", ...keys)).toStartWith("-IOERR ");
  expect(await ask("EXISTS", ...keys)).toBe(2);
});

scenario("MIGRATE sends a key again that is changed on its way", async (place) => {
  const { ask, cluster } = await clusterOf(place, 1);
  const other = await cluster.nodes[0]?.connect();
  await ask("SET", "k", "old");
  const restored: (readonly string[])[] = [];
  const port = pretendRedis(place, async (args) => {
    if (args[0] === "RESTORE" && restored.push(args) === 1) await other?.ask("SET", "k", "new");
    return "+OK\r\n";
  });
  expect(await ask("MIGRATE", "127.0.0.1", port, "k", "0", "5000")).toBe("OK");
  expect(restored.map((args) => [args[3]?.includes("new"), args[4]])).toEqual([
    [false, undefined],
    [true, "REPLACE"],
  ]);
  expect(await ask("EXISTS", "k")).toBe(0);
});

/** A server that answers each command with what `answer` gives, which may be nothing; its port. */
function pretendRedis(place: Place, answer: (args: readonly string[]) => Promise<string>): string {
  const server = Bun.listen<{ parser: StringRequestParser }>({
    hostname: "127.0.0.1",
    port: 0,
    socket: {
      open: (socket) => {
        socket.data = { parser: new StringRequestParser({ maxBulkBytes: 1_000_000 }, true) };
      },
      data: async (socket, chunk) => {
        const { parser } = socket.data;
        parser.push(Buffer.from(chunk));
        for (let args = parser.next(); args !== null; args = parser.next()) socket.write(await answer(args));
      },
    },
  });
  place.atEnd(() => server.stop(true));
  return String(server.port);
}
