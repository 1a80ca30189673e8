// TCP's probes on connections without traffic, as the kernel has them.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { keepAliveOf } from "../../support/keep-alive-of.ts";
import { scenario } from "../../support/scenario.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { until } from "../../support/until.ts";

scenario("a silent client is probed three times, a third of tcp-keepalive apart", async (place) => {
  const { nodes } = await Cluster.form(place, 1, { flags: ["--tcp-keepalive", "60"] });
  const [node] = nodes;
  const client = await node!.connect();
  await client.ask("PING");
  await expectProbes(node!, "60/20/3");
  await client.ask("CONFIG", "SET", "tcp-keepalive", "2");
  await (await node!.connect()).ask("PING");
  await expectProbes(node!, "2/1/3", "60/20/3");
  await client.ask("CONFIG", "SET", "tcp-keepalive", "0");
  await (await node!.connect()).ask("PING");
  await expectProbes(node!, "2/1/3", "60/20/3");
});

scenario("so are other nodes, on the links to them after half a minute", async (place) => {
  const { nodes } = await Cluster.form(place, 2, { flags: ["--tcp-keepalive", "300"] });
  for (const node of nodes) await expectProbes(node, "30/10/3", "300/100/3");
});

/** The node has connections that are probed in these ways, and none in another once those of the start have closed. */
async function expectProbes(node: VlotProcess, ...ways: readonly string[]): Promise<void> {
  const found = (): string[] => [...new Set(keepAliveOf(node.pid))].sort();
  await until("the expected probes", () => {
    expect(found()).toEqual([...ways]);
    return true;
  });
}
