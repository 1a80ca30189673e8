// The builds for other platforms run the tour of the README, and compute the same data as this machine's build in one cluster with it.

import { expect } from "bun:test";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { comparableCommands } from "../../differential/targets/oracle.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { longest } from "../../support/long-tests.ts";
import { launcherOf, otherPlatforms } from "../../support/platforms.ts";
import { scenario } from "../../support/scenario.ts";
import { makeLeader } from "../../support/upgrade-steps.ts";

const seed = Number(process.env["SEED"] ?? 1);
/** An emulated node is about twenty times slower. */
const flags = ["election-timeout", "leader-wait-timeout", "proxy-response-timeout"].flatMap((name) => [
  `--${name}`,
  "30000",
]);

/** Floating point in Lua, in the module types and in the commands that have functions of their own for it. */
const computations = [
  ["EVAL", "return redis.call('set', 'lua', math.sin(1) + math.exp(2.5) + 2 ^ 0.3 + math.random())", "0"],
  ["EVAL", "return redis.call('set', 'packed', cmsgpack.pack(cjson.decode('[1.5e300, -0.1]')))", "0"],
  ["INCRBYFLOAT", "float", "1.0000000000000001e-5"],
  ["GEOADD", "places", "13.361389", "38.115556", "a", "15.087269", "37.502669", "b"],
  ["GEOSEARCHSTORE", "near", "places", "FROMLONLAT", "15", "37", "BYRADIUS", "200", "km", "STOREDIST"],
  ["JSON.SET", "document", "$", '{"a":[1.1,2.2e10]}'],
  ["JSON.NUMMULTBY", "document", "$.a[*]", "1.7"],
  ["BF.RESERVE", "bloom", "0.0013", "777"],
  ["BF.MADD", "bloom", "a", "b", "c"],
  ["CMS.INITBYPROB", "counts", "0.013", "0.017"],
  ["CMS.INCRBY", "counts", "a", "3"],
  ["TOPK.RESERVE", "top", "2", "3", "2", "0.9"],
  ["TOPK.INCRBY", "top", "a", "40", "b", "30", "c", "50", "d", "20"],
  ["TDIGEST.CREATE", "digest", "COMPRESSION", "5"],
  ["TDIGEST.ADD", "digest", ...Array.from({ length: 200 }, (_, at) => String((at * 7.3) % 41))],
  ["TS.CREATE", "series"],
  ["TS.CREATE", "deviations"],
  ["TS.CREATERULE", "series", "deviations", "AGGREGATION", "std.s", "10"],
  ["TS.MADD", ...[1, 2, 3, 11].flatMap((at) => ["series", String(at), String(at / 7)])],
];

async function tour(cluster) {
  const [first, ...others] = cluster.nodes;
  expect(await first.ask("RAFT.CLUSTER", "INIT")).toMatch(/^OK \w+$/);
  for (const node of others) expect(await node.ask("RAFT.CLUSTER", "JOIN", first.address)).toBe("OK");
  await cluster.settled();
  expect(await first.ask("INCR", "counter:1")).toBe(1);
  expect(await others[1].ask("INCR", "counter:1")).toMatch(new RegExp(`^-MOVED \\d+ ${first.address}$`));
  expect(await others[1].ask("RAFT.CONFIG", "SET", "follower-proxy", "yes")).toBe("OK");
  expect(await others[1].ask("INCR", "counter:1")).toBe(2);
}

async function writeThrough(leader, generator) {
  const target = await SocketTarget.connect("vlot", { host: "127.0.0.1", port: leader.port });
  for (let batch = 0; batch < 20; batch++)
    await target.exchange(Array.from({ length: 50 }, () => generator.next().args));
  await target.close();
}

async function expectEqualDigests(cluster) {
  expect(new Set(await cluster.digests()).size).toBe(1);
}

for (const platform of otherPlatforms.filter(({ isAvailable }) => isAvailable)) {
  const title = `${platform.target} runs the tour, and agrees with this machine's build (SEED=${seed})`;
  longest(scenario)(title, async (place) => {
    const cluster = await Cluster.start(place, 3, {
      executable: launcherOf(platform, place.folder),
      flags,
    });
    await tour(cluster);

    // The native build takes over two directories that the other one has written.
    const [foreign, ...natives] = cluster.nodes;
    for (const node of natives) {
      expect(await node.stop()).toBe(0);
      node.executable = vlotExecutable();
      await node.start();
    }

    for (const args of computations) expect(String(await foreign.ask(...args))).not.toMatch(/^-[A-Z]/);
    await expectEqualDigests(cluster);
    const commands = comparableCommands.filter(
      ({ flags: its, scope, usesAllKeys }) =>
        scope === "data" && its.includes("write") && usesAllKeys === undefined,
    );
    const generator = new CommandGenerator(commands, seed);
    for (const leader of [foreign, natives[0]]) {
      await makeLeader(cluster, leader);
      await writeThrough(leader, generator);
      await expectEqualDigests(cluster);
    }

    // The other build loads its own snapshot after a crash.
    expect(await foreign.ask("SAVE")).toBe("OK");
    await foreign.kill();
    await foreign.start();
    await expectEqualDigests(cluster);
    expect(foreign.log).toContain("Loaded the snapshot");
  });
}
