// Two data nodes and a witness, when the data nodes fail one after the other.

import { expect } from "bun:test";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { expectValues, readKeys, untilField, WitnessSite, writeKeys } from "../../support/witness-site.ts";

const flags = ["--election-timeout", "500", "--leader-wait-timeout", "100"];

scenario("the cluster waits for the node with the writes that the witness has dropped", async (place) => {
  const site = await WitnessSite.form(place, { flags, witnessFlags: ["--witness-log-size", "64kb"] });
  const keys = { count: 160, valueBytes: 1000 };
  const { lost, lostId, survivor } = await site.failOver((node) => writeKeys(node, keys));
  const awaited = `waiting for node ${lostId} at ${lost.address}`;
  for (const node of [site.witness, survivor]) {
    await untilField(node, "awaited_nodes", lostId);
    await until(`the warning of ${node.name}`, () => node.log.includes(`cannot serve: ${awaited}`));
    expect(await node.ask("INFO", "raft")).toContain(`raft_awaited_nodes:${lostId}\r\n`);
    expect(await node.ask("GET", "key:0")).toStartWith(`-CLUSTERDOWN No raft leader: ${awaited}`);
  }
  await lost.start();
  // On a busy machine, the node that has come back may hand over to the other one.
  const values = await until("a leader that serves", async () => {
    const found = await readKeys((await site.whole()).leader, keys);
    return found.some((value) => /^-(MOVED|CLUSTERDOWN) /.test(value)) ? null : found;
  });
  expectValues(values, keys);
  for (const node of site.nodes) await untilField(node, "awaited_nodes", "");
});
