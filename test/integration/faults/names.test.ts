// Nodes that know each other by name, while names cannot be looked up.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { OwnNames } from "../../support/own-names.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { expectTimeBelow } from "../../support/time-limits.ts";

const nameOf = (node: string): string => `${node}.nodes.test`;

long(scenario)("a name server that does not answer keeps no node from writing", async (place) => {
  const names = await OwnNames.make(place, ["n1", "n2", "n3", "n4", "n5"].map(nameOf));
  const cluster = await Cluster.form(place, 5, {
    executable: names.executable,
    envOf: (node) => ({ VLOT_CLUSTER_ANNOUNCE_HOSTNAME: nameOf(node) }),
  });
  const leader = await cluster.leader();
  expect(await leader.ask("RAFT.INFO")).toContain(`addr=${nameOf("n2")}`);
  const [first, second, third] = cluster.others(leader);
  names.know([]);
  await Promise.all([first!.kill(), second!.kill()]);
  const client = await leader.connect();
  let slowestMs = 0;
  const endMs = performance.now() + 4000;
  while (performance.now() < endMs) {
    const startMs = performance.now();
    expect(await client.ask("SET", "k", "v")).toBe("OK");
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
    await Bun.sleep(50);
  }
  expectTimeBelow(slowestMs, 1000);
  // The others remember where it was, and nothing is committed without it.
  await third!.kill();
  await third!.start();
  await until("a write with the node that came back", async () => {
    const writer = await cluster.leader();
    return (await writer.ask("SET", "k", "w")) === "OK";
  });
});

long(scenario)("a node asks whoever knows names by now, and then the system", async (place) => {
  const names = await OwnNames.make(place, []);
  const { nodes } = await Cluster.start(place, 3, { executable: names.executable });
  const [first, second, third] = nodes;
  await first!.ask("RAFT.CLUSTER", "INIT");
  const join = (node: VlotProcess, host: string): Promise<unknown> =>
    node.ask("RAFT.CLUSTER", "JOIN", `${host}:${first!.port}`);
  expect(await join(second!, "first.nodes.test")).toStartWith("-ERR failed to connect");
  expect(second!.log).toContain("cannot resolve first.nodes.test: no answer in time");
  await names.serve();
  expect(await join(second!, "first.nodes.test")).toBe("OK");
  // No name server has this one, but the C library knows what it means.
  expect(await join(third!, "127.1")).toBe("OK");
});
