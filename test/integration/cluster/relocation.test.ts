// Nodes of the built executable that come back at another port.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

/** Starts the node in the directory of `node`, which has ended, at another port. */
async function startElsewhere(place: Place, node: VlotProcess): Promise<VlotProcess> {
  const [port = 0] = freePorts(1);
  const moved = new VlotProcess(place, { name: node.name, port });
  await moved.start();
  return moved;
}

/** The ports of the other members, as `node` lists them. */
async function listedBy(node: VlotProcess): Promise<number[]> {
  const info = (await node.info()) ?? new Map<string, string>();
  const peers = [...info].filter(([name]) => /^node\d+$/.test(name)).map(([, value]) => value);
  return peers.map((text) => Number(/,port=(\d+)/.exec(text)?.[1])).sort((a, b) => a - b);
}

async function untilListed(nodes: readonly VlotProcess[]): Promise<void> {
  for (const node of nodes) {
    const others = nodes.filter((other) => other !== node).map(({ port }) => port);
    const expected = others.sort((a, b) => a - b);
    await until(`${node.name} lists ${expected.join(" and ")}`, async () =>
      Bun.deepEquals(await listedBy(node), expected),
    );
  }
}

long(scenario)("nodes that come back at other ports, also the leader, are the same nodes", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const [second, third] = cluster.others(leader) as [VlotProcess, VlotProcess];
  expect(await leader.ask("SET", "k", "v")).toBe("OK");

  const thirdId = await third.field("node_id");
  expect(await third.stop()).toBe(0);
  const movedThird = await startElsewhere(place, third);
  await untilListed([leader, second, movedThird]);
  expect(await movedThird.field("node_id")).toBe(thirdId);

  const leaderId = await leader.field("node_id");
  await leader.kill();
  const movedLeader = await startElsewhere(place, leader);
  const nodes = [movedLeader, second, movedThird];
  await untilListed(nodes);
  expect(await movedLeader.field("node_id")).toBe(leaderId);

  // Whoever leads now, clients are sent to where it is.
  const ids = await Promise.all(nodes.map((node) => node.field("node_id")));
  const next = nodes[ids.indexOf(await second.field("leader_id"))] as VlotProcess;
  for (const node of nodes) {
    expect(await node.ask("GET", "k")).toBe(node === next ? "v" : `-MOVED 7629 127.0.0.1:${next.port}`);
  }
  expect(movedThird.log).toContain(
    `The cluster has updated this node's address to 127.0.0.1:${movedThird.port}`,
  );
});
