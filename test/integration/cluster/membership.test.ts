// Nodes that leave, on the built executable: each archives its files and exits, the leader too.

import { expect } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { CounterLoad } from "../../support/counter-load.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

scenario("a leader that is removed ends, another takes over, and no write is lost", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const load = new CounterLoad({ ports: cluster.ports, clients: 6 });
  place.atEnd(() => load.abandon());
  await load.more(50);
  const leader = await cluster.leader();
  const id = await leader.field("node_id");
  const removal = leader.ask("RAFT.NODE", "REMOVE", id).catch((error: Error) => error.name);
  expect(await leader.exited).toBe(0);
  expect(["OK", "ConnectionLost"]).toContain(String(await removal));
  expect(existsSync(join(leader.directory, `removed-${id}`))).toBe(true);
  await load.more(50);
  await load.stop();
  const successor = await cluster.settled();
  await load.verify((...args) => successor.ask(...args));
  expect(await successor.field("num_nodes")).toBe("2");
});

scenario("nodes are removed down to the last one, and each archives its files and ends", async (place) => {
  const cluster = await Cluster.form(place, 3);
  expect(await (await cluster.leader()).ask("SET", "k", "v")).toBe("OK");
  let [leaving] = cluster.nodes as [VlotProcess];
  for (let left = 3; left > 0; left--) {
    const leader = await cluster.settled();
    expect(await leader.field("num_nodes")).toBe(String(left));
    leaving = cluster.others(leader).find((node) => node.isRunning) ?? leader;
    const id = await leaving.field("node_id");
    // A change may still be under way: the one before, or the first entry of a leader's term.
    const removed = await until("the removal", async () => {
      const reply = await leader.ask("RAFT.NODE", "REMOVE", id);
      return reply === "-ERR one voting change only" ? null : reply;
    });
    expect(removed).toBe("OK");
    expect(await leaving.exited).toBe(0);
    expect(readdirSync(leaving.directory).filter((name) => /^(node$|removed-)/.test(name))).toEqual([
      `removed-${id}`,
    ]);
  }
  // Nothing is left of the cluster: the node that was its last belongs to none, and may found another.
  await leaving.start();
  expect(await leaving.ask("GET", "k")).toBe("-NOCLUSTER No Raft Cluster");
  expect(await leaving.ask("RAFT.CLUSTER", "INIT")).toMatch(/^OK /);
  expect(await leaving.ask("GET", "k")).toBe(null);
});
