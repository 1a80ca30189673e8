// A peer whose machine does not answer at all: connections to it neither come about nor fail.

import { until } from "../../support/until.ts";
import { expect } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { Watchdog } from "../../support/watchdog.ts";

/** More than the kernel keeps for a process that accepts none. */
const connectionsMax = 600;
/** Three channels to each of two peers, and three from each. */
const linkCount = 12;

scenario("attempts to reach a silent peer leave no descriptors behind", async (place) => {
  const flags = ["--connection-timeout", "50", "--response-timeout", "200"];
  const cluster = await Cluster.form(place, 3, { flags });
  const leader = await cluster.leader();
  const [silent] = cluster.others(leader);
  const client = await leader.connect();
  // With these timeouts, a busy machine may need several attempts for a link.
  await until("all links of the leader", () => linksOf(leader, cluster.others(leader)) === linkCount);
  const before = descriptorsOf(leader);
  silent!.pause();
  await fill(silent!.port);
  // As with a low ulimit -n.
  const limit = Bun.spawnSync(["prlimit", "--pid", String(leader.pid), `--nofile=${before + 12}:`]);
  expect(limit.success).toBe(true);
  let most = 0;
  const endMs = performance.now() + 4000;
  using watchdog = new Watchdog("more than three failed attempts");
  const hasTried = async (): Promise<boolean> => Number(await errorsOf(leader)) > 3 || watchdog.hasExpired;
  while (performance.now() < endMs || !(await hasTried())) {
    expect(await client.ask("SET", "k", "v")).toBe("OK");
    most = Math.max(most, descriptorsOf(leader));
    await Bun.sleep(20);
  }
  expect(Number(await errorsOf(leader))).toBeGreaterThan(3);
  expect(most).toBeLessThanOrEqual(before + 3);
});

/** Connects until the kernel drops what comes. */
async function fill(port: number): Promise<void> {
  let opened = 0;
  const socket = { open: () => void opened++, data: () => undefined, connectError: () => undefined };
  for (let count = 0; count < connectionsMax; count++)
    Bun.connect({ hostname: "127.0.0.1", port, socket }).catch(() => undefined);
  for (let before = -1; before !== opened; await Bun.sleep(100)) before = opened;
  expect(opened).toBeLessThan(connectionsMax);
}

function descriptorsOf(node: VlotProcess): number {
  return readdirSync(`/proc/${node.pid}/fd`).length;
}

/** Connections between `node` and `peers` that both sides have accepted. */
function linksOf(node: VlotProcess, peers: readonly VlotProcess[]): number {
  const theirs = new Set(peers.flatMap(connectionsOf).map(([local, remote]) => `${remote} ${local}`));
  return connectionsOf(node).filter(([local, remote]) => theirs.has(`${local} ${remote}`)).length;
}

/** The local and the remote address of each of its TCP sockets. */
function connectionsOf({ pid }: VlotProcess): (readonly [string, string])[] {
  const { stdout } = Bun.spawnSync(["ls", "-l", `/proc/${pid}/fd`]);
  return readFileSync(`/proc/${pid}/net/tcp`, "latin1")
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => stdout.includes(`socket:[${fields[9]}]`))
    .map((fields) => [fields[1]!, fields[2]!]);
}

/** Attempts to connect to another node that failed. */
async function errorsOf(node: VlotProcess): Promise<string> {
  const info = String(await node.ask("RAFT.INFO"));
  return /state=connect[^\n]*conn_errors=([1-9]\d*)/.exec(info)?.[1] ?? "0";
}
