// `vlot wait`, `vlot status` and `vlot demo`, as scripts and newcomers use them.

import { expect } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { FollowingClient } from "../../support/following-client.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

interface StatusNode {
  readonly address: string;
  readonly role: string;
  readonly term: number | null;
  readonly lag: number | null;
}

function statusNodes(json: string): StatusNode[] {
  const { nodes } = JSON.parse(json) as { nodes: StatusNode[] };
  return nodes.toSorted((a, b) => a.address.localeCompare(b.address));
}

scenario("wait and status tell what state the cluster is in", async (place) => {
  const cluster = await Cluster.start(place, 3);
  const [n1, n2, n3] = cluster.nodes as [VlotProcess, VlotProcess, VlotProcess];
  const early = await runVlot(place, ["wait", n1.address, "--leader", "--timeout", "0"]);
  expect(early.status).toBe(1);
  expect(early.errors).toContain("uninitialized");
  expect((await runVlot(place, ["status", n1.address])).status).toBe(1);

  const waiting = runVlot(place, ["wait", n2.address, "--leader", "--timeout", "20"]);
  await n1.ask("RAFT.CLUSTER", "INIT");
  expect(await n2.ask("RAFT.CLUSTER", "JOIN", n1.address)).toBe("OK");
  expect((await waiting).status).toBe(0);
  expect(await n3.ask("RAFT.CLUSTER", "JOIN", n2.address)).toBe("OK");
  await cluster.settled();

  const status = await runVlot(place, ["status", n3.address, "--json"]);
  expect(status.status).toBe(0);
  const expected = cluster.nodes.map((node) => ({
    address: node.address,
    role: node === n1 ? "leader" : "follower",
    term: 1,
    lag: 0,
  }));
  const sorted = expected.toSorted((a, b) => a.address.localeCompare(b.address));
  expect(statusNodes(status.output)).toMatchObject(sorted);
  const table = (await runVlot(place, ["status", String(n1.port)])).output;
  for (const node of cluster.nodes) expect(table).toContain(node.address);

  await n3.kill();
  const broken = await runVlot(place, ["status", n1.address, "--json"]);
  expect(broken.status).toBe(1);
  expect(statusNodes(broken.output).find(({ address }) => address === n3.address)?.role).toBe("unreachable");
  expect((await runVlot(place, ["wait", n3.address, "--timeout", "0"])).status).toBe(1);
  expect((await runVlot(place, ["status", "--jsn"])).status).toBe(2);
  expect((await runVlot(place, ["status", n1.address, n2.address])).errors).toContain(n2.address);
  expect((await runVlot(place, ["demo", "5"])).status).toBe(2);
});

scenario("demo runs a cluster until it is interrupted, and takes it up again", async (place) => {
  // The gateway has the first port of the row.
  const port = freePortRow(4) + 1;
  const line = [vlotExecutable(), "demo", "--nodes", "3", "--port", String(port), "--dir", "demo"];
  // Ctrl-C, and the terminal that is closed.
  for (const [run, signal] of [
    [1, "SIGINT"],
    [2, "SIGHUP"],
  ] as const) {
    const demo = place.adopt(
      Bun.spawn(line, { cwd: place.folder, stdin: "ignore", stdout: "pipe", stderr: "inherit" }),
    );
    // The nodes are processes of the demo's, which a demo that was killed leaves behind.
    place.atEnd(() => demoNodes(place, port).forEach((pid) => process.kill(pid, "SIGKILL")));
    const gatewayPid = gatewayIn(await untilPrinted(demo.stdout, "Ctrl-C stops the cluster."), place, port);
    await until(
      "a leader and two followers",
      async () => (await runVlot(place, ["status", String(port)])).status === 0,
    );
    const counter = await until("the leader's answer", async () => {
      for (let at = 0; at < 3; at++) {
        const reply = await (await place.connect(port + at)).ask("INCR", "counter");
        if (typeof reply === "number") return reply;
      }
      return null;
    });
    expect(counter).toBe(run);
    expect(await (await place.connect(port - 1)).ask("GET", "counter")).toBe(String(run));
    expect(demoNodes(place, port).length).toBe(3);
    // One that cannot hear does not hold up the rest.
    if (run === 2) process.kill(demoNodes(place, port)[0] as number, "SIGSTOP");
    demo.kill(signal);
    expect(await demo.exited).toBe(0);
    expect(demoNodes(place, port)).toEqual([]);
    expect(isGateway(gatewayPid)).toBe(false);
  }
});

scenario("demo runs without a gateway if the gateway's port is in use", async (place) => {
  const port = freePortRow(2) + 1;
  const other = Bun.listen({ hostname: "127.0.0.1", port: port - 1, socket: { data: () => undefined } });
  place.atEnd(() => other.stop(true));
  const line = [vlotExecutable(), "demo", "--nodes", "1", "--port", String(port), "--dir", "demo"];
  const demo = place.adopt(
    Bun.spawn(line, { cwd: place.folder, stdin: "ignore", stdout: "pipe", stderr: "inherit" }),
  );
  place.atEnd(() => demoNodes(place, port).forEach((pid) => process.kill(pid, "SIGKILL")));
  const welcome = await untilPrinted(demo.stdout, "Ctrl-C stops the cluster.");
  expect(welcome).toContain(`There is no gateway, because port ${port - 1} is not available.`);
  expect(await (await place.connect(port)).ask("INCR", "counter")).toBe(1);
});

scenario("demo runs several shards, which share the slots", async (place) => {
  const port = freePortRow(3) + 1;
  const line = ["demo", "--nodes", "1", "--port", String(port), "--dir", "demo"];
  const demo = place.adopt(
    Bun.spawn([vlotExecutable(), ...line, "--shards", "2"], {
      ...{ cwd: place.folder, stdin: "ignore", stdout: "pipe", stderr: "inherit" },
    }),
  );
  gatewayIn(await untilPrinted(demo.stdout, "Ctrl-C stops the cluster."), place, port);
  // All slots are in their places by then.
  const slots = await (await place.connect(port)).ask("CLUSTER", "SLOTS");
  expect(slots).toMatchObject([
    [0, 8191, expect.arrayContaining([port])],
    [8192, 16383, expect.arrayContaining([port + 1])],
  ]);
  const client = new FollowingClient({ ports: [port] });
  place.atEnd(() => client.close());
  for (let key = 0; key < 20; key++)
    expect((await client.call("SET", `key:${key}`, "x")).kind).toBe("answered");
  const status = await runVlot(place, ["status", String(port + 1)]);
  expect(status.status).toBe(0);
  expect(status.output).toContain("\n1      0-8191      12 ");
  expect(status.output).toContain("\n2      8192-16383  8 ");
  const json = JSON.parse((await runVlot(place, ["status", String(port), "--json"])).output);
  expect(json).toMatchObject({
    nodes: [{ role: "leader" }, { role: "leader" }],
    shards: [{ leader: `127.0.0.1:${port}` }, { leader: `127.0.0.1:${port + 1}` }],
    gateways: [
      { nodes: [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`], missingLeaders: [], relayedLeaders: [] },
    ],
  });
  expect(status.output).toContain("\nGATEWAY ");
  expect((await runVlot(place, ["doctor", String(port)])).output).toContain("\nGateways: 1 connected");
  for (const subcommand of ["status", "doctor"])
    expect((await runVlot(place, [subcommand, String(port - 1)])).output).toContain("a gateway, not a node");
  expect(await (await place.connect(port - 1)).ask("DBSIZE")).toBe(20);
  // Its nodes end with it, however it ends.
  demo.kill("SIGKILL");
  await until("the end of the nodes", () => demoNodes(place, port).length === 0);
  const alone = await runVlot(place, line);
  expect(alone).toMatchObject({ status: 1, errors: expect.stringContaining("holds data of more shards") });
});

/** Reads on until `text` has come; returns all that was printed. */
async function untilPrinted(output: ReadableStream<Uint8Array>, text: string): Promise<string> {
  const decoder = new TextDecoder();
  let printed = "";
  for await (const chunk of output) {
    printed += decoder.decode(chunk, { stream: true });
    if (printed.includes(text)) return printed;
  }
  throw new Error(`the demo ended after it had printed ${printed}`);
}

/** The process id of the gateway that the demo's welcome names. It is killed at the end of the scenario. */
function gatewayIn(welcome: string, place: Place, firstPort: number): number {
  const pid = Number(new RegExp(`:${firstPort - 1} +process (\\d+)`).exec(welcome)?.[1]);
  expect(isGateway(pid), welcome).toBe(true);
  place.atEnd(() => void (isGateway(pid) && process.kill(pid, "SIGKILL")));
  return pid;
}

function isGateway(pid: number): boolean {
  const path = `/proc/${pid}/cmdline`;
  return existsSync(path) && readFileSync(path, "utf8").includes("--role\0gateway");
}

/** Ids of the demo's nodes that run. */
function demoNodes(place: Place, firstPort: number): number[] {
  const folder = join(place.folder, "demo");
  const locks = existsSync(folder) ? [...new Bun.Glob("*n*/LOCK").scanSync(folder)] : [];
  return locks
    .map((path) => Number(readFileSync(join(folder, path), "utf8")))
    .filter((pid) => pid > 0 && existsSync(`/proc/${pid}/cmdline`))
    .filter((pid) => {
      const words = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      const port = Number(words[words.indexOf("--port") + 1]);
      return port >= firstPort && port < firstPort + 3;
    });
}
