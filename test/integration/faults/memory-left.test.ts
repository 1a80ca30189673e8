// What nodes say of the memory that they have left, in cgroups and mount namespaces of their own.

import { expect } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { errors } from "../../../src/resp/errors.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { longest } from "../../support/long-tests.ts";
import { canLimitMemory, limitMemory } from "../../support/memory-cgroup.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { smallCluster } from "../../support/small-cluster.ts";
import { until } from "../../support/until.ts";

const megabyte = 1024 * 1024;
const value = "x".repeat(10_000);
const canMount =
  Bun.which("unshare") !== null &&
  Bun.spawnSync(["unshare", "--mount", "mount", "--bind", "/dev/null", "/proc/meminfo"]).success;

async function leftBytesOf(node) {
  return Number(/raft_memory_left_bytes:(-?\d+)/.exec(await node.ask("INFO", "raft"))?.[1]);
}

/** Starts a program in the cgroup, and resolves when it holds `bytes` or a little more. Returns a function that ends it. */
async function takeMemory(place, cgroup, bytes) {
  const program = `
    const held = [];
    const anonymousBytes = () => 1024 * /RssAnon:\\s+(\\d+)/.exec(require("fs").readFileSync("/proc/self/status"))[1];
    while (anonymousBytes() < ${bytes}) held.push(Buffer.alloc(${megabyte}, 1));
    console.log("taken");
    setInterval(() => held.length, 60_000);`;
  const child = place.adopt(
    Bun.spawn([cgroup.scriptFor(process.execPath), "-e", program], { stdout: "pipe" }),
  );
  expect((await child.stdout.getReader().read()).done).toBe(false);
  return async () => {
    child.kill("SIGKILL");
    await child.exited;
  };
}

if (canLimitMemory()) {
  scenario("idle nodes notice that another program has taken their memory", async (place) => {
    const { cgroups, cluster, killed, vlot } = await smallCluster(place, { megabytes: 512 });
    const leader = await cluster.leader();
    const [asked, unasked] = cluster.others(leader);
    const doctor = async () => (await vlot("doctor", leader.address)).output;
    const fill = async (node) =>
      takeMemory(place, cgroups[node.name], (await leftBytesOf(node)) + 30 * megabyte);
    expect(await doctor()).not.toContain("nearly full");

    const endFirst = await fill(asked);
    expect(await leftBytesOf(asked)).toBeLessThan(0);
    expect(await doctor()).toMatch(new RegExp(`RISK +The memory of ${asked.address} is nearly full`));

    const endSecond = await fill(unasked);
    await until("a node notices it without INFO", () => unasked.log.includes("The memory is nearly full"));
    await until("the leader knows it", async () =>
      (await doctor()).includes("no majority of reachable nodes with memory"),
    );
    expect(await leader.ask("SET", "key", value)).toBe(`-${errors.outOfMemory}`);

    await endFirst();
    await endSecond();
    expect(await leftBytesOf(asked)).toBeGreaterThan(300 * megabyte);
    await until("writes work", async () => (await leader.ask("SET", "key", value)) === "OK");
    expect(await doctor()).not.toContain("nearly full");

    expect(await leader.ask("CONFIG", "SET", "maxmemory", "200mb")).toBe("OK");
    await fill(leader);
    expect(await doctor()).toContain(`The memory of ${leader.address} is nearly full`);
    expect(killed()).toEqual([]);
  });

  longest(scenario)(
    "a policy without maxmemory evicts nothing, and doctor's command makes it evict",
    async (place) => {
      const cluster = new Cluster(place, freePorts(1), { flags: ["--maxmemory-policy", "allkeys-lru"] });
      const [node] = cluster.nodes;
      const cgroup = limitMemory(place, node, 384 * megabyte);
      await node.start(["--init"]);
      await cluster.settled();
      const doctor = async () => (await runVlot(place, ["doctor", node.address])).output.replace(/\s+/g, " ");
      expect(await doctor()).toMatch(
        /HINT maxmemory-policy allkeys-lru is unused, .* writes get OOM instead/,
      );

      const client = await node.connect(60_000);
      let count = 0;
      const setSome = () => client.askAll(Array.from({ length: 100 }, () => ["SET", `k${count++}`, value]));
      const replies = [];
      while (replies.every((reply) => reply === "OK")) replies.push(...(await setSome()));
      expect(new Set(replies)).toEqual(new Set(["OK", `-${errors.outOfMemory}`]));
      expect(await client.ask("DBSIZE")).toBe(replies.filter((reply) => reply === "OK").length);
      expect(await client.ask("INFO", "stats")).toContain("evicted_keys:0\r\n");

      const [, command] = /vlot (cli \S+ CONFIG SET maxmemory \d+mb)/.exec(await doctor());
      expect((await runVlot(place, command.split(" "))).output).toBe("OK\n");
      await until("writes work", async () => (await client.ask("SET", "again", value)) === "OK");
      for (const end = 2 * count; count < end;) expect(new Set(await setSome())).toEqual(new Set(["OK"]));
      expect(await doctor()).not.toContain("is unused");
      expect(cgroup.kills).toBe(0);
    },
  );
}

/** A machine of 1,024 MB, of which 900 are available, with swap devices of these sizes in MB. */
function machineWith(devices) {
  const freeKb = 1024 * Object.values(devices).reduce((sum, size) => sum + size, 0);
  const lines = Object.entries(devices).map(([path, size]) => `${path} partition\t${1024 * size}\t0\t-2\n`);
  return {
    "/proc/meminfo": `MemTotal: 1048576 kB\nMemAvailable: 921600 kB\nSwapTotal: ${freeKb} kB\nSwapFree: ${freeKb} kB\n`,
    "/proc/swaps": `Filename Type Size Used Priority\n${lines.join("")}`,
    "/proc/sys/vm/swappiness": "60\n",
  };
}

/** A node that sees these files in place of the kernel's. It is in the cgroup /slice/unit of version 2, whose files begin with `cgroup/`. */
async function nodeSeeing(place, files) {
  const cluster = new Cluster(place, freePorts(1), { flags: ["--tier-memory", "32mb"] });
  const [node] = cluster.nodes;
  const root = join(place.folder, `kernel-${node.port}`);
  const all = {
    "/proc/$$/mountinfo": `30 24 0:26 / ${root}/cgroup rw - cgroup2 cgroup2 rw\n`,
    "/proc/$$/cgroup": "0::/slice/unit\n",
    ...files,
  };
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const mounts = Object.keys(all)
    .filter((path) => path.startsWith("/proc/"))
    .map((path) => `mount --bind '${join(root, path)}' ${path}`);
  const script = ["#!/usr/bin/env -S unshare --mount sh -e", ...mounts, `exec '${node.executable}' "$@"`, ""];
  node.executable = join(root, "start.sh");
  writeFileSync(node.executable, script.join("\n"), { mode: 0o755 });
  await node.start(["--init"]);
  await cluster.settled();
  return node;
}

const throttled = {
  "cgroup/slice/memory.high": `${300 * megabyte}\n`,
  "cgroup/slice/memory.current": `${50 * megabyte}\n`,
  "cgroup/slice/memory.stat": `anon ${50 * megabyte}\n`,
  "cgroup/slice/unit/memory.max": "max\n",
};
const withDisk = machineWith({ "/dev/sda2": 200 });
const neverSwaps = { "/proc/sys/vm/swappiness": "0\n" };

/** The limit and what is available, in MB. */
const machines = [
  ["memory.high of an ancestor", 300, 250, { ...machineWith({}), ...throttled }],
  ["zram", 1024, 900, machineWith({ "/dev/zram0": 2048 })],
  ["zram and a disk", 1024, 1100, machineWith({ "/dev/zram0": 512, "/dev/sda2": 200 })],
  ["a cgroup that swaps", 300, 450, { ...withDisk, ...throttled }],
  [
    "memory.swap.high",
    300,
    350,
    { ...withDisk, ...throttled, "cgroup/slice/unit/memory.swap.high": `${100 * megabyte}\n` },
  ],
  ["swappiness 0", 1024, 1100, { ...withDisk, ...neverSwaps }],
  ["swappiness 0 in a cgroup", 300, 250, { ...withDisk, ...throttled, ...neverSwaps }],
];

if (canMount)
  for (const [title, limit, available, files] of machines)
    scenario(`a node counts the memory that it can use with ${title}`, async (place) => {
      const node = await nodeSeeing(place, files);
      await until("the first measurement", async () => !Number.isNaN(await leftBytesOf(node)));
      const info = await node.ask("INFO", "tier", "raft_machine");
      const margin = available - (await leftBytesOf(node)) / megabyte;
      expect(margin).toBeWithin(Math.min(64, limit / 7) - 1, Math.min(80, limit / 7) + 1);
      expect(info).toContain(`tier_max_resident:${0.75 * (limit - 128) * megabyte}\r\n`);
      expect(info.includes(`machine_memory_limit_bytes:${limit * megabyte}\r\n`)).toBe(limit < 1024);
    });
