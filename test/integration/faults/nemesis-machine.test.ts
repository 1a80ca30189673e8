// The nemesis must not blame a node for an end that it has asked for itself: faults overlap, and a node that is told to stop
// takes its time, in which the next fault may choose it.

import { expect } from "bun:test";
import { Findings } from "../../nemesis/findings.ts";
import { Machine } from "../../nemesis/machine.ts";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";

scenario("a node that is paused while it stops may still end", async (place) => {
  const node = await (await Cluster.form(place, 1)).leader();
  const findings = new Findings();
  const machine = new Machine(node, true, findings);
  const gone = machine.stop();
  machine.pause();
  machine.resume();
  await gone;
  expect(findings.list).toEqual([]);
  expect(machine.state).toBe("down");
});

scenario("a node that ends without being asked is a finding", async (place) => {
  const node = await (await Cluster.form(place, 1)).leader();
  const findings = new Findings();
  new Machine(node, true, findings);
  await node.stop();
  expect(findings.list).toHaveLength(1);
});
