// Cross-shard transactions in backups, in restores to a point in time, and when a lost shard rejoins.

import { expect } from "bun:test";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long, sized } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const rounds = 2;

async function archived(nodes: readonly VlotProcess[]): Promise<void> {
  for (const node of nodes)
    await until("the archive", async () =>
      /archive_state:archiving\r[^]*archive_lag_entries:0\r/.test(String(await node.ask("INFO", "archive"))),
    );
}

/**
 * Pauses `home` at a moment at which `participant` has a prepared part that it cannot end alone. At some moments there is none, because
 * all writers can be in the same step of the protocol.
 */
async function pauseWithTransactionInDoubt(home: VlotProcess, participant: VlotProcess): Promise<void> {
  const [, electionMs] = (await participant.ask("CONFIG", "GET", "election-timeout")) as [string, string];
  // As a coordinator, the participant aborts its own part after two election timeouts, unless it has sent the commit.
  const inDoubtAfterMs = 4 * Number(electionMs);
  await until("a transaction in doubt", async () => {
    home.pause();
    const { preparedCount } = await until("the end of all that the participant can end alone", async () => {
      const info = String(await participant.ask("INFO", "crossshard"));
      const [count, oldestUsec] = [/_prepared:(\d+)/, /_oldest_usec:(\d+)/].map((field) =>
        Number(field.exec(info)![1]),
      ) as [number, number];
      return (count === 0 || oldestUsec / 1000 > inDoubtAfterMs) && { preparedCount: count };
    });
    if (preparedCount === 0) home.resume();
    return preparedCount > 0;
  });
}

long(scenario)("backups and points in time hold each transaction whole or not at all", async (place) => {
  const url = `file://${place.folder}/archive`;
  const shards = await StandaloneShards.form(place, [1, 1], {
    flags: ["--archive-url", url, "--archive-interval", "50"],
  });
  const target = await (await Cluster.form(place, 1, { prefix: "target-" })).leader();
  const first = shards.nodes[0]!;
  await until("the pin", async () => (await first.ask("CLUSTER", "PINDB", "3")) === "OK");
  const [pinned, restored] = await Promise.all([first.connect(), target.connect()]);
  const names = [shards.keyOn(0, "pinned"), shards.keyOn(1, "pinned")];
  await Promise.all([
    pinned.ask("SELECT", "3"),
    restored.ask("SELECT", "3"),
    pinned.ask("MSET", names[0]!, "a", names[1]!, "b"),
  ]);
  const pairs = Array.from(
    { length: 30 },
    (_, at) => [shards.keyOn(0, `p${at}`), shards.keyOn(1, `p${at}`)] as const,
  );
  const state = { isOver: false, count: 0 };
  const writing = pairs.map(async ([left, right], at) => {
    const client = await shards.nodes[at % 2]!.connect();
    while (!state.isOver) {
      const value = String(++state.count);
      expect(await client.ask("MSET", left, value, right, value)).toBe("OK");
      // Otherwise all writers are in the same step of the protocol at any time.
      await Bun.sleep((state.count * 7) % 20);
    }
  });
  const sources: string[][] = [];
  for (let round = 0; round < rounds; round++) {
    const before = state.count;
    await until("more writes", () => state.count > before + 100);
    sources.push([`backup-${round}`]);
    expect(await runVlot(place, ["backup", first.address, `backup-${round}`])).toMatchObject({
      status: 0,
      errors: "",
    });
  }
  state.isOver = true;
  await Promise.all(writing);
  await archived(shards.nodes);
  // At the time of a COMMIT, the other shard has usually not finished.
  const commits = (await runVlot(place, ["log", url, "--command", "raft.commit", "--json"])).output
    .trim()
    .split("\n");
  for (let cut = 1; cut <= 2 * rounds; cut++)
    sources.push([url, "--at", (JSON.parse(commits.at(-10 * cut)!) as { time: string }).time]);
  for (const source of sources) {
    await target.ask("FLUSHALL");
    const restore = await runVlot(place, ["restore", ...source, "--keys", "*", "--into", target.address]);
    expect(restore).toMatchObject({ status: 0, errors: "" });
    const [lefts, rights] = await Promise.all(
      [0, 1].map((side) => target.ask("MGET", ...pairs.map((pair) => pair[side]!))),
    );
    expect(lefts).toEqual(rights);
    expect(lefts).not.toContain(null);
    expect(await restored.ask("MGET", ...names)).toEqual(["a", "b"]);
  }
});

async function rejoinsInDoubt(place: Place, role: "home" | "participant"): Promise<void> {
  const url = `file://${place.folder}/archive`;
  const flags = ["--archive-url", url, "--archive-interval", "50"];
  const shards = await StandaloneShards.form(place, [1, 1], { flags });
  const ids = await Promise.all(
    shards.nodes.map(async (node) => String(await node.ask("CLUSTER", "MYSHARDID"))),
  );
  // The shard with the lowest id is the home of a transaction.
  const homeAt = ids[0]! < ids[1]! ? 0 : 1;
  const lostAt = role === "home" ? homeAt : 1 - homeAt;
  const [survivor, lost] = [shards.nodes[1 - lostAt]!, shards.nodes[lostAt]!];
  const lostId = ids[lostAt]!.slice(0, 32);
  const pairs = Array.from(
    { length: 40 },
    (_, at) => [shards.keyOn(0, `p${at}`), shards.keyOn(1, `p${at}`)] as const,
  );
  const state = { isOver: false, count: 0 };
  const writing = pairs.map(async ([left, right], at) => {
    const client = await shards.nodes[at % 2]!.connect();
    while (!state.isOver) {
      const value = String(++state.count);
      await client.ask("MSET", left, value, right, value).catch(() => (state.isOver = true));
      await Bun.sleep(at % 5);
    }
  });
  await until("writes", () => state.count > 500);
  await pauseWithTransactionInDoubt(shards.nodes[homeAt]!, shards.nodes[1 - homeAt]!);
  state.isOver = true;
  // While the survivor is down, the archive gets all that the other shard has done, and no message ends the transaction.
  await survivor.kill();
  lost.resume();
  await archived([lost]);
  await lost.kill();
  await survivor.start();
  await survivor.untilLoaded();
  await Promise.all(writing);

  const port = freePorts(1)[0]!;
  const rejoin = [
    "--from-shard",
    lostId,
    "--dir",
    "new",
    "--port",
    String(port),
    "--rejoin",
    survivor.address,
    "--yes",
  ];
  const { status, errors, output } = await runVlot(place, ["restore", url, ...rejoin]);
  expect({ status, errors }).toEqual({ status: 0, errors: "" });
  expect(output).toMatch(/^Cross-shard transaction \S+ /m);
  expect(output).not.toContain("That part is LOST");
  expect(output).toContain("Only the archive of all shards can list those");
  const successor = new VlotProcess(place, { name: "new", port, flags: ["--follower-mode", "standalone"] });
  await successor.start();
  for (const node of [survivor, successor])
    await until("no open transaction", async () =>
      /_prepared:0\r[^]*_decisions:0\r/.test(String(await node.ask("INFO", "crossshard"))),
    );
  const [lefts, rights] = await Promise.all(
    [0, 1].map((side) => survivor.ask("MGET", ...pairs.map((pair) => pair[side]!))),
  );
  expect(lefts).toEqual(rights);
  expect(lefts).not.toContain(null);
}

for (const role of sized({ quick: ["home"], long: ["home", "participant"] } as const))
  long(scenario)(`a shard that rejoins ends the transactions that were in doubt, as their ${role}`, (place) =>
    rejoinsInDoubt(place, role),
  );

long(scenario)(
  "an archive that ends early cuts a restore back, and is reported by a rejoin",
  async (place) => {
    const folder = join(place.folder, "archive");
    const url = `file://${folder}`;
    const shards = await StandaloneShards.form(place, [1, 1, 1], {
      flags: ["--archive-url", url, "--archive-interval", "1000"],
    });
    const [survivor, lost] = shards.nodes as [VlotProcess, VlotProcess];
    const keys = [shards.keyOn(0, "k"), shards.keyOn(1, "k"), shards.keyOn(0, "alone")] as const;
    const logObjects = (): readonly string[] =>
      readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => name.includes("/log/"));
    const write = async (value: string): Promise<void> => {
      expect(await survivor.ask("MSET", keys[0], value, keys[1], value)).toBe("OK");
      for (const node of [survivor, lost])
        await until("the end of the transaction", async () =>
          /_prepared:0\r[^]*_decisions:0\r/.test(String(await node.ask("INFO", "crossshard"))),
        );
      await archived(shards.nodes);
    };
    await write("whole");
    const before = new Set(logObjects());
    await survivor.ask("SET", keys[2], "kept");
    await write("partial");
    const lostId = String(await lost.ask("CLUSTER", "MYSHARDID")).slice(0, 32);
    await lost.kill();
    for (const name of logObjects())
      if (name.includes(`/${lostId}/`) && !before.has(name)) rmSync(join(folder, name));

    const dry = await runVlot(place, ["restore", url, "--dry-run"]);
    expect(dry.output.match(/Left out: entr.*/g)).toEqual([expect.stringContaining(`with shard ${lostId}`)]);
    expect(dry.output).toContain("The shards end at different times");
    const restored = await foundedNode(place, "restored", ["restore", url]);
    expect(await restored.ask("MGET", ...keys)).toEqual(["whole", "whole", "kept"]);
    expect(await restored.ask("MSET", keys[0], "unlocked", keys[1], "unlocked")).toBe("OK");
    const partial = ["--allow-partial", "--keys", "*", "--into", restored.address, "--replace"];
    expect(await runVlot(place, ["restore", url, ...partial])).toMatchObject({
      status: 0,
      errors: expect.stringMatching(
        new RegExp(`^warning: cross-shard transaction \\S+ lacks its part on shard ${lostId}\n$`),
      ),
    });
    expect(await restored.ask("MGET", ...keys)).toEqual(["partial", "whole", "kept"]);
    const port = freePorts(1)[0]!;
    const asSuccessor = ["--dir", "new", "--port", String(port), "--rejoin", survivor.address, "--yes"];
    const rejoin = await runVlot(place, ["restore", url, ...asSuccessor]);
    expect(rejoin.output.match(/^.*LOST.*$/gm)).toEqual([
      expect.stringMatching(/^Cross-shard transaction \S+ was committed/),
    ]);

    // Once the shard is replaced, what it never archived cuts nothing.
    const successor = new VlotProcess(place, { name: "new", port, flags: ["--archive-url", url] });
    await successor.start();
    await archived([survivor, successor]);
    const later = await foundedNode(place, "later", ["restore", url]);
    expect(await later.ask("MGET", ...keys)).toEqual(["partial", "whole", "kept"]);

    const alone = await runVlot(place, ["restore", url, "--from-shard", lostId, "--dry-run"]);
    expect(alone.output).toContain(`it has no keys of the slots 0-${shards.slotsOf(0)[1]},`);
    const successorId = String(await successor.ask("CLUSTER", "MYSHARDID")).slice(0, 32);
    await successor.kill();
    const clusterId = readdirSync(folder).find((name) => name[0] !== ".")!;
    rmSync(join(folder, clusterId, successorId), { recursive: true });
    expect(await runVlot(place, ["archive", "verify", url, "--deep"])).toMatchObject({
      status: 4,
      errors: expect.stringContaining(`shard ${successorId} owns slots`),
    });
  },
);

for (const isPinnedFirst of [true, false])
  long(scenario)(
    `keys of a prefix that is pinned ${isPinnedFirst ? "before" : "after"} a backup are restored`,
    async (place) => {
      const shards = await StandaloneShards.form(place, [1, 1]);
      const [survivor, lost] = shards.nodes;
      const names = Array.from({ length: 20 }, (_, at) => shards.keyOn(at % 2, `q:${at}`));
      await survivor.ask("MSET", ...names.flatMap((name) => [name, name]));
      await survivor.ask("SET", shards.keyOn(1, "q:large"), "x".repeat(10_000));
      const pin = () =>
        until("the pin", async () => (await survivor.ask("CLUSTER", "PINPREFIX", "q:")) === "OK");
      if (isPinnedFirst) await pin();
      expect(await runVlot(place, ["backup", survivor.address, "backup"])).toMatchObject({ status: 0 });
      await pin();
      const pins = await survivor.ask("CLUSTER", "PINNEDPREFIXES");
      expect(await lost.ask("CLUSTER", "COUNTKEYSINSLOT", String(pins[0][1]))).toBe(21);
      await lost.kill();
      const [successor, alone] = freePorts(2).map(
        (port) =>
          new VlotProcess(place, { name: `new-${port}`, port, flags: ["--follower-mode", "standalone"] }),
      );
      for (const [node, flags] of [
        [successor, ["--rejoin", survivor.address, "--yes"]],
        [alone, []],
      ]) {
        const args = [
          "restore",
          "backup",
          "--dir",
          node.directory,
          "--bind",
          "127.0.0.1",
          "--port",
          String(node.port),
          ...flags,
        ];
        expect(await runVlot(place, args)).toMatchObject({ status: 0, errors: "" });
        await node.start();
        await until("the keys", async () => String(await node.ask("MGET", ...names)) === String(names));
        expect(await node.ask("DBSIZE")).toBe(21);
        expect(await node.ask("CLUSTER", "PINNEDPREFIXES")).toEqual(
          node === successor || isPinnedFirst ? pins : [],
        );
      }
    },
  );
