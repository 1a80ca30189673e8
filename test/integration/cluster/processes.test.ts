// One line that runs several nodes on a machine, on the built executable: they share the slots by themselves, die and come back one by one,
// and all go on with the same data when the line is given again.

import { expect } from "bun:test";
import { plain } from "../../server/test-client.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { FollowingClient } from "../../support/following-client.ts";
import { NotifySocket } from "../../support/notify-socket.ts";
import { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const password = "secret";

async function ask(port: number, ...args: string[]): Promise<unknown> {
  const client = await RespClient.connect(port, { password });
  try {
    return plain(await client.call(...args));
  } finally {
    client.close();
  }
}

/** How many slots the shard at each port has, as all of them say; null while they do not agree. */
async function slotCounts(ports: readonly number[]): Promise<string | null> {
  const shown = await Promise.all(
    ports.map(async (port) => {
      const rows = (await ask(port, "CLUSTER", "SLOTS")) as [number, number, [string, number]][];
      const sizeOf = (owner: number): number =>
        rows.reduce((sum, [first, last, [, at]]) => (at === owner ? sum + last - first + 1 : sum), 0);
      return ports.map(sizeOf).join();
    }),
  );
  return new Set(shown).size === 1 ? (shown[0] ?? null) : null;
}

scenario("one line runs several shards, and more when it says so", async (place) => {
  const first = freePortRow(3);
  const two = [first, first + 1];
  const notified = new NotifySocket(place, `@${place.folder}`);
  const host = new VlotProcess(place, {
    ...{ name: "m1", port: first, password },
    flags: ["--bootstrap-expect", "1", "--requirepass", password, "--supervised", "systemd"],
    env: { NOTIFY_SOCKET: `@${place.folder}`, VLOT_CLUSTER_PASSWORD: password },
  });
  const flags = ["--init", "--requirepass", password];
  const strangers = two.map((port, at) => new VlotProcess(place, { name: `x${at}`, port, password, flags }));
  // While somebody else has the first port, nobody writes to the second shard: it could not join the first one any more.
  await strangers[0]?.start();
  host.launch(["--processes", "2", "--leader-wait-timeout", "100"]);
  const refusal = "-CLUSTERDOWN Hash slot not served";
  await until("the second shard", async () => (await ask(first + 1, "SET", "key", "x")) === refusal);
  await Promise.all([host.kill(), strangers[0]?.stop()]);
  // Somebody else has the second port, and is not taken for one of them.
  const [, stranger] = strangers as [VlotProcess, VlotProcess];
  await until("the port", async () => stranger.start().then(() => true));
  await host.start(["--processes", "2"]);
  await until("another try", () => host.log.includes("restarting it in 2 s"));
  expect(String(await stranger.ask("CLUSTER", "INFO"))).toContain("cluster_known_nodes:1\r\n");
  await until("the boot to go on", () => notified.has("READY=1"));
  expect(notified.lines.join("\n")).toMatch(new RegExp(`^STATUS=${first + 1}: .*EADDRINUSE`, "m"));
  await stranger.stop();
  await until("two halves", async () => (await slotCounts(two)) === "8192,8192");
  await until("the word", () => notified.has("STATUS=Ready to accept connections; 2 nodes"));
  const client = new FollowingClient({ ports: two, password });
  place.atEnd(() => client.close());
  const keys = Array.from({ length: 20 }, (_, at) => `key:${at}`);
  for (const key of keys) expect((await client.call("SET", key, key)).kind).toBe("answered");

  // Each node is started again by itself.
  const pid = /process_id:(\d+)/.exec(String(await ask(first + 1, "INFO", "server")))?.[1];
  process.kill(Number(pid), "SIGKILL");
  await until("its word", () => host.log.includes(`The node on port ${first + 1} exited with SIGKILL`));
  await until("its data", async () => Number(await ask(first + 1, "DBSIZE")) > 0);
  expect(host.log).toMatch(new RegExp(`^\\[${first + 1}\\] ${pid}:\\w .* Ready to accept connections`, "m"));

  // So are all when nobody has ended them, and a third shard gets its part.
  await host.kill();
  await host.start(["--processes", "3"]);
  await until("three thirds", async () => (await slotCounts([...two, first + 2])) === "5461,5462,5461");
  for (const key of keys) {
    const outcome = await client.call("GET", key);
    expect(outcome.kind === "answered" ? plain(outcome.reply) : outcome.kind).toBe(key);
  }
  expect(await host.stop()).toBe(0);
  const fewer = await runVlot(place, ["--port", String(first), "--dir", "m1", "--processes", "2"]);
  expect(fewer).toMatchObject({ status: 3, errors: expect.stringContaining("shard-3 has data of a shard") });
});

scenario("a new shard gets the slots of a shard that was down, also after a restart", async (place) => {
  const first = freePortRow(3);
  const flags = ["--init", "--requirepass", password];
  const env = { VLOT_CLUSTER_PASSWORD: password };
  const host = new VlotProcess(place, { name: "m1", port: first, password, flags, env });
  await host.start(["--processes", "2"]);
  await until("two halves", async () => (await slotCounts([first, first + 1])) === "8192,8192");
  expect(await host.stop()).toBe(0);

  // The second shard cannot start while its port is taken.
  const stranger = new VlotProcess(place, { name: "x", port: first + 1, password, flags });
  await stranger.start();
  await host.start(["--processes", "3"]);
  await until("the first part", async () => (await slotCounts([first, first + 2])) === "5461,2731");
  expect(await host.stop()).toBe(0);
  await stranger.stop();

  await host.start(["--processes", "3"]);
  const ports = [first, first + 1, first + 2];
  await until("three thirds", async () => (await slotCounts(ports)) === "5461,5462,5461");
});

scenario("shards that cannot log in to each other say why, and commands wait for them", async (place) => {
  const calls = ["SET a 1", "MSET b 1 c 1", "KEYS x*"].map((line) => line.split(" "));
  const port = freePortRow(2);
  const flags = ["--init", "--processes", "2", "--requirepass", password, "--standalone", "yes"];
  flags.push("--leader-wait-timeout", "3600000");
  const host = new VlotProcess(place, { name: "m1", port, password, flags });
  await host.start();
  const warning = `Cannot connect to the shard at 127.0.0.1:${port + 1}: NOAUTH`;
  await until("the warning", () => host.log.includes(warning));
  expect(host.log).toContain("Restart vlot with --cluster-password <password>");
  // Commands wait for the shard to join.
  const clients = await Promise.all(
    calls.map(async () => {
      const client = await RespClient.connect(port + 1, { password });
      place.atEnd(() => client.close());
      return client;
    }),
  );
  const replies = clients.map(async (client, at) => plain(await client.call(...calls[at]!)));
  for (const each of [port + 1, port])
    expect(await ask(each, "RAFT.CONFIG", "SET", "cluster-password", "another")).toBe("OK");
  expect(await Promise.all(replies)).toEqual(["OK", "OK", []]);
});

long(scenario)("leaders are spread over the machines", async (place) => {
  const port = freePortRow(2);
  const hosts = ["127.0.0.1", "127.0.0.2"];
  const machines = hosts.map((host, at) => {
    const flags = ["--processes", "2", "--bootstrap-expect", "2", "--join", hosts.join()];
    // Leaders stay for some of these before one is moved.
    flags.push("--election-timeout", "300", "--request-timeout", "60", "--bind", host);
    return new VlotProcess(place, { name: `m${at + 1}`, port, flags });
  });
  for (const machine of machines) machine.launch();
  // The lowest address founds both shards.
  await until("a leader that is moved", () => machines.some(({ log }) => log.includes("to lead its shard")));
  const client = await place.connect(port);
  await until("one on each machine", async () => {
    const rows = (await client.ask("CLUSTER", "SLOTS")) as [number, number, [string]][];
    return rows.length === 2 && new Set(rows.map(([, , [host]]) => host)).size === 2;
  });
});
