// The commands by which tools made for Redis ask who is master and change it, on the built executable.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

scenario(
  "ROLE tells who leads, FAILOVER changes it, and DEBUG DIGEST finds all nodes equal",
  async (place) => {
    const cluster = await Cluster.form(place, 3);
    const leader = await cluster.leader();
    const [next, other] = cluster.others(leader);
    if (next === undefined || other === undefined) throw new Error("three nodes");
    expect(await leader.ask("SET", "key", "value")).toBe("OK");
    const [role, , replicas] = (await leader.ask("ROLE")) as [string, number, [string, string, string][]];
    expect([role, replicas.map(([, port]) => Number(port)).sort()]).toEqual([
      "master",
      [next.port, other.port].sort(),
    ]);
    expect(((await next.ask("ROLE")) as unknown[]).slice(0, 4)).toEqual([
      "slave",
      "127.0.0.1",
      leader.port,
      "connected",
    ]);

    expect(await next.ask("FAILOVER")).toBe("-ERR FAILOVER is not valid when server is a replica.");
    expect(await leader.ask("FAILOVER", "TO", "127.0.0.1", String(next.port))).toBe("OK");
    expect(((await next.ask("ROLE")) as unknown[])[0]).toBe("master");
    expect(await next.ask("GET", "key")).toBe("value");

    await cluster.settled();
    const digests = await Promise.all(cluster.nodes.map((node) => node.ask("DEBUG", "DIGEST")));
    expect(digests[0]).toMatch(/[1-9a-f]/);
    expect(new Set(digests).size).toBe(1);
  },
);

scenario(
  "the leader's SLOWLOG has what came through another node, under that one's address",
  async (place) => {
    const flags = ["--follower-proxy", "yes", "--slowlog-log-slower-than", "1000"];
    const cluster = await Cluster.form(place, 2, { flags });
    const leader = await cluster.leader();
    const [follower] = cluster.others(leader);
    const members = Array.from({ length: 50_000 }, (_, at) => `member:${at}`);
    expect(await follower?.ask("SADD", "set", ...members)).toBe(50_000);
    const calls = (await leader.ask("SLOWLOG", "GET")) as [number, number, number, string[], string][];
    const call = calls.find(([, , , args]) => args[0] === "SADD");
    expect([call?.[3][1], call?.[4]]).toEqual(["set", follower?.address]);
  },
);

scenario("a slow sync of the log shows up in LATENCY, and a long command in SLOWLOG", async (place) => {
  const cluster = await Cluster.form(place, 1, { flags: ["--latency-monitor-threshold", "1"] });
  const [node] = cluster.nodes;
  if (node === undefined) throw new Error("one node");
  const members = Array.from({ length: 50_000 }, (_, at) => `member:${at}`);
  expect(await node.ask("CONFIG", "SET", "slowlog-log-slower-than", "1000")).toBe("OK");
  expect(await node.ask("SADD", "set", ...members)).toBe(50_000);
  const [newest] = (await node.ask("SLOWLOG", "GET", "1")) as [number, number, number, string[]][];
  expect(newest?.[3].slice(0, 3)).toEqual(["SADD", "set", "member:0"]);
  const client = await node.connect();
  for (const args of [["MULTI"], ["DEL", "set"], ["SADD", "set", ...members], ["EXEC"]])
    await client.ask(...args);
  // The slow one of a transaction, not the transaction.
  const calls = (await node.ask("SLOWLOG", "GET", "-1")) as [number, number, number, string[]][];
  const names = calls.map(([, , , args]) => args[0]);
  expect([names[0], names.filter((name) => name === "SADD").length]).toEqual(["SADD", 2]);
  expect(names).not.toContain("EXEC");
  // An entry of that size takes any disk more than a millisecond.
  await until("the events are there", async () => {
    const events = ((await node.ask("LATENCY", "LATEST")) as [string][]).map(([name]) => name);
    return events.includes("command") && events.includes("aof-fsync-always");
  });
});
