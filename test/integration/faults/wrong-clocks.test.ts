// Machines whose clocks are a year ahead, and RAFT.RESET_TIME for a cluster that has believed them.

import { describe, expect } from "bun:test";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { canSetWallClocks, WallClocks } from "../../support/wall-clock.ts";

const yearSeconds = 365 * 86_400;

/** By how many minutes the id of a new stream entry is ahead of this machine's clock. */
async function minutesAhead(leader: VlotProcess): Promise<number> {
  await leader.ask("DEL", "probe");
  const id = String(await leader.ask("XADD", "probe", "*", "a", "b"));
  return Math.abs(Math.round((Number.parseInt(id, 10) - Date.now()) / 60_000));
}

describe.skipIf(!canSetWallClocks)("wrong clocks", () => {
  long(scenario)("one does not set the time; all do, until RAFT.RESET_TIME", async (place) => {
    const clocks = new WallClocks(place);
    const cluster = await Cluster.form(place, 3, { envOf: (name) => clocks.envOf(name) });
    const leader = await cluster.leader();
    await leader.ask("SET", "session", "v", "EX", "3600");
    clocks.set(leader.name, yearSeconds);
    expect([await minutesAhead(leader), await leader.ask("GET", "session")]).toEqual([0, "v"]);
    expect(await leader.field("problems")).toBe("wrong-clock");
    expect((await runVlot(place, ["doctor", leader.address])).output).toContain(
      `The clock of ${leader.address}`,
    );

    for (const { name } of cluster.nodes) clocks.set(name, yearSeconds);
    await until("the time has jumped", async () => (await minutesAhead(leader)) > 0);
    await leader.ask("SET", "lock", "v", "EX", "600");
    for (const { name } of cluster.nodes) clocks.set(name, 0);
    await until("the leader knows", async () => (await leader.field("problems")) === "time-ahead");
    expect((await runVlot(place, ["doctor", leader.address])).output).toContain("RAFT.RESET_TIME");
    expect(await leader.ask("RAFT.RESET_TIME")).toBeWithin(
      1000 * (yearSeconds - 600),
      1000 * (yearSeconds + 1),
    );
    expect([await minutesAhead(leader), await leader.field("problems")]).toEqual([0, ""]);
    expect(await leader.ask("TTL", "lock")).toBeWithin(500, 601);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    await Promise.all(cluster.nodes.map((node) => node.start()));
    expect(new Set(await cluster.digests()).size).toBe(1);
    expect(await minutesAhead(await cluster.leader())).toBe(0);
  });

  long(scenario)("a bootstrap node's clock does not set the time", async (place) => {
    const clocks = new WallClocks(place);
    const ports = freePorts(3).toSorted((a, b) => (`${a}` < `${b}` ? -1 : 1));
    const flags = ["--bootstrap-expect", "3", "--join", ports.map((port) => `127.0.0.1:${port}`).join(",")];
    const nodes = ports.map(
      (port, at) => new VlotProcess(place, { name: `n${at}`, port, flags, env: clocks.envOf(`n${at}`) }),
    );
    clocks.set("n0", yearSeconds);
    await Promise.all(nodes.map((node) => node.start()));
    await until("three voters", async () => (await nodes[0]!.field("num_voting_nodes")) === "3");
    expect([nodes[0]!.log.includes("Bootstrapped"), await minutesAhead(nodes[0]!)]).toEqual([true, 0]);
  });

  long(scenario)("after a reset, restore --at finds the right state, or warns", async (place) => {
    const clocks = new WallClocks(place);
    const url = Bun.pathToFileURL(join(place.folder, "archive")).href;
    const flags = ["--archive-url", url, "--archive-interval", "100"];
    const [node] = (await Cluster.form(place, 1, { flags, envOf: (name) => clocks.envOf(name) })).nodes as [
      VlotProcess,
    ];
    const write = async (key: string): Promise<string> => {
      await node.ask("SET", key, "v");
      await until(
        "it is archived",
        async () => (await runVlot(place, ["log", url, "--key", key])).output !== "",
      );
      const writtenMs = Date.now();
      await until("the next millisecond", () => Date.now() > writtenMs);
      return new Date(writtenMs).toISOString();
    };
    await write("before");
    clocks.set(node.name, yearSeconds);
    await write("wrong");
    clocks.set(node.name, 0);
    const during = await write("still-wrong");
    await node.ask("RAFT.RESET_TIME");
    const after = await write("after");
    await write("too-late");
    await node.stop();
    for (const source of [url, node.directory])
      for (const [at, keys, warns] of [
        [during, "1 key", true],
        [after, "4 keys", false],
      ] as const) {
        const target = join(place.folder, `restored-${source.length}-${warns}`);
        const { output, errors } = await runVlot(place, ["restore", source, "--at", at, "--dir", target]);
        expect([output, errors.includes("wrong clock")]).toEqual([expect.stringContaining(keys), warns]);
      }
  });
});
