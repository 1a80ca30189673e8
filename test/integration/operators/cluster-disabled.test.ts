// An operator's tasks on nodes with `cluster-enabled no` and `follower-mode standalone`, as the packaged configurations have them.

import { expect } from "bun:test";
import { mkdirSync } from "node:fs";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { freePorts } from "../../support/free-ports.ts";
import { startRedis } from "../../support/live-import.ts";
import { long, longest } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const packaged = ["--cluster-enabled", "no", "--follower-mode", "standalone"];
const keys = Array.from({ length: 200 }, (_, at) => `key:${at}`);
const pairs = keys.flatMap((key) => [key, key]);

/** Returns the output. */
async function succeed(place: Place, ...args: readonly string[]): Promise<string> {
  const { status, output, errors } = await runVlot(place, args);
  expect({ args, status, errors: status === 0 ? "" : output + errors }).toEqual({
    args,
    status: 0,
    errors: "",
  });
  return output;
}

async function shardsOf(place: Place, node: VlotProcess): Promise<readonly { readonly slots: string }[]> {
  return JSON.parse(await succeed(place, "status", node.address, "--json")).shards ?? [];
}

async function expectOneRedis(node: VlotProcess): Promise<void> {
  const client = await node.connect();
  for (const name of ["INFO", "SLOTS", "NODES", "SHARDS"])
    expect(await client.ask("CLUSTER", name)).toBe("-ERR This instance has cluster support disabled");
  expect(await client.ask("INFO", "cluster")).toContain("cluster_enabled:0");
  expect(await client.ask("MGET", ...keys)).toEqual(keys);
}

async function grown(
  place: Place,
  first: Cluster,
  count: number,
  flags: readonly string[],
): Promise<Cluster> {
  const added = await Cluster.start(place, count, { prefix: "added-", flags });
  await succeed(place, "shard", "add", first.nodes.at(-1)!.address, ...added.addresses);
  return added;
}

async function inspectAndCopy(place: Place, node: VlotProcess, name: string): Promise<void> {
  const doctor = await runVlot(place, ["doctor", node.address]);
  expect(doctor.output).toMatch(/^(\d) of \1 nodes answer/);
  expect(doctor.output).not.toMatch(/cluster-enabled|cluster support|DOWN/);
  // On a busy machine, writes and syncs really are slow. No other risk may be found.
  const risks = doctor.output.split("\n").filter((line) => line.startsWith("RISK"));
  expect(risks.filter((line) => !/one write took \d+ ms|takes \d+ ms to sync the log/.test(line))).toEqual(
    [],
  );
  expect({ status: doctor.status, errors: doctor.errors }).toEqual({
    status: Math.min(1, risks.length),
    errors: "",
  });
  expect(await succeed(place, "top", node.address, "--count", "1")).toMatch(/(\d) of \1 nodes answer/);
  await succeed(place, "backup", node.address, `${name}.backup`);
  await succeed(place, "check", `${name}.backup`);
  const restored = await foundedNode(place, name, ["restore", `${name}.backup`, "--bind", "127.0.0.1"]);
  expect(await restored.ask("MGET", ...keys)).toEqual(keys);
  await restored.kill();
  await node.ask("DEL", ...keys);
  await succeed(place, "restore", `${name}.backup`, "--keys", "key:*", "--into", node.address);
  await expectOneRedis(node);
}

longest(scenario)("shards are added, migrated, pinned, read and removed", async (place) => {
  const archive = `file://${place.folder}/archive`;
  mkdirSync(`${place.folder}/archive`);
  const flags = [...packaged, "--archive-url", archive];
  const first = await Cluster.form(place, 3, { flags });
  const follower = first.nodes[2]!;
  await follower.ask("MSET", ...pairs);
  await inspectAndCopy(place, follower, "one");

  const odd = await Cluster.start(place, 1, { prefix: "odd-", flags: ["--follower-mode", "standalone"] });
  const refused = await runVlot(place, ["shard", "add", follower.address, ...odd.addresses]);
  expect(refused.errors).toContain("the cluster-enabled of");
  const second = await grown(place, first, 3, flags);
  const other = second.nodes[1]!;
  expect(await shardsOf(place, other)).toHaveLength(2);
  await inspectAndCopy(place, other, "two");
  const imported = await runVlot(place, ["import", `redis://${other.address}`, "--dir", "part"]);
  expect(imported.errors).toContain("is a node of a sharded vlot cluster");

  expect(await other.ask("CLUSTER", "PINPREFIX", "key:1")).toBe("OK");
  expect(await other.ask("CLUSTER", "PINDB", "3")).toBe("OK");
  expect(await other.ask("CLUSTER", "PINNEDDBS")).toHaveLength(1);
  expect(await other.ask("CHANGEFEED", "CREATE", "changes", "MATCH", "key:*")).toBe("OK");
  await other.ask("MSET", ...pairs);
  const entries = await succeed(place, "feed", follower.address, "changes", "--once");
  expect(entries.match(/"event":"set"/g)).toHaveLength(keys.length);

  const [source, target] = [await second.leader(), await first.leader()];
  const own = (await shardsOf(place, source)).map(({ slots }) => slots.split("-"));
  const name = String(await target.ask("CLUSTER", "MYID"));
  for (const range of own) await source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ...range, "NODE", name);
  const hint = await until("the doctor's hint for a shard without slots", async () =>
    /vlot (shard add .*)/.exec((await runVlot(place, ["doctor", other.address])).output),
  );
  await succeed(place, ...hint[1]!.split(" "));
  expect((await shardsOf(place, other)).filter(({ slots }) => slots !== "")).toHaveLength(2);

  expect(await follower.ask("CLUSTER", "FAILOVER")).toBe("OK");
  await until("the handover", async () => (await follower.field("role")) === "leader");
  const [dead, replacement] = [first.nodes[0]!, await first.grow()];
  const deadId = await dead.field("node_id");
  await dead.kill();
  expect(await replacement.ask("RAFT.CLUSTER", "JOIN", follower.address, "REPLACE", deadId)).toBe("OK");
  await succeed(place, "shard", "remove", follower.address, other.address);
  await expectOneRedis(replacement);
  await succeed(place, "archive", "verify", archive);
  expect(await succeed(place, "log", archive, "--command", "mset")).toContain("key:7");
});

long(scenario)("two shards take a live import, and a lost one is replaced", async (place) => {
  const first = await Cluster.form(place, 1, { flags: packaged });
  const [node, lost] = [first.nodes[0]!, (await grown(place, first, 1, packaged)).nodes[0]!];
  const sourcePort = await startRedis(place, ["--repl-diskless-sync-delay", "0"]);
  const source = await place.connect(sourcePort);
  await source.ask("MSET", ...pairs.slice(0, 200));
  const args = ["import", "--follow", `redis://127.0.0.1:${sourcePort}`, "--into", node.address];
  const importer = place.adopt(Bun.spawn([vlotExecutable(), ...args], { stdout: "ignore", stdin: "ignore" }));
  await until("the first keys", async () => (await node.ask("DBSIZE")) === 100);
  await source.ask("MSET", ...pairs.slice(200));
  await until("all keys", async () => (await node.ask("DBSIZE")) === keys.length);
  importer.kill();
  await importer.exited;
  await succeed(place, ...args, "--promote");
  await expectOneRedis(lost);

  await succeed(place, "backup", node.address, "backup");
  await lost.kill();
  const [port = 0] = freePorts(1);
  const successor = new VlotProcess(place, { name: "successor", port, flags: packaged });
  const where = ["--dir", successor.directory, "--port", String(port), "--bind", "127.0.0.1", ...packaged];
  await succeed(place, "restore", "backup", ...where, "--rejoin", node.address, "--yes");
  await successor.start();
  await until("all keys", async () => (await node.ask("DBSIZE")) === keys.length);
  await expectOneRedis(successor);
});

long(scenario)(
  "shards act as one server in any follower mode, also below feature level 15",
  async (place) => {
    const flags = ["--cluster-enabled", "no", "--max-feature-level", "14", "--search-min-prefix", "1"];
    const first = await Cluster.form(place, 1, { flags });
    await grown(place, first, 1, flags);
    const node = first.nodes[0]!;
    await node.ask("FT.CREATE", "i", "SCHEMA", "t", "TEXT");
    for (const mode of ["redirect", "auto", "proxy"]) {
      await node.ask("CONFIG", "SET", "follower-mode", mode);
      await node.ask("MSET", ...pairs);
      await expectOneRedis(node);
      for (const key of ["a", "b"]) await node.ask("HSET", key, "t", "apple");
      expect([await node.ask("DBSIZE"), await node.ask("FT.SEARCH", "i", "a*", "LIMIT", "0", "0")]).toEqual([
        202,
        [2],
      ]);
    }
  },
);
